'use strict';
// isCaughtUp() and whenCaughtUp(), and restarts of the voters of peers:// and host: that are gated on them.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { TestElection } = require('interrex/testing');
const { freshName, next, open, until } = require('../support/elections.js');

const NAMES = ['a', 'b', 'c'];

/** Voters of host: without saved state. `passes(from, to, bytes)` is the network. */
function hosts(t, options = {}) {
  const name = freshName();
  const cluster = {
    at: {},
    passes: () => true,
    start(self, voters = NAMES) {
      const send = (to, bytes) => {
        if (cluster.at[self] === election && cluster.passes(self, to, bytes))
          cluster.at[to]?.receive(self, bytes);
      };
      const url = `host:${voters}?self=${self}`;
      const election = open(t, { name, url, heartbeat: 25, transport: { send }, ...options });
      cluster.at[self] = election;
      election.start();
      return election;
    },
    settled: () =>
      until(() => {
        const all = Object.entries(cluster.at);
        const isSettled = all.every(([, election]) => election.isCaughtUp());
        return isSettled && all.find(([, election]) => election.isLeader())?.[0];
      }, 'all have caught up'),
  };
  return cluster;
}

const told = (election, kind) =>
  election.log.filter(([event]) => event === kind).map(([, error]) => error.message);

it('a wait ends with the election, or by its own signal', async (t) => {
  const election = open(t, { name: freshName(), url: 'memory:', candidate: false });
  await assert.rejects(election.whenCaughtUp(), { code: 'STOPPED' });
  await assert.rejects(election.whenCaughtUp({ signal: 1 }), { code: 'ERR_INVALID_ARG_TYPE' });
  await election.start();
  assert.equal(election.isCaughtUp(), false, 'nobody leads');
  const patient = assert.rejects(election.whenCaughtUp(), { code: 'STOPPED' });
  // More than the core allows requests: waits that were given up must not pile up.
  const impatient = Array.from({ length: 1100 }, () =>
    assert.rejects(election.whenCaughtUp({ signal: AbortSignal.timeout(20) }), {
      name: 'TimeoutError',
    }),
  );
  await Promise.all(impatient);
  await election.stop();
  await patient;
});

it('a test double has caught up from its start to its stop', async () => {
  const election = new TestElection();
  assert.equal(election.isCaughtUp(), false);
  election.start();
  await Promise.all([election.whenCaughtUp(), election.whenCaughtUp()]);
  assert.equal(election.isCaughtUp(), true);
  const stopped = election.stop();
  assert.equal(election.isCaughtUp(), false);
  await stopped;
});

it('rolls that are gated on the signal keep the value', async (t) => {
  const cluster = hosts(t);
  NAMES.forEach((self) => cluster.start(self));
  for (const roll of [1, 2]) {
    await cluster.at[await cluster.settled()].publish(roll);
    for (const self of NAMES) {
      await cluster.at[self].stop();
      await cluster.start(self).whenCaughtUp();
      assert.equal(cluster.at[self].value, roll);
    }
  }
});

it('a voter that the leader does not reach has not caught up', async (t) => {
  const cluster = hosts(t);
  NAMES.forEach((self) => cluster.start(self));
  const leader = await cluster.settled();
  await cluster.at[leader].publish('kept');
  const follower = NAMES.find((self) => self !== leader);
  await cluster.at[follower].stop();
  cluster.passes = (from, to) => ![from, to].includes(leader) || ![from, to].includes(follower);
  const restarted = cluster.start(follower);
  await restarted.start();
  await assert.rejects(restarted.whenCaughtUp({ signal: AbortSignal.timeout(200) }), {
    name: 'TimeoutError',
  });
  cluster.passes = () => true;
  await restarted.whenCaughtUp();
  assert.equal(restarted.value, 'kept');
});

it('a wait after a change of voters is not satisfied by the state before it', async (t) => {
  const cluster = hosts(t);
  const first = cluster.start('a', ['a']);
  await first.whenCaughtUp();
  first.addVoter('b');
  assert.equal(first.isCaughtUp(), false);
  const caughtUp = first.whenCaughtUp().then(() => 'caught up');
  assert.equal(await Promise.race([caughtUp, sleep(100, 'waiting')]), 'waiting');
  cluster.start('b', ['a', 'b']);
  await caughtUp;
});

for (const role of ['leader', 'follower']) {
  it(`a cut-off ${role} reports the missing majority with the voters that are missing`, async (t) => {
    const cluster = hosts(t, { timeout: 1000 });
    NAMES.forEach((self) => cluster.start(self));
    const leader = await cluster.settled();
    const alone = role === 'leader' ? leader : NAMES.find((self) => self !== leader);
    const missing = NAMES.filter((self) => self !== alone).join(', peer ');
    const expected = new RegExp(
      `^no majority: .*[01] of 3 reachable, .*missing: .*peer ${missing}`,
    );
    // One after the other, so that the attempts to reach them fail at different times.
    const [first] = NAMES.filter((self) => self !== alone);
    cluster.passes = (from, to) => ![from, to].includes(alone) || ![from, to].includes(first);
    await sleep(150);
    cluster.passes = (from, to) => from !== alone && to !== alone;
    await until(
      () => told(cluster.at[alone], 'error').some((text) => expected.test(text)),
      () => told(cluster.at[alone], 'error').join('\n'),
    );
    assert.equal(cluster.at[alone].isCaughtUp(), false);
  });
}

it('packets from before a restart that arrive after it make no twin', async (t) => {
  const cluster = hosts(t);
  NAMES.forEach((self) => cluster.start(self));
  const leader = await cluster.settled();
  const [other] = NAMES.filter((self) => self !== leader);
  const late = [];
  cluster.passes = (from, to, bytes) => from !== leader || to !== other || !late.push(bytes);
  await until(() => late.length >= 4, 'some heartbeats are under way');
  await cluster.at[leader].stop();
  cluster.passes = () => true;
  const restarted = cluster.start(leader);
  await restarted.whenCaughtUp();
  for (const [i, bytes] of late.slice(0, 6).entries()) {
    cluster.at[other].receive(leader, bytes);
    await Promise.all([next(cluster.at[other], 'members'), restarted.setMeta(i)]);
  }
  assert.doesNotMatch(told(restarted, 'warning').join('\n'), /same self/);
});
