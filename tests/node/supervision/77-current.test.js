'use strict';
// current() gives the running work at any call depth, and nothing outside it.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { current } = require('interrex');
const { TestPartitions } = require('interrex/testing');
const { copy } = require('../support/copies.js');
const { freshName, leading } = require('../support/elections.js');

const deep = () => sleep(1).then(() => current());
const leader = (t) => leading(t, { name: freshName(), url: 'memory:' });

it('lead() and tryLead() give their leadership, and their caller nothing', async (t) => {
  const election = await leader(t);
  const leadership = await election.whenLeader();
  const running = election.tryLead(deep);
  assert.equal(current(), undefined);
  for (const work of [(await running).value, await election.lead(deep, { keep: true })]) {
    assert.deepEqual(Object.keys(work), ['leadership', 'signal']);
    assert.equal(work.leadership, leadership);
    assert.equal(work.signal, leadership.signal);
  }
  assert.equal(current(), undefined);
});

it('concurrent jobs each get the argument of their function, also in leader work that they call', async (t) => {
  const election = await leader(t);
  const work = async (run) => {
    assert.equal(await deep(), run);
    assert.equal((await election.tryLead(deep)).value, run);
    return [run.tick, run.attempt];
  };
  const results = await Promise.all([
    election.runOnce('a', 1, work),
    election.runOnce('b', 2, work),
  ]);
  assert.deepEqual(results, [{ value: [1, 1] }, { value: [2, 1] }]);
});

it('a lock inside a job gives the lock, until it is released', async (t) => {
  const election = await leader(t);
  const work = async (run) => {
    const inner = async (lock) => [(await deep()).leadership === lock, current().key];
    return [...(await election.withLock('key', inner)).value, current() === run];
  };
  assert.deepEqual(await election.runOnce('job', 1, work), { value: [true, 'key', true] });
});

it("a partition's handler gets its partition", async (t) => {
  const group = new TestPartitions({ partitions: ['eu', 'us'] });
  t.after(() => group.stop());
  const leadership = await group.assign('us');
  const work = await new Promise((resolve) => group.run(() => deep().then(resolve)));
  assert.equal(work.partition, 'us');
  assert.equal(work.leadership, leadership);
});

it('another copy of the package sees the same work', async (t) => {
  const election = await leader(t);
  const other = copy().current;
  assert.deepEqual(await election.runOnce('job', 7, () => other().tick), { value: 7 });
});

it('work that the NestJS module starts goes on in leader work that it calls, until it ends', async (t) => {
  const election = await leader(t);
  const leadership = await election.whenLeader();
  const { enter } = require('../../../bindings/node/supervision/current.js');
  const tick = async () => (await election.tryLead(deep)).value.tick;
  let later;
  const running = enter({ leadership, signal: leadership.signal, tick: 7 }, async () => {
    await sleep(1);
    later = running.then(tick);
    return tick();
  });
  assert.deepEqual([await running, await later], [7, undefined]);
});
