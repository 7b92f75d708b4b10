'use strict';
// feeds.js URL ours|theirs: a feed or bare BullMQ, as a contender of bench/harness/feeds.py.

const { EventEmitter, on } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');
const { Queue } = require('bullmq');
const { Redis } = require('ioredis');
const { takeTurns } = require('./turns.js');

/** @typedef {{ catchUp(total: number): Promise<void>, follow(): unknown }} Producer */

const [url, side] = process.argv.slice(2);
const queue = new Queue('events', { connection: { url, db: 1 } });
const redis = new Redis(url, { db: 1 });
const events = new EventEmitter();
const BULK = 1000;
let feeds = 0;
let emitted = 0;

/** @param {number} n */
const jobOf = (n) => ({ name: 'order', data: { n, customer: `customer-${n}`, total: n / 100 } });

/** @returns {Promise<Producer>} */
async function ours() {
  const { Election } = require('interrex');
  const { feedQueue } = require('interrex/bullmq');
  const election = new Election({ name: 'bench', url, links: 'off', profile: 'steady' });
  await election.start();
  return {
    async catchUp(total) {
      // After a flush, a feed without a position would first wait for other instances.
      const name = `${feeds++}`;
      const observer = feedQueue(queue, election, { name, candidate: false }, () => []);
      await observer.seek(0);
      await observer.stop();
      const options = { name, maxWaiting: total }; // no worker makes room
      const feed = feedQueue(queue, election, options, async function* ({ after = 0 }) {
        for (let n = Number(after) + 1; n <= total; n++) yield { position: n, jobs: [jobOf(n)] };
      });
      while (feed.status().position !== total) await sleep(5);
      await feed.stop();
    },
    follow: () =>
      feedQueue(
        queue,
        election,
        { name: 'live', maxWaiting: 10_000 },
        async function* ({ signal }) {
          for await (const [n] of on(events, 'order', { signal }))
            yield { position: n, jobs: [jobOf(n)] };
        },
      ),
  };
}

/** @type {Producer} */
const theirs = {
  async catchUp(total) {
    for (let n = 0; n < total; n += BULK)
      await queue.addBulk(Array.from({ length: BULK }, (_, at) => jobOf(n + at)));
  },
  async follow() {
    for await (const [n] of on(events, 'order')) await queue.add('order', jobOf(n).data);
  },
};

/** Returns events per second. @param {Producer} producer @param {number} total */
async function backlog(producer, total) {
  await redis.flushdb();
  const begun = performance.now();
  await producer.catchUp(total);
  const rate = (1000 * total) / (performance.now() - begun);
  if ((await queue.count()) !== total) throw new Error(`${side} added another number of jobs`);
  return rate;
}

/** Returns the milliseconds from each event until a blocked reader has its job. @param {Producer} producer @param {number} samples */
async function live(producer, samples) {
  if (emitted === 0) producer.follow();
  while (events.listenerCount('order') === 0) await sleep(5);
  const ms = [];
  while (ms.length < samples) {
    const queued = redis.brpop(queue.toKey('wait'), 0);
    await sleep(2);
    const begun = performance.now();
    events.emit('order', ++emitted);
    await queued;
    ms.push(performance.now() - begun);
  }
  return ms;
}

async function main() {
  const producer = side === 'ours' ? await ours() : theirs;
  await takeTurns({
    backlog: async (total) => [await backlog(producer, total)],
    live: (samples) => live(producer, samples),
    peakMb: () => process.resourceUsage().maxRSS / 1024,
  });
}

void main();
