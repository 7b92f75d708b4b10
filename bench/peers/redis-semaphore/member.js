'use strict';
// redis-semaphore's mutex at the timeout and heartbeat of Interrex's fast profile. Waiters retry every 10 ms, which is its default.
// With TIMING=own it has its own default lease of 10 s, refreshed after 8 s. RETRY_MS sets another interval for waiters.
// It reports each acquisition at once, in the lines of bench/harness/member.py, and releases at SIGTERM.
//
//     node member.js URL KEY

// The type checker cannot resolve these: they are installed only when the benchmark runs.
const load = require('node:module').createRequire(__filename);
const Redis = load('ioredis');
const { Mutex } = load('redis-semaphore');

const [url, key] = process.argv.slice(2);
const redis = new Redis(url);
const timing = process.env.TIMING === 'own' ? {} : { lockTimeout: 1500, refreshInterval: 300 };
let release = async () => {};

async function compete() {
  const mutex = new Mutex(redis, key, {
    ...timing,
    retryInterval: Number(process.env.RETRY_MS ?? 10),
    acquireTimeout: Infinity,
    onLockLost() {
      console.log(`@defeated ${process.hrtime.bigint()} 0 lost`);
      compete();
    },
  });
  release = () => mutex.release();
  await mutex.acquire();
  console.log(`@leader ${process.hrtime.bigint()} 0`);
}

process.on('SIGTERM', () => release().then(() => process.exit(0)));
process.stdin.resume();
process.stdin.on('end', () => process.exit(0));
redis.once('ready', () => console.log('@started'));
compete();
