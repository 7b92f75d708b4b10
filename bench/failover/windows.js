'use strict';
// Failover between Nest applications on Linux and under Wine, after SIGKILL: windows.js [ROUNDS]
// It needs what `make test-windows` installs. One process on Linux takes all the times.

const { setTimeout: sleep } = require('node:timers/promises');
const { startRedis } = require('../../tests/node/support/redis.js');
const { startInstance } = require('../../tests/ports/nest/instances.js');

const ROUNDS = Number(process.argv[2] ?? 11);
// Each standby leads in the next step, so one round has all four pairs.
const STANDBYS = /** @type {const} */ (['linux', 'win32', 'win32', 'linux']);
const NAMES = { linux: 'Linux', win32: 'Windows' };

/** @param {number[]} times */
function summary(times) {
  const sorted = times.toSorted((a, b) => a - b);
  return `${sorted[sorted.length >> 1].toFixed(1)} ms | ${sorted[sorted.length - 1].toFixed(1)} ms`;
}

/** @param {string} redisUrl */
async function measure(redisUrl) {
  const place = { redisUrl, name: 'bench' };
  /** @type {Map<string, { elected: number[], added: number[] }>} */
  const pairs = new Map();
  let leader = await startInstance('linux', place);
  let leading = NAMES.linux;
  try {
    await leader.next('added');
    for (let step = 0; step < ROUNDS * STANDBYS.length; step++) {
      const platform = STANDBYS[step % STANDBYS.length];
      const standby = await startInstance(platform, place);
      await standby.next('ready');
      await sleep(1000 + 500 * Math.random()); // so that the kill comes at any phase of a heartbeat
      const killed = performance.now();
      void leader.kill();
      leader = standby;
      const pair = `${leading} | ${NAMES[platform]}`;
      const times = pairs.get(pair) ?? { elected: [], added: [] };
      times.elected.push((await standby.next('elected')).at - killed);
      times.added.push((await standby.next('added')).at - killed);
      pairs.set(pair, times);
      leading = NAMES[platform];
    }
  } finally {
    await leader.kill();
  }
  return pairs;
}

async function main() {
  if (!Number.isInteger(ROUNDS) || ROUNDS < 1) throw new Error('ROUNDS must be a positive integer');
  const redis = await startRedis();
  try {
    const pairs = await measure(redis.url);
    console.log('| Killed | Standby | Elected, median | Slowest | First job, median | Slowest |');
    console.log('| --- | --- | --- | --- | --- | --- |');
    for (const [pair, { elected, added }] of pairs) {
      console.log(`| ${pair} | ${summary(elected)} | ${summary(added)} |`);
    }
  } finally {
    await redis.stop();
  }
}

void main();
