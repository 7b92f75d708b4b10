'use strict';
// The published value on host:, over a network that loses, holds and reorders packets.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { acquainted, freshName, open, until } = require('../support/elections.js');

const NAMES = ['a', 'b', 'c'];
/** Time for a few renewals. It makes a fault likely to show; no assertion depends on it. */
const renewals = () => sleep(300);

/** Three voters, by default without saved state. `route(from, to, bytes, deliver)` decides about each packet. */
function cluster(t, { persist, ...options } = {}) {
  const name = freshName();
  const c = { at: {} };
  c.heal = () => (c.route = (from, to, bytes, deliver) => deliver());
  c.isolate = (one) =>
    (c.route = (from, to, bytes, deliver) => (from === one) === (to === one) && deliver());
  c.start = (self) => {
    const send = (to, bytes) =>
      c.at[self] === election && c.route(self, to, bytes, () => c.at[to]?.receive(self, bytes));
    const url = `host:${NAMES}?self=${self}`;
    const saving = persist && { persist: (state) => persist(state), restore: () => undefined };
    const transport = { send, ...saving };
    const election = open(t, { name, url, timeout: 1000, transport, ...options });
    election.values = [];
    election.on('value', (event) => election.values.push(event));
    c.at[self] = election;
    return election.start();
  };
  c.crash = (self) => {
    c.at[self].stop();
    delete c.at[self];
  };
  c.leaderAmong = (names) =>
    until(() => names.find((one) => c.at[one]?.isLeader()), `one of ${names} leads`);
  /** Resolves with the names, the leader first. */
  c.begin = async () => {
    await Promise.all(NAMES.map(c.start));
    await acquainted(...Object.values(c.at));
    const leader = await c.leaderAmong(NAMES);
    return [leader, ...NAMES.filter((one) => one !== leader)];
  };
  /** Publishes through whoever leads, until that succeeds. */
  c.publish = (value, names = NAMES) =>
    until(async () => {
      const leader = names.find((one) => c.at[one]?.isLeader());
      return c.at[leader]?.publish(value).then(
        ({ version }) => ({ leader, version }),
        () => null,
      );
    }, 'a publish succeeds');
  c.allShow = (value) =>
    until(
      () => Object.values(c.at).every((one) => one.value === value),
      () => `all show ${value}, not ${Object.values(c.at).map((one) => one.value)}`,
    );
  c.heal();
  return c;
}

const carries = (bytes, text) => Buffer.from(bytes).includes(text);
const count = (election, event) => election.log.filter(([name]) => name === event).length;

describe('the value on host:', { concurrency: true }, () => {
  for (const inherited of ['inherited', undefined]) {
    it(`a deposed leader's failed publish does not replace ${inherited ?? 'no'} value`, async (t) => {
      const c = cluster(t);
      await c.begin();
      if (inherited) {
        await c.publish(inherited);
        await c.allShow(inherited);
      }
      await renewals();
      const initial = c.at.a.value;
      const deposed = await c.leaderAmong(NAMES);
      const others = NAMES.filter((one) => one !== deposed);
      const term = c.at[deposed].leader.term;
      c.isolate(deposed);
      await assert.rejects(c.at[deposed].publish('failed'));
      await c.leaderAmong(others);
      c.heal();
      await until(() => c.at[deposed].leader?.term > term, 'it is back');

      // The next leader needs the store that has the failed publish.
      const next = await c.leaderAmong(NAMES);
      c.crash(next);
      const last = await c.leaderAmong(NAMES);
      assert.equal(c.at[last].value, initial);
      await c.publish('last');
      await c.allShow('last');
      for (const election of Object.values(c.at)) {
        assert.ok(election.values.every(({ value }) => value !== 'failed'));
      }
    });
  }

  it('a new leader changes neither the version nor sends an event', async (t) => {
    const c = cluster(t);
    await c.begin();
    const { leader } = await c.publish('kept');
    await c.allShow('kept');
    const others = NAMES.filter((one) => one !== leader);
    await until(() => c.at[others[0]].values.length > 0, 'it has the event');
    const before = [...c.at[others[0]].values];
    await c.at[leader].stop();
    await c.leaderAmong(others);
    await c.start(leader);
    await c.allShow('kept');
    assert.deepEqual(c.at[others[0]].values, before);
    await until(() => c.at[leader].values.length > 0, 'the newcomer has an event');
    assert.deepEqual(c.at[leader].values, before.slice(-1));
  });

  it('a publish that is overtaken does not take the value back', async (t) => {
    const c = cluster(t, { timeout: 3000 });
    await c.begin();
    const { leader } = await c.publish('zero');
    const held = [];
    c.route = (from, to, bytes, deliver) =>
      carries(bytes, 'overtaken') ? held.push(deliver) : deliver();
    const first = c.at[leader].publish('overtaken').catch(() => {});
    await until(() => held.length > 0, 'the first is on its way');
    await c.publish('second');
    await renewals();
    c.heal();
    held.forEach((deliver) => deliver());
    await first;
    await c.allShow('second');
    await until(
      () => c.at[leader].values.at(-1).value === 'second',
      'its last event is the second',
    );
  });

  it('a publish that only a minority took is not reported as unwritten', async (t) => {
    const held = [];
    let isHeld = true;
    const waits = (bytes) => isHeld && carries(bytes, 'unsure');
    const persist = async (state) => waits(state) && new Promise((done) => held.push(done));
    const c = cluster(t, { timeout: 3000, persist });
    await c.begin();
    const { leader } = await c.publish('zero');
    await renewals();
    // Its own store takes it, and is slow to save. The others get it after the release, and refuse.
    const late = [];
    c.route = (from, to, bytes, deliver) => (waits(bytes) ? late.push(deliver) : deliver());
    const outcome = assert.rejects(c.at[leader].publish('unsure'), /may have been written/);
    await c.at[leader].resign();
    await c.leaderAmong(NAMES);
    late.forEach((deliver) => deliver());
    await outcome.finally(() => {
      isHeld = false;
      held.forEach((done) => done());
    });
  });

  it('the first publish is written although a resign follows at once', async (t) => {
    const c = cluster(t, { timeout: 3000 });
    const [leader] = await c.begin();
    await Promise.all([c.at[leader].publish('first'), c.at[leader].resign()]);
    await c.allShow('first');
  });

  /** One voter misses a publish, its leader restarts, and the voter that has it is cut off. */
  async function loseTheWitnesses(c) {
    await c.begin();
    c.isolate('b');
    await c.publish('first', ['a', 'c']);
    c.isolate('c');
    await c.publish('acknowledged', ['a', 'b']);
    c.crash('a');
    c.isolate('b');
    await c.start('a');
  }

  it('a claim waits for the only voter that has an acknowledged value', async (t) => {
    const c = cluster(t);
    await loseTheWitnesses(c);
    const { a } = c.at;
    await until(() => count(a, 'role') > 3 || a.isLeader() || c.at.c.isLeader(), 'it has claimed');
    c.heal();
    const leader = await c.leaderAmong(NAMES);
    assert.equal(c.at[leader].value, 'acknowledged');
  });

  it('a voter that stays away is given up, with a warning', async (t) => {
    const c = cluster(t, { timeout: 600 });
    await loseTheWitnesses(c);
    const leader = await c.leaderAmong(['a', 'c']);
    assert.equal(c.at[leader].value, 'first');
    const warnings = () => [...c.at.a.log, ...c.at.c.log].filter(([event]) => event === 'warning');
    await until(
      () => warnings().some(([, { message }]) => /value that only these had is lost/.test(message)),
      'a warning',
    );
  });
});
