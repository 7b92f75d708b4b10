'use strict';
// Feeds a queue from the stream `events`: stream.js CHECKOUT URL. It answers each line with the feed's
// state, and stops at the end of its input.
const assert = require('node:assert/strict');
const { realpathSync } = require('node:fs');
const { createRequire } = require('node:module');
const { createInterface } = require('node:readline');

const [tree, url] = [realpathSync(process.argv[2]), process.argv[3]];
const load = createRequire(`${tree}/`);
assert.ok(load.resolve('interrex').startsWith(`${tree}/bindings/`), 'another checkout was loaded');

async function main() {
  const election = new (load('interrex').Election)({ name: 'shop', url, links: 'off' });
  const redis = new (load('ioredis').Redis)(url);
  const queue = new (load('bullmq').Queue)('mail', { connection: redis });
  const toJobs = ({ fields }) => [{ name: fields.name, data: {} }];
  const source = load('interrex/sources').redisStream(redis, { key: 'events' }, toJobs);
  const feed = load('interrex/bullmq').feedQueue(
    queue,
    election,
    { name: 'stream', requirePosition: false },
    source,
  );
  election.on('warning', () => {});
  await election.start();
  const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
  while (!(await lines.next()).done) {
    const { isStopped, lastError } = feed.status();
    const position = await feed.position();
    console.log(JSON.stringify({ isStopped, position, error: lastError?.message }));
  }
  await election.stop();
  await queue.close();
  await redis.quit();
}

void main();
