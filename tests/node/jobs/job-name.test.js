'use strict';
// A run and current() name their job, however it was started.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { current } = require('interrex');
const { TestElection, TestPartitions } = require('interrex/testing');
const { freshName, leading } = require('../support/elections.js');

const leader = (t) => leading(t, { name: freshName(), url: 'memory:' });
const name = () => current().job;
const names = (run) => [run.job, name()];

it('every() and runNow() name the job', async (t) => {
  const election = await leader(t);
  const first = (job, period) =>
    new Promise((resolve) =>
      election.every(job, period, (run) => resolve(names(run)), { retry: false }),
    );
  assert.deepEqual(await first('often', 50), ['often', 'often']);
  const manual = first('rare', 86_400_000);
  await election.runNow('rare');
  assert.deepEqual(await manual, ['rare', 'rare']);
});

it('runOnce() names it in a test election and in a partition', async (t) => {
  const [election, group] = [new TestElection(), new TestPartitions({ partitions: 1 })];
  t.after(() => Promise.all([election.stop(), group.stop()]));
  await election.elect();
  await group.assign(0);
  for (const owner of [election, group.election(0)])
    assert.deepEqual(await owner.runOnce('report', 1, names), { value: ['report', 'report'] });
});

it('locks and leader-only calls keep the name, and an inner job has its own', async (t) => {
  const [election, other] = [await leader(t), await leader(t)];
  const { value } = await election.runOnce('report', 1, async () => [
    (await election.withLock('key', name)).value,
    (await election.withLock('key', () => election.tryLead(name))).value.value,
    (await other.tryLead(name)).value,
    (await election.runOnce('inner', 1, name, { overlap: 'skip' })).value,
    name(),
  ]);
  assert.deepEqual(value, ['report', 'report', 'report', 'inner', 'report']);
});

it('other work has no job', async (t) => {
  const election = await leader(t);
  const hasJob = () => 'job' in current();
  await election.runOnce('report', 1, name);
  assert.deepEqual(await election.tryLead(hasJob), { value: false });
  assert.deepEqual(await election.withLock('key', hasJob), { value: false });
});
