'use strict';
// A lead() that fails spares running jobs, and one that waits behind a leader without work says so.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { TestElection } = require('interrex/testing');
const { freshName, leading, started, until } = require('../support/elections.js');

const options = () => ({
  name: freshName(),
  url: 'memory:',
  drainLimit: 50,
  heartbeat: 200,
  timeout: 20_000,
});
const failing = (election) =>
  assert.rejects(
    election.lead(() => assert.fail('refused')),
    /refused/,
  );

function gate() {
  let open;
  return Object.assign(new Promise((resolve) => (open = resolve)), { open });
}

async function assertSparesJob(election, fail) {
  const [begun, done] = [gate(), gate()];
  const job = election.runOnce('export', 1, ({ leadership }) => (begun.open(leadership), done));
  const leadership = await begun;
  await fail(election);
  assert.equal(leadership.draining.aborted, false);
  done.open();
  await job;
  await until(() => leadership.signal.aborted, 'it resigns');
  assert.equal((await election.jobs())[0].outcome, 'done');
}

it('an error resigns after the job', async (t) => {
  await assertSparesJob(await leading(t, options()), failing);
});

it('a test election does the same', async (t) => {
  const election = new TestElection({ name: freshName() });
  t.after(() => election.stop());
  await election.start();
  await election.elect();
  await assertSparesJob(election, failing);
});

it('a hung call resigns after the job', async (t) => {
  await assertSparesJob(await leading(t, options()), async (election) => {
    void election.lead(() => gate(), { progressTimeout: 20 });
    await until(
      () => /once no job is running/.test(JSON.stringify(election.history())),
      'it gives up',
    );
  });
});

it('a call that hangs in its own job does not wait for it', async (t) => {
  const election = await leading(t, options());
  const { signal } = await election.whenLeader();
  void election.lead(() => election.runOnce('import', 1, gate), { progressTimeout: 500 });
  await until(() => signal.aborted, 'it resigns');
});

it('a standby replaces a leader without work, but not one that has finished it', async (t) => {
  const [sound, lacking] = [options(), options()];
  await (await leading(t, sound)).lead(() => {}, { keep: true });
  await leading(t, lacking);
  const [quiet, worker] = [await started(t, sound), await started(t, lacking)];
  const warnings = ({ log }) => log.filter(([kind]) => kind === 'warning').map(([, it]) => it.code);
  void quiet.lead(gate);
  assert.equal(await worker.lead(() => 'done'), 'done');
  assert.deepEqual([warnings(quiet), warnings(worker), quiet.metrics().elected], [[], [], 0]);
});
