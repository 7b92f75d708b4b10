'use strict';
// A run that blocks the event loop for longer than stallLimit costs the leadership, but is not repeated once it has finished.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { freshName, leading, until } = require('../support/elections.js');

const STALL_MS = 500;
const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3 * STALL_MS);
const abortOf = (signal) => sleep(20_000, null, { signal }).catch(() => {});

for (const [what, work, attempts] of [
  ['ignores its run is done', () => block(), [1]],
  ['ignores its run and then waits is done', () => (block(), sleep(100)), [1]],
  ['returns before its signal aborts is done', ({ signal }) => (block(), signal.aborted), [1]],
  ['returns when its signal aborts runs again', ({ signal }) => (block(), abortOf(signal)), [1, 2]],
  ['checks its leadership runs again', ({ leadership }) => (block(), leadership.check()), [1, 2]],
]) {
  it(`with retry, a run that blocks beyond stallLimit and ${what}`, async (t) => {
    const election = await leading(t, { name: freshName(), url: 'memory:', stallLimit: STALL_MS });
    const seen = [];
    const job = (run) => seen.push(run.attempt) > 1 || work(run);
    await election.runOnce('export', 1, job, { retry: true });
    assert.deepEqual(seen, attempts);
    await until(() => election.log.some(([, it]) => it?.reason === 'host-stalled'), 'the stall');
    await until(async () => (await election.jobs())[0].outcome === 'done', 'its record');
  });
}
