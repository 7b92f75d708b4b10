'use strict';
// A feed beside bare BullMQ, on one Redis and in turns. Prints one line of JSON.
//
//     node feeds.js backlog URL COUNT     events per second while catching up
//     node feeds.js live URL COUNT        milliseconds from an event until a blocked reader has its job
//     node feeds.js memory URL COUNT      peak resident kilobytes while catching up

const { EventEmitter, on } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');
const { Queue } = require('bullmq');
const { Election } = require('interrex');
const { feedQueue } = require('interrex/bullmq');
const { Redis } = require('ioredis');

const [mode = '', url = '', count = ''] = process.argv.slice(2);
const election = new Election({
  name: `bench-${process.pid}`,
  url,
  links: 'off',
  profile: 'steady',
});
const queue = new Queue('events', { connection: { url, db: 1 } });
const redis = new Redis(url, { db: 1 });
const BULK = 1000;
let feeds = 0;

/** @param {number} n */
const jobOf = (n) => ({ name: 'order', data: { n, customer: `customer-${n}`, total: n / 100 } });

/** @param {number} total */
async function catchUp(total) {
  // After a flush, a feed without a position would first wait for other instances.
  const name = `${feeds++}`;
  const observer = feedQueue(queue, election, { name, candidate: false }, () => []);
  await observer.seek(0);
  await observer.stop();
  const feed = feedQueue(queue, election, { name }, async function* ({ after = 0 }) {
    for (let n = Number(after) + 1; n <= total; n++) yield { position: n, jobs: [jobOf(n)] };
  });
  while (feed.status().position !== total) await sleep(5);
  await feed.stop();
}

/** @param {number} total */
async function addBulks(total) {
  for (let n = 0; n < total; n += BULK)
    await queue.addBulk(Array.from({ length: BULK }, (_, at) => jobOf(n + at)));
}

/** @param {number} total */
async function backlog(total) {
  /** @type {Record<string, number[]>} */
  const rates = {};
  for (let round = -1; round < 5; round++)
    for (const [name, add] of Object.entries({ feed: catchUp, bare: addBulks })) {
      await redis.flushdb();
      const begun = performance.now();
      await add(total);
      if (round >= 0) (rates[name] ??= []).push((1000 * total) / (performance.now() - begun));
      if ((await queue.count()) !== total) throw new Error(`${name} added another number of jobs`);
    }
  return rates;
}

/** @param {number} samples */
async function live(samples) {
  const events = new EventEmitter();
  feedQueue(queue, election, { name: 'live' }, async function* ({ signal }) {
    for await (const [n] of on(events, 'feed', { signal })) yield { position: n, jobs: [jobOf(n)] };
  });
  void (async () => {
    for await (const [n] of on(events, 'bare')) await queue.add('order', jobOf(n).data);
  })();
  while (events.listenerCount('feed') === 0) await sleep(5);
  /** @type {Record<string, number[]>} */
  const ms = {};
  for (let n = -samples / 4; n < samples; n++)
    for (const name of ['feed', 'bare']) {
      const queued = redis.brpop(queue.toKey('wait'), 0);
      await sleep(2);
      const begun = performance.now();
      events.emit(name, n);
      await queued;
      if (n >= 0) (ms[name] ??= []).push(performance.now() - begun);
    }
  return ms;
}

/** @param {number} total */
async function memory(total) {
  await catchUp(total);
  return process.resourceUsage().maxRSS;
}

async function main() {
  await redis.flushdb();
  await election.start();
  console.log(JSON.stringify(await Reflect.get({ backlog, live, memory }, mode)(Number(count))));
  await election.stop();
  await Promise.all([queue.close(), redis.quit()]);
}

void main();
