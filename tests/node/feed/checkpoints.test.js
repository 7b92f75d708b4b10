'use strict';
// A stream's checkpoints as the queue's Redis stores them: their bound, and what voids them.

const assert = require('node:assert/strict');
const { once } = require('node:events');
const { it } = require('node:test');
const { feedQueue } = require('interrex/bullmq');
const { redisStream } = require('interrex/sources');
const { RedisStore } = require('../../../bindings/node/feed/redis-store.js');
const { Redis, load } = require('../queues/libraries.js');
const { started, until } = require('../support/elections.js');
const { startRedis } = require('../support/redis.js');

const BASE = 1700000000000;
const HASH = 'bull:jobs:interrex:feed:orders:position';
const ADD = `for n = tonumber(ARGV[1]), tonumber(ARGV[2]) do
  redis.call('XADD', 'orders', string.format('%d-0', ${BASE} + n), 'n', n, 'job', ARGV[3])
end`;

async function setUp(t) {
  const server = await startRedis();
  const options = { name: 'shop', url: server.url, links: 'off', profile: 'steady' };
  const election = await started(t, options);
  const queue = load('bullmq-6').open('jobs', { url: server.url });
  const redis = new Redis(server.url);
  t.after(() => Promise.all([queue.close(), redis.quit()]).then(() => server.stop()));
  const toJobs = ({ fields }) => (fields.job ? [{ name: fields.job, data: {} }] : []);
  const source = redisStream(redis, { key: 'orders' }, toJobs);
  const warnings = [];
  election.on('warning', ({ feed, message }) => feed && warnings.push(message));
  return {
    redis,
    warnings,
    add: (first, last, job = '') => redis.eval(ADD, 0, first, last, job),
    jobs: async () => (await queue.getWaiting()).map(({ name }) => name),
    source,
    toJobs,
    start: (from = source) =>
      feedQueue(queue, election, { name: 'orders', requirePosition: false }, from),
    url: server.url,
    reached: (feed, n) =>
      until(() => feed.status().position?.startsWith(`${BASE + n}-0/`), `entry ${n}`),
  };
}

it('a megabyte of checkpoints reaches back 100,000 entries, also for the next owner', async (t) => {
  const { redis, add, jobs, start, reached } = await setUp(t);
  await add(1, 1000);
  await redis.copy('orders', 'too-old');
  await add(1001, 29_999);
  await add(30_000, 30_000, 'common');
  await redis.copy('orders', 'old');
  await add(30_001, 130_000);
  const first = start();
  for (let n = 10_000; n <= 130_000; n += 10_000)
    await until(() => first.status().events >= n, `${n} events`);
  await first.stop();
  const stored = Object.values(await redis.hgetall(HASH)).join('');
  assert.ok(stored.length < 2 ** 20 + 1000, `${stored.length} bytes`);

  await redis.rename('too-old', 'orders');
  const feed = start();
  await until(() => feed.status().isStopped, 'it stops');
  assert.match(feed.status().lastError.message, /does not continue.*even those without a job/);
  await redis.rename('old', 'orders');
  await add(30_001, 30_001, 'new');
  await reached(feed, 30_001);
  assert.deepEqual(await jobs(), ['common', 'new']);
});

it('a stopped feed does not read them again for its retries', async (t) => {
  const { redis, add, source, start, reached } = await setUp(t);
  const reads = t.mock.method(RedisStore.prototype, 'checkpoints').mock;
  const counted = t.mock.fn(source);
  await add(1, 5);
  const feed = start(counted);
  await reached(feed, 5);
  await redis.multi().eval(ADD, 0, 6, 7, '').xtrim('orders', 'MAXLEN', 1).exec();
  const retried = (count) => until(() => counted.mock.callCount() >= count, 'it retries');
  await retried(3);
  const before = reads.callCount();
  await retried(counted.mock.callCount() + 2);
  assert.deepEqual([reads.callCount(), feed.status().isStopped], [before, true]);
});

it('a seek voids them, so that it can repeat jobs and a later failover skips none', async (t) => {
  const { redis, add, jobs, start, reached } = await setUp(t);
  await add(1, 1, 'a');
  await redis.copy('orders', 'old');
  await add(2, 2, 'b');
  const feed = start();
  await reached(feed, 2);
  await feed.seek(`${BASE + 1}-0`);
  await until(async () => (await jobs()).length === 3, 'the job is repeated');
  await redis.rename('old', 'orders');
  await add(2, 2, 'c');
  await until(async () => (await jobs()).length === 4, 'the other entry has its job');
  assert.deepEqual(await jobs(), ['a', 'b', 'b', 'c']);
});

it('so does a position that an earlier version has written', async (t) => {
  const { redis, add, jobs, start, reached } = await setUp(t);
  await add(1, 1, 'a');
  const first = start();
  await reached(first, 1);
  await first.stop();
  await add(2, 3, 'by 0.7');
  await redis.hset(HASH, 'position', JSON.stringify(`${BASE + 3}-0/3`));
  await add(4, 4, 'b');
  await reached(start(), 4);
  assert.deepEqual(await jobs(), ['a', 'b']);
});

it('are kept for a source that wraps the positions and leaves many items out', async (t) => {
  const { redis, add, jobs, source, start } = await setUp(t);
  async function* wrapped(context) {
    for await (const item of source({ ...context, after: context.after?.slice(3) }))
      if (item.jobs.length > 0) yield { ...item, position: `v1:${item.position}` };
  }
  await add(1, 1, 'a');
  await add(2, 11_000);
  await redis.copy('orders', 'old');
  await add(11_001, 12_000);
  await add(12_001, 12_001, 'b');
  const first = start(wrapped);
  await until(() => first.status().events === 2, 'both have their jobs');
  await first.stop();
  await redis.rename('old', 'orders');
  await add(11_001, 11_001, 'c');
  start(wrapped);
  await until(async () => (await jobs()).length === 3, 'the other entry has its job');
  assert.deepEqual(await jobs(), ['a', 'b', 'c']);
});

it('those of two streams in one feed are kept apart', async (t) => {
  const { redis, add, jobs, source, start, toJobs } = await setUp(t);
  const sources = [source, redisStream(redis, { key: 'refunds' }, toJobs)];
  async function* merged(context) {
    const positions = JSON.parse(context.after ?? '[]');
    const streams = sources.map((it, n) => it({ ...context, after: positions[n] ?? undefined }));
    const pull = async (n) => [n, (await streams[n].next()).value];
    const next = [pull(0), pull(1)];
    for (;;) {
      const [n, item] = await Promise.race(next);
      if (!item) return;
      positions[n] = item.position;
      yield { ...item, position: JSON.stringify(positions) };
      next[n] = pull(n);
    }
  }
  const refund = (n, job) => redis.xadd('refunds', `${BASE + n}-0`, 'job', job);
  const have = (count) => until(async () => (await jobs()).length >= count, `${count} jobs`);
  await add(1, 1, 'a');
  const first = start(merged);
  await have(1);
  await redis.copy('orders', 'old');
  await add(2, 2, 'b');
  await have(2);
  await refund(1, 'c');
  await have(3);
  await first.stop();
  await redis.rename('old', 'orders');
  await add(2, 2, 'd');
  start(merged);
  await have(4);
  await refund(2, 'e');
  await have(5);
  assert.deepEqual(await jobs(), ['a', 'b', 'c', 'd', 'e']);
});

it('an entry that was read and not yielded gets its job when a wrapper calls the source again', async (t) => {
  const { redis, add, jobs, start, toJobs, reached, warnings } = await setUp(t);
  let failures = 0;
  const source = redisStream(redis, { key: 'orders' }, (entry) => {
    if (entry.fields.job === 'b' && failures++ === 0) throw new Error('ECONNRESET');
    return toJobs(entry);
  });
  async function* retried(context) {
    let { after } = context;
    try {
      for await (const item of source(context)) {
        yield item;
        after = item.position;
      }
    } catch {
      yield* source({ ...context, after });
    }
  }
  for (const [n, job] of ['a', 'b', 'c'].entries()) await add(n + 1, n + 1, job);
  await reached(start(retried), 3);
  assert.deepEqual([await jobs(), warnings], [['a', 'b', 'c'], []]);
});

for (const [what, db, key] of [
  ['two streams', 0, 'refunds'],
  ['streams of one name in two databases', 1, 'orders'],
])
  it(`${what} with equal positions are merged exactly through restarts`, async (t) => {
    const { redis, jobs, source, start, toJobs, url, warnings } = await setUp(t);
    const other = new Redis(url, { db });
    t.after(() => other.disconnect());
    const sources = [source, redisStream(other, { key }, toJobs)];
    const expected = [];
    for (let n = 1; n <= 4; n++) {
      await redis.xadd('orders', `${BASE + n}-0`, 'job', `a${n}`);
      await other.xadd(key, `${BASE + n}-0`, 'job', `b${n}`);
      expected.push(`a${n}`, `b${n}`);
    }
    // This one is counted, and is not in the first stream.
    await other.xadd(key, `${BASE + 5}-0`, 'job', 'b5');
    // It reads an entry of each stream, and yields only one.
    const merged = (turn) =>
      async function* (context) {
        const positions = JSON.parse(context.after ?? '[]');
        const streams = sources.map((it, n) =>
          it({ ...context, after: positions[n] ?? undefined }),
        );
        const heads = await Promise.all(streams.map((it) => it.next()));
        positions[turn] = heads[turn].value.position;
        yield { ...heads[turn].value, position: JSON.stringify(positions) };
        await once(context.signal, 'abort');
        await Promise.all(streams.map((it) => it.return()));
      };
    for (let count = 1; count < expected.length; count++) {
      const feed = start(merged((count - 1) % 2));
      await until(async () => (await jobs()).length >= count, `${count} jobs`);
      await feed.stop();
    }
    assert.deepEqual([await jobs(), warnings], [expected.slice(0, -1), []]);
  });

it('those of a position without any are stored without an item', async (t) => {
  const { redis, add, jobs, source, start, reached } = await setUp(t);
  async function* audited(context) {
    for await (const item of source(context))
      yield { ...item, jobs: [...item.jobs, { name: 'audit', data: {} }] };
  }
  await add(1, 1, 'a');
  const first = start(audited);
  await reached(first, 1);
  await first.stop();
  await redis.hdel(HASH, 'checkpoints');
  const feed = start(audited);
  await until(() => redis.hexists(HASH, 'checkpoints'), 'they are stored');
  await add(2, 2, 'b');
  await reached(feed, 2);
  assert.deepEqual(await jobs(), ['a', 'audit', 'b', 'audit']);
});
