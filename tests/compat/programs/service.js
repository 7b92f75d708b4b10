'use strict';
// A service with sources, attempts and short locks: service.js CHECKOUT SETTINGS_AS_JSON.
// It reads [action, argument, ...] as JSON lines, and answers each with one line.
const assert = require('node:assert/strict');
const { appendFileSync, realpathSync, writeSync } = require('node:fs');
const { createRequire } = require('node:module');
const { createInterface } = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');

const tree = realpathSync(process.argv[2]);
const load = createRequire(`${tree}/`);
assert.ok(load.resolve('interrex').startsWith(`${tree}/bindings/`), 'another checkout was loaded');
const { Election } = load('interrex');
const { feedQueue } = load('interrex/bullmq');
const { outboxSchema, postgresOutbox, redisStream } = load('interrex/sources');

const election = new Election({ name: 'shop', links: 'off', ...JSON.parse(process.argv[3]) });
const answer = (value) => writeSync(1, `${JSON.stringify(value ?? null)}\n`);
function crash(value) {
  answer(value);
  process.kill(process.pid, 'SIGKILL');
}

let queue, contending;
const feeds = [];
const periodic = new Map();
const ticks = [];
const actions = {
  schema: () => outboxSchema('outbox'),
  async queue(url) {
    const { Queue, createPostgresBackend } = load('bullmq');
    const onPostgres = { connection: { connectionString: url, migrate: true } };
    queue = url.startsWith('redis:')
      ? new Queue('mail', { connection: { url } })
      : new Queue('mail', onPostgres, createPostgresBackend);
    await queue.waitUntilReady();
  },
  feed(port, connectionString) {
    const pool = new (load('pg').Pool)({ connectionString });
    const redis = new (load('ioredis').Redis)({ host: '127.0.0.1', port });
    const sources = {
      outbox: postgresOutbox(pool, { table: 'outbox', retention: 86_400_000 }),
      stream: redisStream(redis, { key: 'events' }, ({ fields }) => [
        { name: 'stream', data: { n: Number(fields.n) } },
      ]),
    };
    for (const [name, source] of Object.entries(sources))
      feeds.push(feedQueue(queue, election, { name }, source));
  },
  /** Adds a feed whose only event has the time `at`. Without that, it has none. */
  feedOne(name, at) {
    async function* source({ after }) {
      if (at && !after) yield { position: 1, at, jobs: [{ name, data: { n: 0 } }] };
    }
    feeds.push(feedQueue(queue, election, { name }, source));
  },
  feeds: () => feeds.map((feed) => feed.status()),
  queued: async () => (await queue.getWaiting()).map(({ name, data }) => [name, data.n]),
  /** Answers with the attempts that ran here. Each throws, but the process dies in the attempt `fatal`. */
  async attempt(attempts, fatal) {
    const seen = [];
    const failure = new Error('no disk');
    const run = ({ attempt }) => {
      seen.push(attempt);
      if (attempt === fatal) crash(seen);
      throw failure;
    };
    await election
      .runOnce('import', 1, run, { attempts, retryDelay: 10 })
      .catch((error) => assert.equal(error, failure));
    return seen;
  },
  tick: (tick, next) => election.runOnce('export', tick, () => true, { next }),
  fail: (job, tick) => assert.rejects(election.runOnce(job, tick, () => assert.fail('no disk'))),
  add(job, period, options) {
    const run = ({ tick }) => ticks.push(tick);
    periodic.set(job, election.every(job, period, run, { retry: false, ...options }));
  },
  remove: (job) => periodic.get(job).stop(),
  ticks: () => ticks,
  lock: async (key, wait, options) =>
    (await election.withLock(key, ({ term }) => term, { wait, ...options })).value,
  /** The process dies before the lock's first renewal, which would start its election. */
  crashWithLock: (key) => election.withLock(key, ({ term }) => crash(term), { wait: 60_000 }),
  /** Starts to take a lock repeatedly. Each holder writes its term to the file as it enters and as it leaves. */
  contend(key, file, times) {
    const hold = async ({ term }) => {
      appendFileSync(file, `${term}\n`);
      await sleep(5);
      appendFileSync(file, `${term}\n`);
    };
    contending = (async () => {
      for (let n = 0; n < times; n++) await election.withLock(key, hold, { wait: 60_000 });
    })();
  },
  contended: () => contending,
  close: () => election.stop(),
};

async function main() {
  await election.start();
  await election.whenCaughtUp();
  for await (const line of createInterface({ input: process.stdin })) {
    const [action, ...given] = JSON.parse(line);
    answer(await (actions[action] ?? election[action]).apply(election, given));
  }
}

void main();
