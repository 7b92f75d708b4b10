'use strict';
// A service with a producer, jobs, a feed and a lock: shop.js CHECKOUT LABEL ELECTION_URL REDIS_URL.
// No work is safe to repeat, so the lists and queues in Redis show whatever a deploy loses or doubles.
const assert = require('node:assert/strict');
const { realpathSync } = require('node:fs');
const { createRequire } = require('node:module');
const { setTimeout: sleep } = require('node:timers/promises');

const tree = realpathSync(process.argv[2]);
const [label, url, redisUrl] = process.argv.slice(3);
const load = createRequire(`${tree}/`);
assert.ok(load.resolve('interrex').startsWith(`${tree}/bindings/`), 'another checkout was loaded');
const { Queue } = load('bullmq');
const { Election } = load('interrex');
const { feedQueue } = load('interrex/bullmq');
const { redisStream } = load('interrex/sources');
const { Redis } = load('ioredis');

const PERIOD = 500;
const JOBS = { repeated: { retry: true }, unrepeated: { retry: false } };
// Each release's default profile, with a lease that a busy machine can keep.
const election = new Election({ name: 'shop', url, label, links: 'off', timeout: 10_000 });
const redis = new Redis(redisUrl);
const queueOf = (name) => new Queue(name, { connection: { url: redisUrl } });
const record = (list, n) => redis.rpush(list, JSON.stringify({ n, by: label }));
let isStopping = false;

async function produce(queue, { draining }) {
  while (!draining.aborted) {
    for (const row of await redis.zrange('due', 0, 9)) {
      await queue.add('row', { n: Number(row), by: label });
      await sleep(5);
      await redis.zrem('due', row);
    }
    await sleep(20);
  }
}

async function report(job, { tick }) {
  await record(`${job} begun`, tick / PERIOD);
  await sleep(PERIOD / 2);
  await record(job, tick / PERIOD);
}

async function count() {
  const n = await redis.llen('counts');
  await sleep(20);
  await record('counts', n);
}

async function countUntilStopped() {
  while (!isStopping) {
    await election.withLock('counter', count, { wait: 60_000 });
    await sleep(20);
  }
}

async function main() {
  const rows = election.fence(queueOf('rows'));
  const toJobs = ({ fields }) => [{ name: 'event', data: { n: Number(fields.n), by: label } }];
  const events = redisStream(redis, { key: 'events' }, toJobs);
  feedQueue(queueOf('events'), election, { name: 'events' }, events);
  for (const [job, options] of Object.entries(JOBS))
    election.every(job, PERIOD, (run) => report(job, run), options);
  election.on('elected', () => election.tryLead((leadership) => produce(rows, leadership)));
  await election.start();
  const counting = countUntilStopped();
  process.once('SIGTERM', async () => {
    isStopping = true;
    await counting;
    await election.stop();
    process.exit();
  });
  console.log('started');
}

void main();
