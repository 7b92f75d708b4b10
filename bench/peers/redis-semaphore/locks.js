'use strict';
// locks.js URL ours|theirs: withLock or redis-semaphore's mutex, as a contender of bench/harness/locks.py.
// locks.js URL hold: waits for one lock, prints the monotonic time when it has it, and keeps it.

const assert = require('node:assert/strict');
const { randomUUID } = require('node:crypto');
const { once } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');
const { takeTurns } = require('../../node/turns.js');

/** @typedef {Record<'use' | 'keep' | 'beRefused', (key: string) => Promise<unknown>>} Locks */

// The type checker cannot resolve the rival: it is installed only when the benchmark runs.
const load = require('node:module').createRequire(__filename);
const [url, side] = process.argv.slice(2);
let keysUsed = 0;

/** @param {'host' | 'off'} links */
async function join(links) {
  const { Election } = require('interrex');
  const election = new Election({ name: 'bench', url, profile: 'steady', links, candidate: false });
  await election.start();
  return election;
}

/** @returns {Promise<Locks>} */
async function ours() {
  const election = await join('off');
  return {
    use: async (key) => assert.ok(await election.withLock(key, async () => {})),
    keep: async (key) => assert.ok(await election.lock(key)),
    beRefused: async (key) => assert.equal(await election.withLock(key, () => {}), null),
  };
}

/** @returns {Locks} */
function theirs() {
  const redis = new (load('ioredis'))(url);
  const { Mutex } = load('redis-semaphore');
  return {
    async use(key) {
      const mutex = new Mutex(redis, key);
      await mutex.acquire();
      await mutex.release();
    },
    keep: (key) => new Mutex(redis, key).acquire(),
    // The request of tryAcquire(), which itself sleeps even after its only attempt.
    beRefused: async (key) =>
      assert.equal(await redis.set(`mutex:${key}`, randomUUID(), 'PX', 10_000, 'NX'), null),
  };
}

/** Returns the milliseconds of each call. @param {number} samples @param {(sample: number) => Promise<unknown>} call */
async function time(samples, call) {
  const ms = [];
  for (let sample = 0; sample < samples; sample++) {
    await sleep(4); // so that no call is timed while the previous one is cleaned up
    const begun = performance.now();
    await call(sample);
    ms.push(performance.now() - begun);
  }
  return ms;
}

/** Returns distinct free keys per second. @param {Locks} locks @param {number} count @param {number} callers */
async function rate(locks, count, callers) {
  const until = keysUsed + count;
  const caller = async () => {
    while (keysUsed < until) await locks.use(`key-${keysUsed++}`);
  };
  const begun = performance.now();
  await Promise.all(Array.from({ length: callers }, caller));
  return (1000 * count) / (performance.now() - begun);
}

async function hold() {
  const election = await join('host');
  console.log('waiting');
  const keep = () => {
    console.log(String(process.hrtime.bigint()));
    return once(process.stdin.resume(), 'end');
  };
  await election.withLock('contended', keep, { wait: 60_000 });
  await election.stop();
}

async function contend() {
  const locks = side === 'ours' ? await ours() : theirs();
  await takeTurns({
    cost: (samples) => time(samples, (sample) => locks.use(`key-${sample % 10}`)),
    keep: () => locks.keep('taken'),
    refusal: (samples) => time(samples, () => locks.beRefused('taken')),
    rate: async (count, callers) => [await rate(locks, count, callers)],
    async residentAfter(count) {
      await rate(locks, count, 16);
      await sleep(1000);
      globalThis.gc?.();
      return process.memoryUsage.rss();
    },
  });
}

void (side === 'hold' ? hold() : contend());
