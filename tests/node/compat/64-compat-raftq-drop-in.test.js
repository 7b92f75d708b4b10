'use strict';
// What programs written for the package raftq rely on: its ids, events, stored records and life cycle.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { setImmediate: turn } = require('node:timers/promises');
const { Raftq, RaftRole } = require('interrex/compat/raftq');
const { run } = require('../support/child.js');
const { until } = require('../support/elections.js');

const { CANDIDATE, FOLLOWER, LEADER } = RaftRole;
// Long enough for a leader to last on a loaded machine.
const TIMES = { heartbeat: 250, minimumElectionTime: 2000, maximumElectionTime: 15_000 };
const WIRES = {
  voteRequest: 'voteRequestReceived',
  voteResponse: 'voteResponseReceived',
  syncData: 'dataReceived',
  dataResponse: 'dataResponseReceived',
};
const copy = (value) => JSON.parse(JSON.stringify(value));
const nodeOf = (id) => ({ id, time: 1, address: `at ${id}` });

/** A node that is not started. It persists to `disk`, and `roles` has what roleChanged said. */
function make(t, disk = new Map(), agent = {}) {
  const persistAgent = {
    persist: async ({ id }, record) => void disk.set(id, copy(record)),
    restore: async ({ id }) => disk.get(id),
    ...agent,
  };
  const raft = Object.assign(new Raftq({ ...TIMES, persistAgent }), { roles: [] });
  raft.subscribe('roleChanged', (role) => raft.roles.push(role));
  t.after(() => raft.destroy());
  return raft;
}

const start = (raft, id) => raft.dispatch('serviceStarted', { node: nodeOf(id) });

/** Started nodes that route by `address` and by way of JSON. Each acknowledges those of `known`. */
async function cluster(t, ids, { disk, known = ids } = {}) {
  const nodes = new Map(ids.map((id) => [nodeOf(id).address, make(t, disk)]));
  const all = [...nodes.values()];
  for (const [i, raft] of all.entries()) {
    for (const [sent, received] of Object.entries(WIRES))
      raft.subscribe(sent, (it) => nodes.get(it.destination.address)?.dispatch(received, copy(it)));
    for (const id of known) if (id !== ids[i]) await raft.dispatch('ackNode', nodeOf(id));
  }
  await Promise.all(all.map((raft, i) => start(raft, ids[i])));
  return all;
}

const leaderOf = (all) =>
  until(() => {
    const leader = all.find((raft) => raft.getRole() === LEADER);
    return leader && all.every((raft) => raft.getLeader() === leader.getNode().id) && leader;
  }, 'all know one leader');

const allHave = (all, data) =>
  until(
    () => all.every((raft) => JSON.stringify(raft.getData()) === JSON.stringify(data)),
    () => `all have the data; they have ${JSON.stringify(all.map((raft) => raft.getData()))}`,
  );

describe('as in raftq', { concurrency: true }, () => {
  it('ids may be numbers, 0 included, and nodes keep their other fields', async (t) => {
    const all = await cluster(t, [0, 1, 2]);
    assert.equal(typeof (await leaderOf(all)).getLeader(), 'number');
    assert.deepEqual(all[0].getFollowers(), [nodeOf(1), nodeOf(2)]);
    await all[0].dispatch('ackNode', { id: 2 });
    assert.deepEqual(all[0].getFollowers(), [nodeOf(1)], 'a node without a time has left');
  });

  it('a sender that was not acknowledged is answered at its own address', async (t) => {
    const [asker, asked] = [make(t), make(t)];
    const answered = [];
    asker.subscribe('voteRequest', (it) => asked.dispatch('voteRequestReceived', it));
    for (const type of Object.keys(WIRES)) asked.subscribe(type, (it) => answered.push(it));
    await asker.dispatch('ackNode', nodeOf(2));
    await Promise.all([start(asked, 2), start(asker, 1)]);
    assert.deepEqual((await until(() => answered[0], 'an answer')).destination, nodeOf(1));
  });

  it('a node begins as a follower, and roleChanged passes the role', async (t) => {
    const raft = make(t);
    assert.throws(() => raft.subscribe('roleChanged', ({ role }) => role), /write \(role\) =>/);
    await start(raft, 'a');
    assert.equal(raft.getRole(), FOLLOWER);
    await until(() => raft.roles.includes(LEADER), 'it leads');
    assert.deepEqual(raft.roles.slice(0, 2), [CANDIDATE, LEADER]);
  });

  it('a node without a majority becomes a candidate', async (t) => {
    const [raft] = await cluster(t, ['a'], { known: ['b', 'c'] });
    const request = await new Promise((resolve) => raft.subscribe('voteRequest', resolve));
    assert.deepEqual([request.candidate, typeof request.term], [nodeOf('a'), 'number']);
    await until(() => raft.roles.length > 0, 'a change');
    assert.deepEqual([raft.roles, raft.getRole()], [[CANDIDATE], CANDIDATE]);
  });

  it('the data begins as {}, and a leader reads its own writes', async (t) => {
    const all = await cluster(t, ['a', 'b', 'c']);
    for (const raft of all) assert.deepEqual(raft.getData(), {});
    const leader = await leaderOf(all);
    for (let i = 0; i < 5; i++)
      leader.dispatch('replicateData', { count: (leader.getData().count ?? 0) + 1 });
    await allHave(all, { count: 5 });
    await assert.rejects(leader.dispatch('replicateData', 'x'.repeat(70_000)), {
      code: 'TOO_LARGE',
    });
    const follower = all.find((raft) => raft !== leader);
    const ignored = follower.dispatch('replicateData', 'from a follower');
    for (const raft of all) assert.deepEqual(raft.getData(), { count: 5 });
    await ignored;
  });

  it('listeners of syncData and dataReceived see the data', async (t) => {
    const all = await cluster(t, ['a', 'b', 'c']);
    const leader = await leaderOf(all);
    let sent, received;
    leader.subscribe('syncData', (it) => (sent = it));
    all.find((raft) => raft !== leader).subscribe('dataReceived', (it) => (received = it));
    await leader.dispatch('replicateData', { plan: 'b' });
    await until(() => sent?.data.plan === 'b' && received?.data.plan === 'b', 'both see it');
    assert.ok(received.term > 0);
    assert.deepEqual(received.node, leader.getNode());
    assert.ok(!('data' in copy(sent)), 'the network does not carry it twice');
  });

  it('every event can be dispatched and subscribed to', async (t) => {
    const raft = make(t);
    const events = {
      ackNode: nodeOf('b'),
      serviceStarted: { node: nodeOf('a') },
      replicateData: [1],
      serviceCrashed: { reason: 'a test' },
      log: { message: 'of the application' },
      roleChanged: LEADER,
      ...Object.fromEntries(
        Object.entries(WIRES).flatMap((types) => types.map((type) => [type, {}])),
      ),
    };
    for (const [type, message] of Object.entries(events)) {
      const heard = [];
      raft.subscribe(type, (it) => turn().then(() => heard.push(it)));
      await raft.dispatch(type, message);
      assert.ok(heard.includes(message), `dispatch waits for the listener of ${type}`);
    }
    raft.subscribe('ackNode', () => assert.fail('of the listener'));
    await assert.rejects(raft.dispatch('ackNode', nodeOf('c')), /of the listener/);
  });

  it('each subscription counts, until it ends or clean() or clear() removes it', async (t) => {
    const raft = make(t);
    let calls = 0;
    const listener = () => calls++;
    const [unsubscribe] = ['log', 'log', 'ackNode'].map((type) => raft.subscribe(type, listener));
    const counts = [];
    for (const act of [() => {}, unsubscribe, () => raft.clean('log'), () => raft.clear()]) {
      act();
      calls = 0;
      await raft.dispatch('log', { message: '' });
      await raft.dispatch('ackNode', nodeOf('b'));
      counts.push(calls);
    }
    assert.deepEqual(counts, [3, 2, 1, 0]);
  });

  const stored = (term, votedFor, data) => ({ term, votedFor, data });
  for (const [what, records] of Object.entries({
    'the highest term': [stored(3, 0, 'old'), stored(3, 0, 'old'), stored(4, 1, 'new')],
    "the term's leader": [stored(4, 1, 'old'), stored(4, 1, 'new'), stored(4, 1, 'old')],
    'term 0, before nodes without data': [stored(9, 0, {}), null, stored(0, null, 'new')],
  })) {
    it(`of the records that raftq persisted, all get the data of ${what}`, async (t) => {
      const all = await cluster(t, [0, 1, 2], { disk: new Map(records.entries()) });
      await allHave(all, 'new');
    });
  }

  it('restored data does not replace what a new leader is replicating', async (t) => {
    const ids = ['a', 'b', 'c'];
    const disk = new Map(ids.map((id) => [id, stored(1, null, 'restored')]));
    const all = await cluster(t, ids, { disk });
    for (const raft of all) {
      assert.equal(raft.getData(), 'restored');
      raft.election.prependListener('elected', () => raft.dispatch('replicateData', 'fresh'));
    }
    await allHave(all, 'fresh');
  });

  it('a leader that crashes persists, steps down, and later follows again', async (t) => {
    const disk = new Map();
    const all = await cluster(t, ['a', 'b', 'c'], { disk });
    const first = await leaderOf(all);
    await first.dispatch('serviceCrashed', { reason: new Error('a test') });
    assert.deepEqual(disk.get(first.getNode().id), { ...stored(0, null, {}), index: 0 });
    assert.ok(first.roles.lastIndexOf(FOLLOWER) > first.roles.indexOf(LEADER));
    await (await leaderOf(all)).dispatch('replicateData', 'later');
    await allHave(all, 'later');
  });

  it('serviceStarted after a crash restores again and takes part at once', async (t) => {
    const disk = new Map();
    const raft = make(t, disk);
    await start(raft, 'a');
    await raft.dispatch('serviceCrashed', {});
    disk.set('a', stored(7, null, 'repaired'));
    await start(raft, 'a');
    assert.equal(raft.getData(), 'repaired');
    await raft.election.whenLeader(); // rejects if the election is stopped
  });

  it('destroy() persists, also when it is passed around as a function', async (t) => {
    const disk = new Map([['a', stored(2, 'b', { n: 1 })]]);
    const raft = make(t, disk);
    await start(raft, 'a');
    disk.clear();
    const { destroy } = raft;
    await destroy();
    assert.deepEqual(disk.get('a'), { ...stored(3, null, { n: 1 }), index: 1 });
    assert.equal(raft.election, null);
  });
});

describe('unlike raftq', { concurrency: true }, () => {
  it('a record that has not been read is not overwritten', async (t) => {
    for (const restore of [() => Promise.reject(new Error('busy')), () => new Promise(() => {})]) {
      const disk = new Map();
      const raft = make(t, disk, { restore });
      start(raft, 'a');
      await turn();
      await raft.dispatch('serviceCrashed', {});
      await raft.destroy();
      assert.equal(disk.size, 0);
    }
  });

  it('a slow persistAgent gets one record at a time, and the newest last', async (t) => {
    const written = [];
    let open;
    const opened = new Promise((resolve) => (open = resolve));
    const raft = make(t, undefined, { persist: (_, { data }) => (written.push(data), opened) });
    await start(raft, 'a');
    await raft.election.whenLeader();
    for (const data of [1, 2, 3]) await raft.dispatch('replicateData', data);
    const destroyed = raft.destroy();
    await turn();
    const meanwhile = [...written];
    open();
    await destroyed;
    assert.deepEqual([meanwhile, written], [[1], [1, 3]]);
  });

  it('a bad id or listener is refused by name', async (t) => {
    const raft = make(t);
    for (const id of [undefined, '', NaN, {}, '\ud800']) {
      const refusal = { code: 'CONFIG', message: /the node's id in/ };
      await assert.rejects(start(raft, id), refusal);
      await assert.rejects(raft.dispatch('ackNode', nodeOf(id)), refusal);
    }
    assert.throws(() => raft.subscribe('roleChanged'), { code: 'CONFIG', message: /listener/ });
  });

  it('a node that crashed does not keep its process alive', async (t) => {
    const child = run(
      t,
      `const { Raftq } = require('interrex/compat/raftq');
       const raft = new Raftq({ ...settings, persistAgent: { persist() {}, restore() {} } });
       raft.dispatch('serviceStarted', { node: { id: 1 } }).then(() => raft.dispatch('serviceCrashed', {}));`,
      { ...TIMES, minimumElectionTime: 600_000, maximumElectionTime: 600_000 },
    );
    assert.equal((await child.ended()).code, 0);
  });
});
