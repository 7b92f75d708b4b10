'use strict';
// A job's lock is renewed without an election, until somebody waits for it.

const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const path = require('node:path');
const { it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { promisify } = require('node:util');
const { LIMIT_MS, freshName, leading, started, until } = require('../support/elections.js');
const { onMedia } = require('../support/media.js');
const { startProxy } = require('../support/proxy.js');
const { startRedis } = require('../support/redis.js');
const { IN_FULL } = require('../support/share.js');

const COMMAND = path.join(__dirname, '../../../build/interrex');
const PACE = { profile: 'steady', heartbeat: 200, timeout: 3000 };

/** Resolves once that many runs hold their locks. */
async function runningOn(url, t, count, pace = PACE) {
  const options = { ...pace, name: freshName(), url };
  const leader = await leading(t, options);
  const { promise: finished, resolve: finish } = Promise.withResolvers();
  const signals = [];
  const work = ({ signal }) => (signals.push(signal), finished);
  const runs = Array.from({ length: count }, (_, n) =>
    leader.runOnce(`job${n}`, 1, work, { overlap: 'wait' }),
  );
  await until(() => signals.length === count, 'all run');
  const other = await started(t, { ...options, candidate: false });
  const end = () => (finish(), Promise.all(runs));
  return { name: options.name, leader, other: other.on('warning', () => {}), signals, end };
}

const rowsOn = async (url, t, name) =>
  (await started(t, { ...PACE, name, url, hidden: true })).members();

it('a crowd of locks outlasts a reset and a restart of Redis, without rows', async (t) => {
  const server = await startRedis({ persists: 'always' });
  t.after(() => server.stop());
  const proxy = await startProxy(t, server.port);
  const pace = { ...PACE, links: 'off', ...(IN_FULL && { heartbeat: 1000, timeout: 15_000 }) };
  const url = `redis://127.0.0.1:${proxy.port}`;
  const { name, leader, other, signals, end } = await runningOn(url, t, IN_FULL ? 1e4 : 150, pace);
  for (const member of [leader, other]) member.on('error', () => {});
  proxy.restore();
  await sleep(2 * pace.heartbeat);
  await server.kill();
  await server.run();
  await sleep(pace.timeout + 500);
  assert.ok(signals.every(({ aborted }) => !aborted));
  assert.deepEqual(await rowsOn(server.url, t, `${name}.lock.job149`), []);
  assert.equal(await other.lock('job149'), null);
  await end();
});

onMedia(['redis', 'postgres'], (place) => {
  const running = (t, count) => runningOn(place.url, t, count);
  const rowsOf = (t, name) => rowsOn(place.url, t, name);

  it('a lock outlasts a reset of its connection, without a row', async (t) => {
    const url = new URL(place.url);
    const proxy = await startProxy(t, Number(url.port));
    url.port = proxy.port;
    const { name, leader, other, signals, end } = await runningOn(url.href, t, 1);
    for (const member of [leader, other]) member.on('error', () => {});
    proxy.restore();
    await sleep(PACE.timeout + 500);
    assert.deepEqual([signals[0].aborted, await rowsOf(t, `${name}.lock.job0`)], [false, []]);
    await end();
  });

  it('more locks than one request carries outlast their lease, without rows', async (t) => {
    const began = Date.now();
    const { name, other, signals, end } = await running(t, 150);
    await sleep(PACE.timeout + 500);
    assert.deepEqual(await rowsOf(t, `${name}.lock.job149`), []);
    const { since } = await other.lockHolder('job149');
    assert.ok(since >= began - 1000 && since <= Date.now() - PACE.timeout);
    assert.equal(await other.lock('job149'), null);
    assert.ok(signals.every(({ aborted }) => !aborted));
    await end();
  });

  it('a waiter gets the lock after the run, and no sooner', async (t) => {
    const { other, signals, end } = await running(t, 1);
    await sleep(3 * PACE.heartbeat);
    const waiting = other.lock('job0', { wait: LIMIT_MS });
    assert.equal(await Promise.race([waiting, sleep(PACE.timeout + 500, 'waits')]), 'waits');
    assert.equal(signals[0].aborted, false);
    await end();
    await (await waiting).release();
  });

  it('the command says how to end the run of a job', async (t) => {
    const { name, end } = await running(t, 1);
    const words = ['locks', '--url', place.url, '--name', name, '--release', 'job0'];
    await assert.rejects(promisify(execFile)(COMMAND, words), /jobs .*--abort job0/);
    await end();
  });
});
