'use strict';
// Errors that no caller receives are still reported, unless they only say that a leadership or an election has ended.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { setImmediate: turn, setTimeout: sleep } = require('node:timers/promises');
const { runCoordinator } = require('interrex/node-cron');
const { TestElection, TestPartitions } = require('interrex/testing');
const { run } = require('../support/child.js');
const { freshName, open, until } = require('../support/elections.js');

const bug = new TypeError('checkpoint is not a function');

/** Each waits for the signal, and throws. Only the first is a failure. */
const ENDINGS = [
  (signal) => sleep(60_000, null, { signal }).catch(() => Promise.reject(bug)),
  (signal) => sleep(60_000, null, { signal }),
  (signal) => sleep(60_000, null, { signal }).catch(() => signal.throwIfAborted()),
  (signal) =>
    sleep(60_000, null, { signal }).catch((cause) => {
      throw new Error('the query was cancelled', { cause });
    }),
];

function reportsOf(t, emitter) {
  const causes = [];
  for (const event of ['warning', 'error'])
    emitter.on(event, (it) => it.code === 'MISSED' || causes.push(it.cause));
  t.after(() => emitter.stop());
  return causes;
}

const CALLS = {
  'lead()': (election, work) => election.lead(work),
  'runOnce() with retry': (election, work) =>
    election
      .runOnce('job', 1, ({ leadership }) => work(leadership), { retry: true })
      .then(({ value }) => value),
};

for (const [name, call] of Object.entries(CALLS)) {
  it(`${name} reports a failure after a loss, and runs the function again`, async (t) => {
    for (const ending of ENDINGS) {
      const election = new TestElection();
      const causes = reportsOf(t, election);
      await election.elect();
      let runs = 0;
      const result = call(election, ({ signal }) => (++runs === 1 ? ending(signal) : 'done'));
      await until(() => runs === 1, 'the first run');
      await election.depose();
      await election.elect();
      assert.equal(await result, 'done');
      assert.deepEqual(causes, ending === ENDINGS[0] ? [bug] : []);
    }
  });
}

it("lead() reports a failure that its signal's reason replaces", async (t) => {
  for (const ending of ENDINGS) {
    const election = new TestElection();
    const causes = reportsOf(t, election);
    await election.elect();
    const controller = new AbortController();
    const { signal } = controller;
    const result = election.lead(() => ending(signal), { signal, keep: true });
    await turn();
    controller.abort(new Error('enough'));
    await assert.rejects(result, /enough/);
    assert.deepEqual(causes, ending === ENDINGS[0] ? [bug] : []);
  }
});

it("a group reports a handler's failure after a loss", async (t) => {
  const group = new TestPartitions({ partitions: ENDINGS.length });
  const causes = reportsOf(t, group);
  await group.start();
  const running = group.run((partition, { signal }) => ENDINGS[partition](signal));
  for (const partition of group.partitions) {
    await group.assign(partition);
    await turn();
    await group.revoke(partition, 'cut-off');
  }
  await group.stop();
  await running;
  assert.deepEqual(causes, [bug]);
});

it('a start that nobody awaits reports why it failed', async (t) => {
  const failure = new Error('the disk is gone');
  const transport = { send() {}, persist() {}, restore: () => Promise.reject(failure) };
  const election = open(t, { name: freshName(), url: 'host:a?self=a', transport });
  election.start();
  await assert.rejects(election.whenLeader(), { code: 'STOPPED' });
  assert.deepEqual(
    election.log.map(([event, { cause }]) => [event, cause]),
    [['error', failure]],
  );
});

it('a lead() that nobody awaits warns if start() was forgotten, and the process goes on', async (t) => {
  const child = run(
    t,
    `const election = new (require('interrex').Election)({ name: 'forgotten', url: 'memory:' });
     const warnings = [];
     election.on('warning', ({ message }) => warnings.push(message));
     election.lead(() => {});
     setImmediate(() => console.log('alive', warnings.join()));`,
  );
  assert.match(await child.line('alive'), /start\(\) it first/);
});

it('node-cron is told if start() was forgotten, and not after stop()', async (t) => {
  const election = open(t, { name: freshName(), url: 'memory:' });
  const ask = () => runCoordinator(election).shouldRun(`job:${new Date().toISOString()}`);
  await assert.rejects(ask(), /start it first/);
  await election.start();
  await election.stop();
  assert.equal(await ask(), false);
});
