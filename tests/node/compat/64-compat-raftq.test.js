'use strict';
// interrex/compat/raftq: what users of that package have goes on, and what was wrong with it does not.

const assert = require('node:assert/strict');
const { spawn } = require('node:child_process');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { it } = require('node:test');
const { Raftq, RaftRole } = require('interrex/compat/raftq');
const { setTimeout: sleep } = require('node:timers/promises');
const { until } = require('../support/elections.js');
const { freePort } = require('../support/redis.js');

// The tests count on one leadership, so a busy machine must not reach the election time.
const TIMES = { heartbeat: 50, minimumElectionTime: 1000, maximumElectionTime: 1500 };
const WAYS = {
  voteRequest: 'voteRequestReceived',
  voteResponse: 'voteResponseReceived',
  syncData: 'dataReceived',
  dataResponse: 'dataResponseReceived',
};

// Nodes of one process, as objects in a dictionary; `disk` outlives them.
class Cluster {
  nodes = new Map();
  disk = new Map();
  times = TIMES;
  isLost = () => false;

  constructor(t) {
    t.after(() => Promise.all([...this.nodes.values()].map((raft) => raft.destroy())));
  }

  async add(id) {
    const raft = new Raftq({
      ...this.times,
      persistAgent: {
        persist: async (node, data) => void this.disk.set(node.id, JSON.stringify(data)),
        restore: async (node) => this.disk.has(node.id) && JSON.parse(this.disk.get(node.id)),
      },
    });
    for (const [told, received] of Object.entries(WAYS)) {
      raft.subscribe(told, (message) => {
        const there = this.isLost(message) ? null : this.nodes.get(message.destination.id);
        return there?.dispatch(received, JSON.parse(JSON.stringify(message)));
      });
    }
    const node = { id, time: Date.now() };
    for (const [other, there] of this.nodes) {
      await there.dispatch('ackNode', node);
      await raft.dispatch('ackNode', { id: other, time: Date.now() });
    }
    this.nodes.set(id, raft);
    await raft.dispatch('serviceStarted', { node });
    return raft;
  }

  async remove(id) {
    const raft = this.nodes.get(id);
    this.nodes.delete(id);
    await raft.destroy();
    for (const there of this.nodes.values()) await there.dispatch('ackNode', { id, time: 0 });
    return raft;
  }

  leaders() {
    return [...this.nodes.values()].filter((raft) => raft.getRole() === RaftRole.LEADER);
  }

  leader() {
    return until(() => {
      const leaders = this.leaders();
      assert.ok(leaders.length < 2, 'two lead');
      const [leader] = leaders;
      const all = [...this.nodes.values()];
      return leader && all.every((raft) => raft.getLeader() === leader.getNode().id) && leader;
    }, 'all know one leader');
  }
}

it('nodes come and go, and there is one leader', async (t) => {
  const cluster = new Cluster(t);
  const first = await cluster.add('one/ü');
  assert.equal(await cluster.leader(), first);
  for (const id of ['two', 'three', 'four']) {
    await cluster.add(id);
    assert.equal(await cluster.leader(), first, 'a newcomer costs nobody a leadership');
  }
  assert.deepEqual(
    first.getFollowers().map(({ id }) => id),
    ['two', 'three', 'four'],
  );
  await first.dispatch('replicateData', { shared: true });
  await until(
    () => [...cluster.nodes.values()].every((raft) => raft.getData()?.shared),
    'all have the data',
  );
  await cluster.remove('one/ü');
  const second = await cluster.leader();
  assert.deepEqual(second.getData(), { shared: true });
  assert.equal(first.getRole(), RaftRole.FOLLOWER, 'who was destroyed leads no more');
  await cluster.remove('two');
  await cluster.remove('three');
  assert.equal((await cluster.leader()).getNode().id, 'four');
});

it('the newest data survives the end of all', async (t) => {
  const cluster = new Cluster(t);
  for (const id of ['a', 'b', 'c']) await cluster.add(id);
  const leader = await cluster.leader();
  await leader.dispatch('replicateData', 'old');
  await until(() => cluster.disk.size === 3, 'all have persisted it');
  const old = cluster.disk.get('a');
  await leader.dispatch('replicateData', 'new');
  await until(() => [...cluster.disk.values()].every((text) => text.includes('new')), 'and again');
  await Promise.all(['a', 'b', 'c'].map((id) => cluster.remove(id)));
  cluster.disk.set('a', old);
  cluster.disk.delete('b');
  for (const id of ['a', 'b', 'c']) await cluster.add(id);
  await until(
    () => [...cluster.nodes.values()].every((raft) => raft.getData() === 'new'),
    'all have the newest',
  );
});

it('data whose first packets are lost still reaches all', async (t) => {
  const cluster = new Cluster(t);
  cluster.times = { heartbeat: 100, minimumElectionTime: 2000, maximumElectionTime: 3000 };
  for (const id of ['a', 'b']) await cluster.add(id);
  const leader = await cluster.leader();
  const data = 'x'.repeat(20_000);
  let losses = 0;
  cluster.isLost = (message) => JSON.stringify(message).length > data.length && losses++ === 0;
  await leader.dispatch('replicateData', data);
  assert.ok(losses > 1);
  await until(
    () => [...cluster.nodes.values()].every((raft) => raft.getData() === data),
    'all have it',
  );
});

it('mistakes are told', async () => {
  const agent = { persist() {}, restore() {} };
  const refused = (options, message) =>
    assert.throws(() => new Raftq(options), { code: 'CONFIG', message });
  refused({}, /heartbeat/);
  refused({ ...TIMES, maximumElectionTime: 50, persistAgent: agent }, /maximumElectionTime/);
  refused(TIMES, /persistAgent/);
  const raft = new Raftq({ ...TIMES, persistAgent: agent });
  assert.throws(() => raft.subscribe('votes', () => {}), { code: 'CONFIG' });
  await assert.rejects(raft.dispatch('votes', {}), { code: 'CONFIG' });
  const logged = new Promise((resolve) => raft.subscribe('log', resolve));
  await raft.dispatch('dataReceived', { term: 0, data: {} });
  assert.match((await logged).message, /raftq/);
  for (const end of [() => {}, () => raft.destroy()]) {
    const lines = [];
    raft.subscribe('log', ({ message }) => void lines.push(message));
    await end();
    await raft.dispatch('replicateData', 1);
    await until(() => lines.some((line) => /the data was not replicated/.test(line)), 'a line');
  }
  assert.equal(raft.getLeader(), null);
});

it('four processes over HTTP: the leader is killed, and followed', async (t) => {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'raftq-'));
  const ports = (await Promise.all(Array.from({ length: 4 }, freePort))).map(String);
  const server = path.join(__dirname, '../support/raftq-server.js');
  const children = ports.map(() =>
    spawn(process.execPath, [server, directory, ...ports], { stdio: 'inherit' }),
  );
  t.after(() => {
    for (const child of children) child.kill('SIGKILL');
    fs.rmSync(directory, { recursive: true });
  });
  const ask = async (port) => {
    try {
      return await (await fetch(`http://127.0.0.1:${port}/`)).json();
    } catch {
      return null; // not yet, or no more
    }
  };
  // However long it takes: on a busy machine they are late for one another.
  const leaderOf = async (count, before) => {
    for (;;) {
      await sleep(100); // each question is work for them
      const told = (await Promise.all(ports.map(ask))).filter(Boolean);
      const [{ leader } = {}] = told;
      const agreed = told.length === count && told.every((one) => one.leader === leader);
      if (agreed && leader && leader !== before) return leader;
    }
  };
  const first = await leaderOf(4);
  await fetch(`http://127.0.0.1:${first}/data`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: '{"shared":1}',
  });
  process.kill((await ask(first)).pid, 'SIGKILL');
  const second = await leaderOf(3, first);
  assert.deepEqual((await ask(second)).data, { shared: 1 });
});

it('stands by while a leader of the old package is heard, but not for its candidates', async (t) => {
  const cluster = new Cluster(t);
  const raft = await cluster.add('new');
  const leads = () => raft.getRole() === RaftRole.LEADER;
  const oldNodeSends = (type) => {
    const message = { node: { id: 'old', time: 1 }, term: 1 };
    const timer = setInterval(() => raft.dispatch(type, message), TIMES.heartbeat);
    t.after(() => clearInterval(timer));
    return timer;
  };
  oldNodeSends('voteRequestReceived');
  await until(leads, 'it leads beside an old candidate');
  const oldLeader = oldNodeSends('dataReceived');
  await until(() => !leads(), 'it steps down');
  for (const end = Date.now() + 4000; Date.now() < end; await sleep(10)) assert.ok(!leads());
  clearInterval(oldLeader);
  await until(leads, 'it leads once the old leader has gone');
});
