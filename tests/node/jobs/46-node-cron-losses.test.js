'use strict';
// Without its task, a coordinator gives the ledger no next tick, so only a standby can notice a tick that the leader did not run.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { runCoordinator } = require('interrex/node-cron');
const { freshName, together, until } = require('../support/elections.js');

const key = (second) => `invoices:2020-01-15T08:00:0${second}.000Z`;

const missedBy = (election) =>
  election.log
    .filter(([event, error]) => event === 'warning' && error.code === 'MISSED')
    .map(([, error]) => error.message);

/** A leader that has not set up its schedule yet, and a standby that knows it. */
async function pair(t, options, ofStandby) {
  const place = { name: freshName(), url: 'memory:', ...options };
  const [leader, standby] = await together(t, place, { ...place, ...ofStandby });
  await until(() => standby.leader?.id === leader.id, 'the standby knows the leader');
  return { leader, standby };
}

it('a standby runs the tick of a leader that ends before it has opened the ledger', async (t) => {
  const { leader, standby } = await pair(t, { timeout: 60_000 });
  const coordinator = runCoordinator(standby);
  const answer = coordinator.shouldRun(key(0));
  await standby.jobs(); // the tick has been judged by then
  await leader.stop();
  assert.equal(await answer, true);
  coordinator.onComplete(key(0));
  assert.deepEqual(missedBy(standby), []);
});

it('a standby reports a tick that is due before the leader has its schedule', async (t) => {
  const { leader, standby } = await pair(t, { timeout: 60_000 });
  const answer = runCoordinator(standby).shouldRun(key(0));
  await standby.jobs();
  const coordinator = runCoordinator(leader);
  assert.equal(await coordinator.shouldRun(key(1)), true);
  coordinator.onComplete(key(1));
  assert.equal(await answer, false);
  await until(() => missedBy(standby).length > 0, 'the tick is reported');
  assert.match(missedBy(standby)[0], /"invoices": tick 2020-01-15T08:00:00Z was missed/);
});

it('a standby takes over and runs a tick if the leader never opens the ledger', async (t) => {
  const { standby } = await pair(t, { timeout: 1000 });
  const coordinator = runCoordinator(standby);
  assert.equal(await coordinator.shouldRun(key(0)), true);
  coordinator.onComplete(key(0));
  assert.deepEqual(missedBy(standby), []);
});

it('an observer reports a tick if the leader never opens the ledger', async (t) => {
  const { standby } = await pair(t, { timeout: 1000 }, { candidate: false });
  assert.equal(await runCoordinator(standby).shouldRun(key(0)), false);
  await until(() => missedBy(standby).length > 0, 'the tick is reported');
  assert.match(missedBy(standby)[0], /08:00:00Z was not recorded: the leader does not use/);
});

it('a standby reports a gap although it saw none of the runs around it', async (t) => {
  const { leader, standby } = await pair(t);
  const coordinator = runCoordinator(leader);
  for (const second of [1, 2, 4, 5, 6]) {
    assert.equal(await coordinator.shouldRun(key(second)), true);
    coordinator.onComplete(key(second));
  }
  const late = runCoordinator(standby);
  for (const second of [1, 2, 3, 4, 5, 6]) assert.equal(await late.shouldRun(key(second)), false);
  await standby.stop();
  assert.deepEqual(missedBy(standby), [
    'job "invoices": tick 2020-01-15T08:00:03Z was missed: a later tick was started first',
  ]);
});
