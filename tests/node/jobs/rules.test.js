'use strict';
// The three rules of core/features/jobs/README.md, on a real Redis.

const assert = require('node:assert/strict');
const { after, before, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { run } = require('../support/child.js');
const { freshName, leading, started, until } = require('../support/elections.js');
const { startProxy } = require('../support/proxy.js');
const { startRedis } = require('../support/redis.js');

let server;
before(async () => (server = await startRedis()));
after(() => server.stop());

const optionsOf = (more, { port } = server) => ({
  name: freshName(),
  url: `redis://127.0.0.1:${port}`,
  links: 'off',
  profile: 'steady',
  timeout: 60_000,
  drainLimit: 50,
  ...more,
});
const recorded = (election, outcome) =>
  until(async () => (await election.jobs())[0]?.outcome === outcome, `the run is ${outcome}`);

/** Starts a run that never reads its signal, and resolves with the function that ends it. */
const begin = (election, options) =>
  new Promise((resolve) => {
    election.runOnce('job', 1, () => new Promise(resolve), options).catch(() => {});
  });

it('a run that returns after a shutdown has aborted it is repeated', async (t) => {
  const options = optionsOf();
  const [first, second] = [await leading(t, options), await started(t, options)];
  const finish = await begin(first, { retry: true });
  const repeated = second.runOnce('job', 1, ({ attempt }) => attempt, { retry: true });
  await first.stop();
  finish();
  assert.deepEqual(await repeated, { value: 2 });
});

it('a run that returns after a handover is done, also without a lock', async (t) => {
  const options = optionsOf();
  const [first, second] = [await leading(t, options), await started(t, options)];
  const finish = await begin(first);
  await first.resign();
  await recorded(second, 'interrupted');
  finish();
  await recorded(second, 'done');
});

it('a success is recorded after an outage that outlasts its grace and its leadership', async (t) => {
  const proxy = await startProxy(t, server.port);
  const election = await leading(t, optionsOf({ heartbeat: 200, timeout: 3000 }, proxy));
  const finish = await begin(election, { grace: 2000 });
  proxy.silence();
  finish();
  await until(() => !election.isLeader(), 'the lease ends');
  proxy.restore();
  await recorded(election, 'done');
  await election.stop();
});

it('a leader that is blocked from its election on keeps its jobs', async (t) => {
  const options = optionsOf({ heartbeat: 200, stallLimit: 0 });
  const program = `
    const election = new (require('interrex').Election)(settings);
    election.every('job', 200, () => {}, { overlap: 'wait', retry: false });
    election.on('elected', () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5000));
    election.start();`;
  const observer = await started(t, { ...options, candidate: false });
  run(t, program, options);
  const { term } = await until(() => observer.leader, 'it leads');
  const standby = await started(t, options);
  standby.every('job', 200, () => {}, { overlap: 'wait', retry: false });
  await sleep(5500);
  await recorded(standby, 'done');
  assert.equal(observer.leader.term, term);
  assert.equal((await standby.jobs())[0].misses, 0);
});
