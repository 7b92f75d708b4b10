'use strict';
// Changes of the voters on host:, however quickly they are called.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { Cluster, TIMEOUT } = require('../../linearizability/cluster.js');
const { until } = require('../support/elections.js');

const elections = (c) => [...c.members.values()].map(({ election }) => election);
const caughtUp = (c) => Promise.all(elections(c).map((one) => one.whenCaughtUp()));
const tell = (c, call, what) => elections(c).forEach((one) => one[call](what));
const isolate = (c, ...side) =>
  (c.route = (from, to) => (side.includes(from) === side.includes(to) ? [0] : []));

/** Resolves with the value that was acknowledged. */
async function publish(c) {
  const before = c.acknowledged;
  await until(async () => {
    if (c.leader) await c.publish(c.leader);
    return c.acknowledged > before;
  }, 'a publish succeeds');
  return c.acknowledged;
}

const allShow = (c, value) =>
  until(
    () => elections(c).every((one) => one.value === value),
    () => `all show ${value}, not ${elections(c).map((one) => one.value)}`,
  );

/** Three voters with saved state, to which `more` were added at once. */
async function begin(t, ...more) {
  const c = new Cluster({ saves: true, random: () => 0 });
  t.after(() => c.close());
  await publish(c);
  await caughtUp(c);
  c.voters.push(...more);
  tell(c, 'setVoters', c.voters);
  more.forEach((name) => c.start(name));
  await until(() => elections(c).every((one) => one.isCaughtUp()), 'all have caught up');
  return c;
}

const hears = (election, event, pattern) =>
  new Promise((resolve) => election.on(event, ({ message }) => pattern.test(message) && resolve()));

describe('voters of host:', { concurrency: true, timeout: 120_000 }, () => {
  it('two removals do not let a cut-off minority lead', async (t) => {
    const c = await begin(t, 'd', 'e');
    isolate(c, 'd', 'e');
    const value = await publish(c);
    await sleep(2 * TIMEOUT);
    const minority = ['d', 'e'].map((name) => c.members.get(name).election);
    let elected = 0;
    minority.forEach((one) => one.on('elected', () => elected++));
    for (const name of ['b', 'c']) {
      c.crash(name);
      tell(c, 'removeVoter', name);
    }
    await sleep(8 * TIMEOUT);
    assert.equal(elected, 0);
    assert.ok(elections(c).every((one) => !one.isCaughtUp()));
    isolate(c);
    await caughtUp(c);
    await allShow(c, value);
  });

  it('all of them can be replaced by one call, and the value stays', async (t) => {
    const c = await begin(t, 'd', 'e', 'f');
    const value = await publish(c);
    tell(c, 'setVoters', ['d', 'e', 'f']);
    await caughtUp(c);
    for (const name of ['a', 'b', 'c', 'd']) c.crash(name);
    await until(() => c.leader, 'a new voter leads');
    await allShow(c, value);
  });

  it('a process that was not told cannot lead, and says why', async (t) => {
    const c = await begin(t, 'd', 'e');
    const [stale, ...told] = elections(c).reverse();
    isolate(c, 'e');
    told.forEach((one) => one.removeVoter('e'));
    await Promise.all(told.map((one) => one.whenCaughtUp()));
    const refusal = hears(stale, 'error', /the voters have changed/);
    c.route = (from, to) => (from === to || from === 'e' || to === 'e' ? [0] : []);
    await refusal;
    assert.equal(stale.isLeader(), false);
    stale.removeVoter('e');
    await until(() => stale.isLeader(), 'it leads once it is told');
  });

  it('a list of voters that do not run is reported as a missing majority', async (t) => {
    const c = await begin(t);
    const codes = new Set();
    elections(c).forEach((one) => one.on('error', ({ code }) => codes.add(code)));
    const reports = elections(c).map((one) => hears(one, 'error', /no majority/));
    tell(c, 'setVoters', ['x', 'y', 'z']);
    await Promise.all(reports);
    assert.deepEqual([...codes], ['UNREACHABLE']);
    assert.throws(() => tell(c, 'setVoters', []), /^InterrexError: list of voters: .* 1 to 7/);
  });

  it('a lone survivor goes on after a warning', async (t) => {
    const c = await begin(t);
    const value = await publish(c);
    const { election } = c.members.get('a');
    await allShow(c, value);
    c.crash('b');
    c.crash('c');
    const warning = hears(election, 'warning', /removed voters do not respond/);
    election.setVoters(['a']);
    await warning;
    await election.whenCaughtUp();
    assert.equal(election.value, value);
    await publish(c);
  });
});
