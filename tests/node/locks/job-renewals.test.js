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

const COMMAND = path.join(__dirname, '../../../build/interrex');
const PACE = { profile: 'steady', heartbeat: 200, timeout: 3000 };

onMedia(['redis', 'postgres'], (place) => {
  /** Resolves once that many runs hold their locks. */
  async function running(t, count) {
    const options = { ...PACE, name: freshName(), url: place.url };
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
    return { name: options.name, other: other.on('warning', () => {}), signals, end };
  }

  const rowsOf = async (t, name) =>
    (await started(t, { ...PACE, name, url: place.url, hidden: true })).members();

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

  it('the command knows it for the lock of a job', async (t) => {
    const { name, end } = await running(t, 1);
    const words = ['locks', '--url', place.url, '--name', name, '--release', 'job0'];
    await assert.rejects(promisify(execFile)(COMMAND, words), /jobs .*--abort job0/);
    await end();
  });
});
