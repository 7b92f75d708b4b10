'use strict';
// The option onError. nestjs-module/test/monitoring/on-error.test.ts also covers feeds and drains.

const assert = require('node:assert/strict');
const { once } = require('node:events');
const { describe, it } = require('node:test');
const { Election, Partitions, current } = require('interrex');
const { runCoordinator } = require('interrex/node-cron');
const cron = require('node-cron');
const { freshName, leading, until } = require('../support/elections.js');

const YEAR = 366 * 86_400_000;

function recording() {
  const reported = [];
  const onError = (error, { kind, name, group }) =>
    reported.push(`${kind} ${name}${group ? ` of ${group}` : ''}: ${error.code ?? error.message}`);
  return { reported, options: { name: freshName(), url: 'memory:', timeout: 60_000, onError } };
}

const fail = (message) => Promise.reject(new Error(message));

function schedule(t, election, expression, fn) {
  t.mock.method(console, 'error', () => {}); // node-cron's own log
  const options = { name: 'export', distributed: true, runCoordinator: runCoordinator(election) };
  const task = cron.schedule(expression, fn, options);
  t.after(() => task.destroy());
}

describe('onError', () => {
  it('gets every attempt of a scheduled job', async (t) => {
    const { reported, options } = recording();
    const election = await leading(t, options);
    let first;
    const job = ({ tick, attempt }) => tick === (first ??= tick) && fail(`attempt ${attempt}`);
    election.every('export', 1000, job, { attempts: 2, retryDelay: 1 });
    await until(() => election.log.some(([event]) => event === 'error'), 'the job fails');
    assert.deepEqual(reported, ['job export: attempt 1', 'job export: attempt 2']);
  });

  it('gets the errors of runOnce() that its caller does not', async (t) => {
    const { reported, options } = recording();
    const election = await leading(t, options);
    const job = ({ attempt }) => fail(`attempt ${attempt}`);
    await assert.rejects(
      election.runOnce('export', 1, job, { attempts: 2, retryDelay: 1 }),
      /attempt 2/,
    );
    assert.deepEqual(reported, ['job export: attempt 1']);
  });

  it('gets the abort of a run at its time limit, and of a stalled lead()', async (t) => {
    const { reported, options } = recording();
    const election = await leading(t, options);
    const hang = ({ signal }) => signal.aborted || once(signal, 'abort');
    election.every('export', YEAR, hang, { timeLimit: 200, retry: false });
    await election.runNow('export');
    await until(() => reported.length > 0, 'the run is aborted');
    await election.lead((it) => reported.length > 1 || hang(it), { progressTimeout: 200 });
    assert.deepEqual(reported, ['job export: CANCELLED', `leader ${options.name}: TIMEOUT`]);
  });

  it('gets the errors of partitions and keys', async (t) => {
    const { reported, options } = recording();
    const group = new Partitions({ ...options, timeout: 2000, partitions: ['eu'] }).on(
      'error',
      () => {},
    );
    t.after(() => group.stop());
    await group.start();
    void group.run(() => fail('a'));
    void group.runKeys({ keys: () => [7] }, () => fail('b'));
    await until(
      () =>
        reported.includes(`partition eu of ${options.name}: a`) &&
        reported.includes(`key 7 of ${options.name}: b`),
      'both fail',
    );
  });

  it("gets the error of a call's handler only if the caller has stopped waiting", async (t) => {
    const { reported, options } = recording();
    const election = await leading(t, options);
    election.handle('answered', () => fail('a'));
    await assert.rejects(election.ask('answered'), { code: 'HANDLER_FAILED' });
    const endings = { obeying: (signal) => signal.throwIfAborted(), failing: () => fail('b') };
    for (const [name, end] of Object.entries(endings)) {
      const caller = new AbortController();
      let hasEnded = false;
      election.handle(name, async (_, { signal }) => {
        const aborted = once(signal, 'abort');
        caller.abort();
        await aborted;
        hasEnded = true;
        return end(signal);
      });
      await assert.rejects(election.ask(name, null, { signal: caller.signal }));
      await until(() => hasEnded, 'the handler ends');
    }
    await until(() => reported.length > 0, 'the error is reported');
    assert.deepEqual(reported, ['call failing: b']);
  });

  it('gets the error of a node-cron task once', async (t) => {
    const { reported, options } = recording();
    const election = await leading(t, options);
    let runs = 0;
    schedule(t, election, '* * * * * *', () => ++runs === 1 && fail('a'));
    await until(() => runs > 1 && reported.length > 0, 'the task runs again');
    assert.deepEqual(reported, ['job export: a']);
  });

  it("gets the error of a node-cron task's manual run", async (t) => {
    const { reported, options } = recording();
    const election = await leading(t, options);
    const distantMonth = ((new Date().getMonth() + 6) % 12) + 1;
    schedule(t, election, `0 0 1 ${distantMonth} *`, () => fail('a'));
    await until(async () => (await election.jobs()).length > 0, 'the task is listed');
    await election.runNow('export');
    await until(() => reported.length > 0, 'the task fails');
    assert.deepEqual(reported, ['job export: a']);
  });

  it('gets the error of a node-cron tick that cannot start', async () => {
    const { reported, options } = recording();
    const coordinator = runCoordinator(new Election(options));
    const key = `export:${new Date().toISOString()}`;
    await assert.rejects(coordinator.shouldRun(key), { code: 'STOPPED' });
    await until(() => reported.length > 0, 'the error is reported');
    assert.deepEqual(reported, ['job export: STOPPED']);
  });

  it('runs outside the work, and may throw or reject', async (t) => {
    const warned = t.mock.method(process, 'emitWarning', () => {});
    const hooks = [() => assert.fail(`thrown in ${current()}`), () => fail('rejected')];
    const election = await leading(t, { ...recording().options, onError: () => hooks.shift()() });
    const job = ({ attempt }) => attempt === 3 || fail('not yet');
    const run = () => election.runOnce('export', 1, job, { attempts: 3, retryDelay: 1 });
    assert.deepEqual(await election.tryLead(run), { value: { value: true } });
    assert.deepEqual(
      warned.mock.calls.map((call) => call.arguments[0]),
      [`onError failed: thrown in ${current()}`, 'onError failed: rejected'],
    );
  });

  it('must be a function', () => {
    const options = { ...recording().options, onError: 'log' };
    assert.throws(() => new Election(options), { code: 'CONFIG', option: 'onError' });
  });
});
