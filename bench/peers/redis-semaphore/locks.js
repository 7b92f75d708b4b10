'use strict';
// withLock beside redis-semaphore's mutex, in one process and in turns. Prints one line of JSON.
//
//     node locks.js cost URL SAMPLES      milliseconds to take and release a free lock
//     node locks.js keys URL COUNT        resident bytes before and after that many distinct keys
//     node locks.js hold URL KEY          takes the lock, prints the monotonic time, and keeps it

const { once } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');
const { Election } = require('interrex');

// The type checker cannot resolve these: they are installed only when the benchmark runs.
const load = require('node:module').createRequire(__filename);
const [mode, url = '', argument = ''] = process.argv.slice(2);
const election = new Election({ name: 'bench', url, candidate: false });

/** @param {string} key */
async function ours(key) {
  if ((await election.withLock(key, async () => {})) === null) throw new Error(`${key} is taken`);
}

/** @param {number} samples */
async function cost(samples) {
  const redis = new (load('ioredis'))(url);
  const { Mutex } = load('redis-semaphore');
  /** @param {string} key */
  async function theirs(key) {
    const mutex = new Mutex(redis, key, { lockTimeout: 1500, refreshInterval: 300 });
    await mutex.acquire();
    await mutex.release();
  }
  /** @type {Record<string, number[]>} */
  const ms = {};
  for (let sample = -samples / 10; sample < samples; sample++) {
    for (const [name, lock] of Object.entries({ ours, theirs })) {
      await sleep(4); // so that neither is timed while the other cleans up
      const begun = performance.now();
      await lock(`key-${sample % 10}`);
      if (sample >= 0) (ms[name] ??= []).push(performance.now() - begun);
    }
  }
  redis.disconnect();
  return ms;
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
  else console.log(JSON.stringify(await (mode === 'cost' ? cost : keys)(Number(argument))));
  await election.stop();
}

void main();
