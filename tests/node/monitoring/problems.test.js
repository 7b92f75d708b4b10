'use strict';
// problems() and its metric. tests/runtime/test_problem_rules.c has the rules.

const assert = require('node:assert/strict');
const { once } = require('node:events');
const { it } = require('node:test');
const { prometheus } = require('interrex/metrics');
const { Registry } = require('prom-client');
const { freshName, leading, started, until } = require('../support/elections.js');

const place = () => ({ name: freshName(), url: 'memory:', heartbeat: 100, timeout: 30_000 });

it('a failed job is a problem and a series until a run is done', async (t) => {
  const options = place();
  const leader = await leading(t, options);
  const registry = new Registry();
  prometheus(registry);
  const series = async () => (await registry.getSingleMetric('interrex_problem').get()).values;
  assert.deepEqual(await leader.problems(), []);
  await assert.rejects(leader.runOnce('export', 1, () => Promise.reject(new Error('no disk'))));
  const problem = await until(async () => (await leader.problems())[0], 'the problem');
  assert.deepEqual(Object.keys(problem), ['kind', 'name', 'since', 'message', 'remedy']);
  assert.match(problem.message, /no disk/);
  const labels = { name: options.name, kind: 'job-failed', work: 'export' };
  assert.deepEqual(await series(), [{ value: 1, labels }]);
  await leader.runOnce('export', 2, () => {});
  await until(async () => (await series()).length === 0, 'the recovery');
});

it("a standby reports the leader's work that keeps stalling", async (t) => {
  const options = place();
  const leader = await leading(t, options);
  leader.on('warning', () => {});
  leader.lead(({ draining }) => once(draining, 'abort'), { progressTimeout: 20 }).catch(() => {});
  const problem = await until(async () => (await leader.problems())[0], 'the problem');
  assert.equal(problem.kind, 'work-failing');
  const standby = await started(t, { ...options, timeout: 1500, candidate: false });
  assert.deepEqual(await until(async () => (await standby.problems())[0], 'its row'), problem);
});
