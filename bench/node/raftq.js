'use strict';
// node raftq.js ROUNDS: four nodes of interrex/compat/raftq, wired in memory. Prints as JSON the milliseconds to a leader,
// from a cold start and from a leader's end.

const { setTimeout: sleep } = require('node:timers/promises');
const { Raftq, RaftRole } = require('interrex/compat/raftq');

const OPTIONS = {
  heartbeat: 10,
  minimumElectionTime: 100,
  maximumElectionTime: 200,
  persistAgent: { persist() {}, restore() {} },
};
const WAYS = {
  voteRequest: 'voteRequestReceived',
  voteResponse: 'voteResponseReceived',
  syncData: 'dataReceived',
  dataResponse: 'dataResponseReceived',
};
const times = {};

async function leaderOf(nodes) {
  for (;;) {
    for (const [id, raft] of nodes) if (raft.getRole() === RaftRole.LEADER) return id;
    await sleep(1);
  }
}

async function measure(what, nodes, act) {
  const began = performance.now();
  await act();
  await leaderOf(nodes);
  (times[what] ??= []).push(performance.now() - began);
}

async function round(what, end) {
  const nodes = new Map(['a', 'b', 'c', 'd'].map((id) => [id, new Raftq(OPTIONS)]));
  const all = [...nodes.values()];
  for (const [id, raft] of nodes) {
    for (const [told, received] of Object.entries(WAYS))
      raft.subscribe(
        told,
        (it) => nodes.has(id) && nodes.get(it.destination.id)?.dispatch(received, it),
      );
    for (const other of nodes.keys()) await raft.dispatch('ackNode', { id: other, time: 1 });
  }
  await measure('cold start', nodes, async () => {
    for (const [id, raft] of nodes)
      await raft.dispatch('serviceStarted', { node: { id, time: 1 } });
  });
  await sleep(100 + 100 * Math.random());
  const leader = await leaderOf(nodes);
  await measure(what, nodes, () => end(nodes, leader));
  await Promise.all(all.map((raft) => raft.destroy()));
}

async function main() {
  for (let i = 0; i < Number(process.argv[2]); i++) {
    await round('leader falls silent', (nodes, id) => nodes.delete(id));
    await round('serviceCrashed', (nodes, id) => nodes.get(id).dispatch('serviceCrashed', {}));
  }
  console.log(JSON.stringify(times));
}

main();
