'use strict';
// The run coordinator, in the real node-cron: every member has the schedule, and the leader runs it.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const cron = require('node-cron');
const { runCoordinator } = require('interrex/node-cron');
const { freshName, leading, started, together, until } = require('../support/elections.js');

it('only the leader runs a tick, and its end waits for the run', async (t) => {
  const place = { name: freshName(), url: 'memory:' };
  const [leader, follower] = await together(t, place, place);
  const runs = [];
  const reasons = [];
  let finish;
  // The follower first: it would go on waiting for a tick after the one that the leader is still running.
  for (const [who, election] of Object.entries({ follower, leader })) {
    const work = () => {
      runs.push(who);
      return new Promise((resolve) => (finish = resolve));
    };
    const task = cron.schedule('* * * * * *', work, {
      name: 'invoices',
      distributed: true,
      noOverlap: true,
      runCoordinator: runCoordinator(election),
    });
    task.on('execution:skipped', ({ reason }) => reasons.push(`${who} ${reason}`));
    t.after(() => task.destroy());
  }
  await until(() => runs.length > 0 && reasons.length > 0, 'a tick came to both');
  assert.deepEqual([...runs, ...new Set(reasons)], ['leader', 'follower not-elected']);

  const stopping = leader.stop();
  await until(() => leader.role === 'draining', 'it waits for the run');
  assert.equal(follower.isLeader(), false);
  finish();
  await stopping;
  await until(() => runs.length > 1, 'the next leader runs the next tick');
  assert.deepEqual(runs, ['leader', 'follower']);
  finish();
});

it('a tick during a failover is run by the next leader, for each of two tasks of one name', async (t) => {
  const place = { name: freshName(), url: 'memory:' };
  const leader = await leading(t, place);
  const follower = await started(t, place);
  const [first, second] = [leader, follower].map((election) => runCoordinator(election));
  const key = (second) => `invoices:2027-01-15T08:00:0${second}.000Z`;
  assert.equal(await first.shouldRun(key(0)), true);
  first.onComplete(key(0));
  await until(async () => (await follower.jobs()).length > 0, 'the follower sees the ledger');
  const waiting = [second.shouldRun(key(1)), second.shouldRun(key(1))];
  await leader.stop();
  assert.deepEqual(await Promise.all(waiting), [true, true]);
  second.onComplete(key(1));
  second.onComplete(key(1));
  assert.equal(await second.shouldRun(key(0)), false);
});

it('a leader that keeps no ledger, as one of 504ac8a, is left its ticks by an observer', async (t) => {
  const place = { name: freshName(), url: 'memory:' };
  await leading(t, place);
  const follower = await started(t, { ...place, candidate: false });
  assert.equal(
    await runCoordinator(follower).shouldRun('invoices:2027-01-15T08:00:00.000Z'),
    false,
  );
});

it('what is no election is refused before the first tick', () => {
  assert.throws(() => runCoordinator(undefined), {
    code: 'CONFIG',
    message: /must be an Election/,
  });
});

it('many runs at once cause no listener warning', async (t) => {
  const leader = await leading(t, { name: freshName(), url: 'memory:', drainLimit: 50 });
  const warnings = [];
  const note = (warning) => warnings.push(warning.name);
  process.on('warning', note);
  t.after(() => process.off('warning', note));
  const keys = Array.from({ length: 20 }, (_, n) => `task-${n}:2020-01-01T00:00:00.000Z`);
  for (const key of keys) assert.equal(await runCoordinator(leader).shouldRun(key), true);
  await leader.stop();
  assert.ok(!warnings.includes('MaxListenersExceededWarning'), warnings.join());
});
