'use strict';
// attempts, timeLimit and abortJob(): a job that throws, hangs or ends its process harms nothing else.

const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const { tmpdir } = require('node:os');
const path = require('node:path');
const { it } = require('node:test');
const cron = require('node-cron');
const { Partitions, current } = require('interrex');
const fence = require('interrex/fence');
const { runCoordinator } = require('interrex/node-cron');
const { freshName, leading, started, together, until } = require('../support/elections.js');
const { startRedis } = require('../support/redis.js');

const SLOW_START_MS = 1000; // an attempt that is abandoned before it has begun throws nothing

const inMemory = (more) => ({ name: freshName(), url: 'memory:', timeout: 60_000, ...more });
const recordOf = async (election) => (await election.jobs()).find(({ job }) => job === 'job');
const messages = (election, code) =>
  election.log.flatMap(([, it]) => (it?.code === code ? [it.message] : []));
const aborted = ({ signal }) => once(signal, 'abort');
const hang = () => new Promise(() => {});

async function onRedis(t, more) {
  const redis = await startRedis();
  t.after(() => redis.stop());
  return { name: freshName(), url: redis.url, links: 'off', timeout: 10_000, ...more };
}

it('repeats a run that throws, and rejects with the last error', async (t) => {
  const election = await leading(t, inMemory());
  const fail = ({ attempt }) => Promise.reject(new Error(`502 in ${attempt}`));
  await assert.rejects(
    election.runOnce('job', 1, fail, { attempts: '3', retryDelay: 5 }),
    /502 in 3/,
  );
  await until(() => messages(election, 'HANDLER_FAILED').length === 2, 'two warnings');
  assert.match(messages(election, 'HANDLER_FAILED')[1], /repeated in 10 ms: 502 in 2/);
  assert.deepEqual(messages(election, 'NOT_LEADER'), []);
});

it('a member that starts during the delay makes the next attempt', async (t) => {
  const options = inMemory();
  const [first, second] = [await leading(t, options), await started(t, options)];
  const policy = { attempts: 2, retryDelay: 3_600_000 };
  first.every('job', 100, () => Promise.reject(new Error('502')), policy);
  await until(() => messages(first, 'HANDLER_FAILED').length, 'the failure');
  const { tick } = await recordOf(first);
  await first.stop();
  await second.whenLeader();
  const run = await new Promise((resolve) =>
    second.every('job', 100, resolve, { ...policy, retryDelay: 1 }),
  );
  assert.deepEqual([run.tick, run.attempt], [tick, 2]);
});

it('counts an attempt that ends its process, but not one that outlasts a stop', async (t) => {
  const options = await onRedis(t, { drainLimit: 2000 });
  const attempt = (ending) => {
    const program = `
      const election = new (require('interrex').Election)(${JSON.stringify(options)});
      const job = ({ attempt }) => new Promise(() => { console.log(String(attempt)); ${ending} });
      election.start().then(() => election.runOnce('job', 1, job, { attempts: 2 })).then(() => election.stop());`;
    return new Promise((resolve) =>
      execFile(process.execPath, ['-e', program], { cwd: __dirname }, (_, out) =>
        resolve(out.trim()),
      ),
    );
  };
  assert.equal(await attempt('election.stop().then(() => process.exit())'), '1');
  assert.equal(await attempt('process.exit(1)'), '2');
  assert.equal(await attempt('setImmediate(() => { throw new Error(); })'), '3');
  assert.equal(await attempt('process.exit(1)'), '');
});

it('a time limit fails the run, and leaves the leadership alone', async (t) => {
  const election = await leading(t, inMemory({ drainLimit: 60_000 }));
  const { value: other } = await election.runOnce('other', 1, (run) => run.leadership);
  await assert.rejects(
    election.runOnce('job', 1, aborted, { timeLimit: 20, attempts: 2, retryDelay: 1 }),
    { code: 'CANCELLED', message: /time limit of 20 ms/ },
  );
  assert.deepEqual(await election.runOnce('job', 2, (run) => run.signal.aborted), { value: false });
  const { recent, lastFailure } = await recordOf(election);
  assert.deepEqual(
    recent.slice(0, -1).map((run) => run.outcome),
    ['failed', 'failed'],
  );
  assert.match(lastFailure.message, /time limit/);
  assert.ok(other.check());
  await election.stop();
  assert.ok(new Proxy(other, {}).signal.aborted);
});

it('refuses the writes of an abandoned run, and changes the term after other runs', async (t) => {
  const election = await leading(t, inMemory({ drainLimit: 20 }));
  const { term } = election;
  let finish, resume, writes;
  const other = election.runOnce('other', 1, () => new Promise((resolve) => (finish = resolve)));
  const write = async ({ leadership }) => {
    await new Promise((resolve) => (resume = resolve));
    assert.throws(() => fence.print(leadership.token), { code: 'FENCED' });
    await assert.rejects(election.publish(1), { code: 'NOT_LEADER' });
  };
  const run = election.runOnce('job', 1, (it) => (writes = write(it)), { overlap: 'skip' });
  await until(() => finish && resume, 'both runs');
  await Promise.all([election.abortJob('job'), assert.rejects(run, /aborted on request/)]);
  resume();
  await writes;
  assert.equal((await election.whenLeader()).term, term);
  finish('done');
  assert.deepEqual(await other, { value: 'done' });
  const next = await election.runOnce('job', 2, (it) => it.leadership.term, { overlap: 'skip' });
  assert.ok(next.value > term);
});

/** Another job keeps the leadership, and so the token, in force. */
async function busyLeader(t) {
  const election = await leading(t, inMemory({ drainLimit: 20 }));
  const other = await new Promise((resolve) => {
    election.runOnce('other', 1, (run) => (resolve(run.leadership), aborted(run))).catch(() => {});
  });
  return { election, other };
}

it("refuses an abandoned run's token in any context, and no other run's", async (t) => {
  const { election, other } = await busyLeader(t);
  let leadership;
  const run = election.runOnce('job', 1, (it) => (({ leadership } = it), hang()));
  const { token } = await until(() => leadership, 'the run');
  const text = fence.print(token);
  await Promise.all([election.abortJob('job'), assert.rejects(run, { code: 'CANCELLED' })]);
  assert.throws(() => fence.print(token), { code: 'FENCED' });
  assert.throws(() => fence.http.headers(token), { code: 'FENCED' });
  await assert.rejects(fence.redis.run({}, { resource: 'stock', token }), { code: 'FENCED' });
  await assert.rejects(leadership.publish(1), { code: 'NOT_LEADER' });
  assert.deepEqual(token, election.token);
  assert.equal(fence.print(other.token), text);
  await other.publish(2);
});

it('refuses a run that was abandoned while it blocked the event loop', async (t) => {
  const { election } = await busyLeader(t);
  const block = async ({ leadership }) => {
    election.abortJob('job').catch(() => {});
    for (let i = 0; i < 3000; i++) {
      fence.print({ ...leadership.token });
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
    }
  };
  let writes;
  await assert.rejects(
    election.runOnce('job', 1, (run) => (writes = block(run))),
    { code: 'CANCELLED' },
  );
  await assert.rejects(writes, { code: 'FENCED' });
});

const exclusive = (election) => ({
  name: 'job',
  distributed: true,
  noOverlap: true,
  runCoordinator: runCoordinator(election),
  logger: { info() {}, warn() {}, error() {}, debug() {} },
});

it("node-cron's noOverlap does not count an abandoned run", async (t) => {
  const election = await leading(t, inMemory({ drainLimit: 20 }));
  let resume, late, next;
  const work = () => {
    if (late) return void (next = current().leadership);
    return (late = new Promise((resolve) => (resume = resolve)).then(() => election.publish(1)));
  };
  const task = cron.schedule('* * * * * *', work, exclusive(election));
  t.after(() => task.destroy());
  await until(() => resume, 'the run');
  await election.abortJob('job');
  await until(() => next, 'the next run');
  await next.publish(2);
  resume();
  await assert.rejects(late, { code: 'NOT_LEADER' });
});

it('replaces the process of an abandoned background task that has noOverlap', async (t) => {
  const election = await leading(t, inMemory({ drainLimit: 20 }));
  const file = path.join(fs.mkdtempSync(path.join(tmpdir(), 'interrex-')), 'task.mjs');
  fs.writeFileSync(file, 'export const task = () => new Promise(() => {});');
  const task = cron.createTask('* * * * * *', file, {
    ...exclusive(election),
    startTimeout: 60_000,
  });
  t.after(async () => {
    await task.destroy().finally(() => task.forkProcess?.kill());
    fs.rmSync(path.dirname(file), { recursive: true });
  });
  const children = [];
  task.on('execution:started', () => children.push(task.forkProcess));
  await task.start();
  await until(() => children[0], 'the run');
  fs.writeFileSync(file, 'export const task = () => {};');
  await election.abortJob('job');
  await until(() => children[1] && children[0].signalCode, 'a run in the next process');
  await until(() => !task.isExecuting(), 'node-cron to forget the abandoned run');
});

it('names the tick of a manual run that is aborted', async (t) => {
  const election = await leading(t, inMemory({ drainLimit: 60_000 }));
  election.every('job', 366 * 86_400_000, aborted, { timeLimit: 20, retry: false });
  await election.runNow('job', { tick: new Date('2019-02-07T00:00:00Z') });
  const message = await until(() => messages(election, 'CANCELLED')[0], 'the warning');
  assert.match(message, /2019-02-07T00:00:00/);
});

it('abortJob frees the lock of a former leader', async (t) => {
  const options = inMemory({ drainLimit: 20 });
  const [first, second] = await together(t, options, options);
  let hangs = false;
  const run = first.runOnce('job', 1, () => ((hangs = true), hang()), { overlap: 'wait' });
  await until(() => hangs, 'the run');
  await first.transfer(second.id);
  await second.whenLeader();
  await Promise.all([second.abortJob('job'), assert.rejects(run, { code: 'CANCELLED' })]);
  assert.ok(await second.runOnce('job', 2, () => {}, { overlap: 'wait' }));
  await assert.rejects(second.abortJob('typo'), { code: 'STATE' });
});

it('applies the limits to the job of a partition', async (t) => {
  const group = new Partitions(inMemory({ partitions: 1, drainLimit: SLOW_START_MS }));
  t.after(() => group.stop());
  await group.on('warning', () => {}).start();
  await until(() => group.election(0).isLeader(), 'the assignment');
  const options = { timeLimit: 20, attempts: 2, retryDelay: 1 };
  await assert.rejects(group.election(0).runOnce('job', 1, hang, options), { code: 'CANCELLED' });
  assert.equal((await recordOf(group.election(0))).attempt, 2);
});

it('does not report an abandoned attempt as interrupted', async (t) => {
  const election = await leading(t, inMemory({ drainLimit: SLOW_START_MS }));
  const options = { timeLimit: 20, attempts: 3, retryDelay: 1 };
  await assert.rejects(election.runOnce('job', 1, hang, options), { code: 'CANCELLED' });
  assert.deepEqual(messages(election, 'NOT_LEADER'), []);
});

it("refuses limits that are given to node-cron's coordinator", async (t) => {
  const election = await leading(t, inMemory());
  assert.throws(() => runCoordinator(election, { attempts: 3, timeLimit: 100 }), {
    code: 'CONFIG',
    message: /takes no options, but got attempts, timeLimit/,
  });
});

it('limits the time of a manual run', async (t) => {
  const election = await leading(t, inMemory({ drainLimit: 60_000 }));
  election.every('job', 366 * 86_400_000, aborted, { timeLimit: 200, attempts: 3, retryDelay: 1 });
  await election.runNow('job');
  const message = await until(() => messages(election, 'HANDLER_FAILED')[0], 'the error');
  assert.match(message, /job "job" failed: the run was aborted at its time limit/);
});

it('refuses a bad value by name', async (t) => {
  const election = await leading(t, inMemory());
  for (const [options, message] of [
    [{ attempts: 0 }, /attempts is 0.*whole number/],
    [{ attempts: 1.5 }, /attempts is 1.5/],
    [{ retryDelay: -1 }, /retryDelay is -1.*milliseconds/],
    [{ timeLimit: '1h' }, /timeLimit is .*milliseconds/],
    [{ retry: true, retryDelay: 5 }, /retryDelay has no effect without attempts/],
    [{ retry: 3 }, /use attempts/],
  ])
    assert.throws(() => election.every('job', 1000, hang, options), message);
});
