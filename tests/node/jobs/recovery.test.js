'use strict';
// A new leader repeats an unfinished tick although newer ones reach the ledger first.

const assert = require('node:assert/strict');
const { once } = require('node:events');
const { it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { freshName, leading, started, until } = require('../support/elections.js');

const PERIOD = 250;
const POLICY = { retry: true, overlap: 'wait' };
const fresh = () => ({ name: freshName(), url: 'memory:', timeout: 20_000, drainLimit: 10 });

/** Stops a leader during its next run, and resolves with that tick. */
async function interrupt(leader) {
  const tick = await new Promise((resolve) => {
    const hang = (run) => (resolve(run.tick), once(run.leadership.signal, 'abort'));
    leader.every('job', PERIOD, hang, POLICY);
  });
  await leader.stop();
  return tick;
}

function schedule(election, policy = POLICY) {
  const runs = [];
  election.every('job', PERIOD, ({ tick, attempt }) => runs.push([tick, attempt]), policy);
  return runs;
}

async function assertNoneIsLost(runs, tick) {
  const end = Date.now();
  await until(() => runs.at(-1)?.[0] > end, 'the job catches up');
  assert.deepEqual(
    runs,
    runs.map((_, n) => [tick + n * PERIOD, n === 0 ? 2 : 1]),
  );
}

it('the tick is repeated after a downtime, whose own ticks follow', async (t) => {
  const options = fresh();
  const tick = await interrupt(await leading(t, options));
  const election = await leading(t, options);
  await sleep(3 * PERIOD);
  await assertNoneIsLost(schedule(election), tick);
});

it('the tick is repeated after a deploy that changes the period', async (t) => {
  const options = fresh();
  const old = await leading(t, options);
  let hangs = false;
  let hung;
  const work = (run) => hangs && ((hung ??= run.tick), once(run.leadership.signal, 'abort'));
  old.every('job', 101, work, POLICY);
  const election = await started(t, options);
  const runs = schedule(election);
  await sleep(PERIOD);
  hangs = true;
  await until(() => Date.now() > hung + 2 * PERIOD, 'newer ticks wait');
  await old.stop();
  await until(() => runs.length > 1, 'the successor runs the job');
  assert.deepEqual(runs[0], [hung, 2]);
});

it('a gap that is not made up does not hold the job back', async (t) => {
  const options = fresh();
  const old = await leading(t, options);
  const earlier = schedule(old);
  await until(() => earlier.length > 0, 'the job runs');
  await old.stop();
  await sleep(4 * PERIOD);
  const runs = schedule(await leading(t, options), { retry: false, grace: PERIOD });
  await until(() => runs.length > 0, 'the job goes on after the gap');
  assert.ok(runs[0][0] > earlier.at(-1)[0] + PERIOD);
});

it('a reload that blocks the event loop while a tick is granted loses no tick', async (t) => {
  const election = await leading(t, fresh());
  const runs = [];
  const add = () =>
    election.every('job', 1000, ({ tick }) => void runs.push(tick), { retry: false });
  const job = add();
  await until(() => runs.length > 0, 'the job runs');
  const tick = runs[0] + 1000;
  await sleep(tick + 1 - Date.now());
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
  job.stop();
  add();
  await until(() => runs.at(-1) > tick, 'a later tick runs');
  assert.equal(runs.filter((it) => it === tick).length, 1);
});

it('a job that is removed and added again keeps its attempts and waiting ticks', async (t) => {
  const election = await leading(t, fresh());
  const policy = { ...POLICY, attempts: 9, retryDelay: 1000 };
  const job = election.every('job', PERIOD, () => assert.fail('no'), policy);
  const failed = async () => (await election.jobs()).find(({ outcome }) => outcome === 'failed');
  const { tick } = await until(failed, 'it fails');
  job.stop();
  await until(async () => (await election.jobs())[0].schedule === null, 'it is removed');
  await sleep(2 * PERIOD);
  await assertNoneIsLost(schedule(election, policy), tick);
});
