'use strict';
// Twenty runs of each kind meet one fault of their store, while a second client waits for the same work. Prints one line of JSON.
//
//     node maintenance.js STORE FAULT MILLISECONDS

const { setTimeout: sleep } = require('node:timers/promises');
const { Queue, Worker } = require('bullmq');
const { Election, Partitions } = require('interrex');

// The type checker cannot resolve the rivals: they are installed only when the benchmark runs.
const load = require('node:module').createRequire(__filename);
const Redis = load('ioredis');
const { Mutex } = load('redis-semaphore');
const { STORES } = load('../../../tests/node/support/maintenance.js');

const KEYS = Array.from({ length: 20 }, (_, index) => `key-${index}`);
/** Longer than any lease but BullMQ's, so that a lease that was not resumed has run out. */
const AFTER_FAULT_MS = 17_000;
const ignore = () => {};

/** @typedef {(key: string, signal: AbortSignal) => Promise<unknown>} Work */
/** @typedef {(store: { url: string, client: any }, work: Work, index: number) => Promise<unknown>} Client */

/** Different settings give each member its own connections. @param {string} name @param {string} url @param {number} index @param {'steady' | 'fast'} profile */
async function join(name, url, index, profile) {
  const election = new Election({ name, url, profile, maxMembers: 90 + index });
  await election.on('error', ignore).on('warning', ignore).start();
  return election;
}

/** @param {'steady' | 'fast'} profile @returns {Client} */
const jobs =
  (profile) =>
  async ({ url }, work, index) => {
    const election = await join(`jobs-${profile}`, url, index, profile);
    for (const key of KEYS)
      election
        .runOnce(key, 1, ({ signal }) => work(key, signal), { overlap: 'skip', retry: true })
        .catch(ignore);
  };

/** @type {Record<string, Client>} */
const OURS = {
  async locks({ url }, work, index) {
    const election = await join('locks', url, index, 'steady');
    for (const key of KEYS)
      election.withLock(key, ({ signal }) => work(key, signal), { wait: Infinity }).catch(ignore);
  },
  jobs: jobs('steady'),
  async keys({ url }, work, index) {
    const group = new Partitions({
      name: 'keys',
      url,
      partitions: 8,
      profile: 'steady',
      maxMembers: 90 + index,
    });
    await group.on('error', ignore).on('warning', ignore).start();
    void group.runKeys({ keys: () => KEYS }, (key, leadership) => {
      leadership.progress();
      return work(key, leadership.draining);
    });
  },
  fastJobs: jobs('fast'),
};

/** @type {Record<string, Client>} */
const RIVALS = {
  async semaphore({ client }, work) {
    const redis = new Redis(client).on('error', ignore);
    for (const key of KEYS) {
      const lost = new AbortController();
      const mutex = new Mutex(redis, key, {
        acquireTimeout: Infinity,
        retryInterval: 500,
        onLockLost: () => lost.abort(),
      });
      mutex
        .acquire()
        .then(() => work(key, lost.signal))
        .catch(ignore);
    }
  },
  async bullmq({ client: connection }, work, index) {
    const { signal } = new AbortController(); // a lost job shows as a second run
    new Worker('runs', ({ name }) => work(name, signal), {
      connection,
      concurrency: KEYS.length,
    }).on('error', ignore);
    if (index === 0)
      await new Queue('runs', { connection })
        .on('error', ignore)
        .addBulk(KEYS.map((name) => ({ name, data: {} })));
  },
};

/** A run lasts until its signal aborts. */
class Runs {
  /** @type {{ key: string, signal: AbortSignal }[]} */
  all = [];
  overlaps = 0;

  get running() {
    return this.all.filter(({ signal }) => !signal.aborted);
  }

  /** @type {Work} */
  work = (key, signal) => {
    if (this.running.some((run) => run.key === key)) this.overlaps++;
    this.all.push({ key, signal });
    return new Promise((_, reject) =>
      signal.addEventListener('abort', () => reject(signal.reason)),
    );
  };
}

/** @param {any} store @param {() => Promise<void>} fault */
async function measure(store, fault) {
  const kinds = Object.entries({ ...OURS, ...(store.client && RIVALS) }).map(([name, start]) => ({
    name,
    start,
    runs: new Runs(),
  }));
  for (const index of [0, 1])
    await Promise.all(kinds.map(({ start, runs }) => start(store, runs.work, index)));
  await sleep(6000); // for the partitions to settle
  while (kinds.some(({ runs }) => runs.running.length < KEYS.length)) await sleep(100);
  const before = new Set(kinds.flatMap(({ runs }) => runs.running));
  await fault();
  await sleep(AFTER_FAULT_MS);
  return kinds.map(({ name, runs: { running, overlaps } }) => {
    const alone = running.filter((run) => !running.some((it) => it !== run && it.key === run.key));
    return [name, { kept: alone.filter((run) => before.has(run)).length, overlaps }];
  });
}

async function main() {
  const [kind, fault, ms] = process.argv.slice(2);
  const store = await STORES[kind]();
  const counts = await measure(store, () => store[fault](() => sleep(Number(ms)))).finally(
    store.stop,
  );
  console.log(JSON.stringify(Object.fromEntries(counts)));
}

require('node:events').setMaxListeners(0);
process.on('unhandledRejection', ignore); // of a rival's renewal that fails
main()
  .catch((error) => console.error(error))
  .finally(() => process.exit());
