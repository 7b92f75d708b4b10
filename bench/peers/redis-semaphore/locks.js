'use strict';
// withLock beside redis-semaphore's mutex, in one process and in turns. Prints one line of JSON.
//
//     node locks.js cost URL SAMPLES      milliseconds to take and release a free lock
//     node locks.js refusal URL SAMPLES   milliseconds to be refused a lock that another member holds
//     node locks.js rate URL COUNT N      distinct free keys per second, with N callers
//     node locks.js keys URL COUNT        resident bytes before and after that many distinct keys
//     node locks.js hold URL KEY          takes the lock, prints the monotonic time, and keeps it

const assert = require('node:assert/strict');
const { once } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');
const { Election } = require('interrex');

// The type checker cannot resolve these: they are installed only when the benchmark runs.
const load = require('node:module').createRequire(__filename);
const [mode, url = '', argument = '', callers = '16'] = process.argv.slice(2);
const election = new Election({ name: 'bench', url, candidate: false });

/** @param {string} key */
async function ours(key) {
  if ((await election.withLock(key, async () => {})) === null) throw new Error(`${key} is taken`);
}

function connectPeer() {
  const redis = new (load('ioredis'))(url);
  const { Mutex } = load('redis-semaphore');
  // It sleeps even after its only attempt: for 10 ms by default, and here for one tick of the timers.
  const options = {
    lockTimeout: 15_000,
    refreshInterval: 300,
    acquireAttemptsLimit: 1,
    retryInterval: 0,
  };
  /** @param {string} key */
  const mutexOf = (key) => new Mutex(redis, key, options);
  /** @param {string} key */
  async function theirs(key) {
    const mutex = mutexOf(key);
    await mutex.acquire();
    await mutex.release();
  }
  return { redis, mutexOf, theirs };
}

/** @param {number} samples @param {Record<string, (key: string) => Promise<void>>} calls */
async function timeInTurns(samples, calls) {
  /** @type {Record<string, number[]>} */
  const ms = {};
  for (let sample = -samples / 10; sample < samples; sample++) {
    for (const [name, lock] of Object.entries(calls)) {
      await sleep(4); // so that neither is timed while the other cleans up
      const begun = performance.now();
      await lock(`key-${sample % 10}`);
      if (sample >= 0) (ms[name] ??= []).push(performance.now() - begun);
    }
  }
  return ms;
}

/** @param {number} samples */
function cost(samples) {
  const { redis, theirs } = connectPeer();
  return timeInTurns(samples, { ours, theirs }).finally(() => redis.disconnect());
}

/** @param {number} samples */
async function refusal(samples) {
  const { redis, mutexOf } = connectPeer();
  const holder = new Election({ name: 'bench', url, candidate: false });
  const mutex = mutexOf('taken');
  await Promise.all([holder.start(), mutex.acquire()]);
  const result = await holder.withLock('taken', () =>
    timeInTurns(samples, {
      ours: async () => assert.equal(await election.withLock('taken', () => {}), null),
      theirs: async () => assert.equal(await mutexOf('taken').tryAcquire(), false),
    }),
  );
  await Promise.all([holder.stop(), mutex.release()]);
  redis.disconnect();
  return result?.value;
}

/** @param {number} count */
async function rate(count) {
  const { redis, theirs } = connectPeer();
  /** @type {Record<string, number[]>} */
  const perSecond = {};
  for (let round = -1; round < 5; round++) {
    for (const [name, lock] of Object.entries({ ours, theirs })) {
      let next = 0;
      const caller = async () => {
        while (next < count) await lock(`key-${round}-${next++}`);
      };
      const begun = performance.now();
      await Promise.all(Array.from({ length: Number(callers) }, caller));
      if (round >= 0) (perSecond[name] ??= []).push((1000 * count) / (performance.now() - begun));
    }
  }
  redis.disconnect();
  return perSecond;
}

/** @param {number} count */
async function keys(count) {
  let next = 0;
  /** @param {number} until */
  async function residentAfter(until) {
    const caller = async () => {
      while (next < until) await ours(`key-${next++}`);
    };
    await Promise.all(Array.from({ length: 16 }, caller));
    await sleep(1000);
    globalThis.gc?.();
    return process.memoryUsage.rss();
  }
  // The first fifth grows the heaps to their working size.
  return { before: await residentAfter(count / 5), after: await residentAfter(count / 5 + count) };
}

/** @param {string} key */
function hold(key) {
  console.log('waiting');
  const keep = () => {
    console.log(String(process.hrtime.bigint()));
    return once(process.stdin.resume(), 'end');
  };
  return election.withLock(key, keep, { wait: 60_000 });
}

async function main() {
  await election.start();
  if (mode === 'hold') await hold(argument);
  else
    console.log(
      JSON.stringify(
        await Reflect.get({ cost, refusal, rate, keys }, String(mode))(Number(argument)),
      ),
    );
  await election.stop();
}

void main();
