'use strict';
// postgres_feed.js URL ours|theirs: a feed or bare BullMQ, as a contender of bench/harness/postgres_feeds.py.

const { EventEmitter, on, once } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');
const { Queue, createPostgresBackend } = require('bullmq');
// @ts-expect-error: pg ships no type declarations
const { Client } = require('pg');
const { takeTurns } = require('./turns.js');

const [url, side] = process.argv.slice(2);
/** @type {any} */
const queue = new Queue(
  side,
  { connection: { connectionString: url, migrate: true } },
  createPostgresBackend,
);
const listener = new Client(url);
const events = new EventEmitter();
let [feeds, emitted] = [0, 0];

/** @param {number} n @param {string} [text] */
const jobOf = (n, text) => ({ name: 'order', data: { n, customer: `customer-${n}`, text } });

async function opener() {
  if (side === 'theirs') return null;
  const election = new (require('interrex').Election)({ name: 'bench', url, links: 'off' });
  await election.start();
  const { feedQueue } = require('interrex/bullmq');
  /** @param {import('interrex/bullmq').FeedSource} source */
  return (source) => feedQueue(queue, election, { name: `${feeds++}` }, source);
}

async function main() {
  await queue.waitUntilReady();
  await listener.connect();
  const open = await opener();

  /** Microseconds for each event. @param {number} total @param {number} size @param {number} bulk */
  async function backlog(total, size, bulk) {
    await listener.query('TRUNCATE bullmq.job, bullmq.event CASCADE');
    const text = 'x'.repeat(size);
    let begun = performance.now();
    const feed = open?.(async function* () {
      begun = performance.now();
      for (let n = 1; n <= total; n++) yield { position: n, jobs: [jobOf(n, text)] };
      await once(events, 'end');
    });
    while (feed && feed.status().position !== total) await sleep(2);
    for (let n = 0; !feed && n < total; n += bulk)
      await queue.addBulk(Array.from({ length: bulk }, (_, at) => jobOf(n + at, text)));
    const each = (1000 * (performance.now() - begun)) / total;
    events.emit('end');
    await feed?.stop();
    if ((await queue.count()) !== total) throw new Error(`${side} added another number of jobs`);
    return [each];
  }

  async function follow() {
    await listener.query('LISTEN bullmq_jobs');
    listener.on(
      'notification',
      (/** @type {{ payload: string }} */ { payload }) => payload === side && events.emit('queued'),
    );
    if (open)
      return open(async function* () {
        for await (const [n] of on(events, 'order')) yield { position: n, jobs: [jobOf(n)] };
      });
    for await (const [n] of on(events, 'order')) await queue.add('order', jobOf(n).data);
  }

  /** Microseconds from each event until its job is announced. @param {number} samples */
  async function live(samples) {
    if (emitted === 0) void follow();
    while (events.listenerCount('order') === 0) await sleep(5);
    const times = [];
    while (times.length < samples) {
      await sleep(5);
      const [begun, queued] = [performance.now(), once(events, 'queued')];
      events.emit('order', ++emitted);
      await queued;
      times.push(1000 * (performance.now() - begun));
    }
    return times;
  }

  await takeTurns({ backlog, live });
}

void main();
