'use strict';
// A source that never reports progress, and whose client retries for long before it fails. These tests mostly wait.

const assert = require('node:assert/strict');
const { after, before, describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { feedQueue } = require('interrex/bullmq');
const { load } = require('../queues/libraries.js');
const { freshName, open, until } = require('../support/elections.js');
const { eventLog } = require('../support/feeds.js');
const { startRedis } = require('../support/redis.js');

let server;
before(async () => (server = await startRedis()));
after(() => server.stop());

async function instance(t, name, source) {
  const queue = load('bullmq-6').open(name, { host: '127.0.0.1', port: server.port });
  const election = open(t, { name, url: server.url, timeout: 15_000, links: 'off' });
  t.after(() => queue.close());
  election.on('warning', () => {});
  const options = { name: 'orders', resignAfter: 2, resetAfter: 1000, restartDelay: 20 };
  const feed = feedQueue(queue, election, options, source);
  await election.start();
  return feed;
}

/** Its calls fail after these times, and a further one waits. */
function failingAfter(...times) {
  const { promise: hasFailed, resolve } = Promise.withResolvers();
  async function* source({ signal }) {
    await sleep(times.shift() ?? 600_000, null, { signal });
    if (times.length === 0) resolve();
    yield* [];
    throw new Error('too many retries');
  }
  return { source, hasFailed };
}

describe('a feed whose source fails slowly', { concurrency: true }, () => {
  it('moves to an instance on which it works', async (t) => {
    const [name, broken] = [freshName(), failingAfter(31_000, 31_000)];
    const first = await instance(t, name, broken.source);
    await until(() => first.status().isOwner, 'it runs');
    const second = await instance(t, name, eventLog(3).source);
    await broken.hasFailed;
    await until(async () => (await second.position()) === 3, 'the standby feeds the queue');
  });

  it('is still failing after the silence that would otherwise pass for a recovery', async (t) => {
    const broken = failingAfter(22_000, 22_000, 22_000);
    const feed = await instance(t, freshName(), broken.source);
    await broken.hasFailed;
    await sleep(34_000);
    assert.equal(feed.status().isFailing, true);
  });
});
