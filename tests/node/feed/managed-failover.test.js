'use strict';
// Feeds of both languages through failovers of a managed Redis, with their clients' default settings.

const assert = require('node:assert/strict');
const { spawn } = require('node:child_process');
const { once } = require('node:events');
const { after, before, describe, it } = require('node:test');
const { redisStream } = require('interrex/sources');
const { COPIES, Redis, createClient, load } = require('../queues/libraries.js');
const { freshName, started, until } = require('../support/elections.js');
const { drive, upTo } = require('../support/feeds.js');
const { startManagedRedis } = require('../support/managed.js');
const { startNode, startRedis } = require('../support/redis.js');
const { IN_FULL } = require('../support/share.js');

const PYTHON = `
import asyncio, logging, sys
from bullmq import Queue
from interrex.aio import Election
from interrex.bullmq import feed_queue
from interrex.sources import redis_stream
from redis.asyncio import Redis

async def main(name, store, url):
    election = Election(name, url=store, links="off", profile="steady")
    to_jobs = lambda entry: [{"name": "invoice", "data": entry.fields}]
    source = redis_stream(Redis.from_url(url), to_jobs, key="orders")
    feed_queue(Queue("invoices", {"connection": url}), election, source, name="orders")
    async with election:
        await asyncio.to_thread(sys.stdin.read)

logging.basicConfig()
asyncio.run(main(*sys.argv[1:]))`;
const toJobs = ({ fields }) => [{ name: 'invoice', data: fields }];

let store;
before(async () => (store = await startRedis()));
after(() => store.stop());

/** Each starts a feed, and returns a function that stops it. */
const FEEDS = {
  async Python(t, { url }, warnings) {
    const child = spawn('python', ['-c', PYTHON, freshName(), store.url, url]);
    const closed = once(child, 'close');
    child.stderr.on('data', (text) => warnings.push(`${text}`));
    return () => (child.kill('SIGKILL'), closed);
  },
  async 'node-redis'(t, place, warnings) {
    const client = await createClient({ url: place.url })
      .on('error', () => {})
      .connect();
    const stop = await startFeed(t, 'bullmq-6', client, place, warnings);
    return () => stop().then(() => client.destroy());
  },
};
for (const copy of IN_FULL ? COPIES.filter((it) => !it.endsWith('first')) : ['bullmq-6'])
  FEEDS[copy] = (t, place, warnings) =>
    startFeed(t, copy, { host: '127.0.0.1', port: place.port }, place, warnings);

async function startFeed(t, copy, connection, { url, proxy }, warnings) {
  const { open, subpath } = load(copy);
  const options = { name: freshName(), url: store.url, links: 'off', profile: 'steady' };
  const election = await started(t, options);
  election.on('warning', ({ message }) => warnings.push(message));
  const queue = open('invoices', connection).on('error', () => {});
  const source = redisStream(new Redis(url, { lazyConnect: true }), { key: 'orders' }, toJobs);
  require(subpath).feedQueue(queue, election, { name: 'orders' }, source);
  return async () => {
    await election.stop();
    proxy?.restore();
    await queue.close();
  };
}

describe('a feed on a managed Redis', { concurrency: true }, () => {
  for (const [name, start] of Object.entries(FEEDS))
    for (const kind of ['readonly', 'detached', 'silent'])
      it(`of ${name} continues through two failovers that leave its connections ${kind}`, async (t) => {
        const redis = await startManagedRedis(t, kind === 'readonly' ? 25 : 0);
        const warnings = [];
        const stop = await start(t, redis, warnings);
        t.after(() => stop().then(redis.stop));
        let orders = 0;
        const order = () => redis.primary().xadd('orders', '*', 'n', ++orders);
        const jobs = async () => Number(await redis.primary().get('bull:invoices:id'));
        for (let failovers = 0; ; failovers++) {
          await order();
          const what = () => `order ${orders} has a job: ${warnings}`;
          await until(async () => (await jobs()) >= orders, what);
          if (failovers === 2) break;
          await order();
          await redis.failOver(kind);
        }
        const dataOf = (id) => redis.primary().hget(`bull:invoices:${id}`, 'data');
        const queued = await Promise.all(upTo(await jobs()).map(dataOf));
        assert.deepEqual(
          queued.map((it) => Number(JSON.parse(it).n)),
          upTo(orders),
        );
        assert.doesNotMatch(warnings.join('\n'), /went back|has lost|is stopped/);
      });

  it("reads no old position from a former primary, and leaves the queue's client alone", async (t) => {
    const redis = await startManagedRedis(t);
    const client = new Redis(redis.url);
    t.after(() => (client.disconnect(), redis.stop()));
    const election = await started(t, { name: freshName(), url: store.url, candidate: false });
    const { open, subpath } = load('bullmq-6');
    const queue = open('invoices', client);
    const feed = require(subpath).feedQueue(queue, election, { name: 'orders' }, function* () {});
    await feed.seek(1);
    const id = await client.client('ID');
    await redis.failOver('detached');
    await redis.primary().hset('bull:invoices:interrex:feed:orders:position', 'position', '2');
    assert.equal(await feed.position(), 2);
    assert.deepEqual([await client.client('ID'), (await client.role())[0]], [id, 'slave']);
  });

  it('leaves a former primary to which its source has connected too early, and refuses its old data', async (t) => {
    const redis = await startManagedRedis(t);
    t.after(redis.stop);
    const former = redis.primary();
    await redis.primary().xadd('orders', '*', 'n', 1);
    await redis.failOver('readonly');
    redis.proxy.redirect(former.options.port);
    await until(async () => (await former.role())[3] === 'connected', 'it follows');
    const client = new Redis(redis.url, { lazyConnect: true });
    const run = drive(t, redisStream(client, { key: 'orders' }, toJobs));
    await run.read(1);
    await former.replicaof('127.0.0.1', 1);
    const late = drive(t, redisStream(client, { key: 'orders' }, toJobs), '$');
    await assert.rejects(late.read(), /a replica without a primary/);
    redis.proxy.redirect(redis.primary().options.port);
    await redis.primary().xadd('orders', '*', 'n', 2);
    assert.deepEqual((await run.read(1))[0].jobs[0].data, { n: '2' });
    await run.end();
  });

  for (const [name, start] of Object.entries(FEEDS))
    it(`of ${name} names the missing hash tag in cluster mode`, async (t) => {
      const [node, warnings] = [await startNode(), []];
      const stop = await start(t, node, warnings);
      t.after(() => stop().then(() => node.stop()));
      const what = () => `it is named: ${warnings}`;
      await until(() => /hash tag.*own connection/.test(warnings.join()), what);
    });

  it('so does a fenced queue, also through a cluster client', async (t) => {
    const node = await startNode();
    await node.command('CONFIG', 'SET', 'cluster-announce-ip', '127.0.0.1');
    const clients = [new Redis(node.url), new Redis.Cluster([node.url])];
    t.after(() => (clients.forEach((it) => it.disconnect()), node.stop()));
    const election = await started(t, { name: freshName(), url: store.url });
    await election.whenLeader();
    for (const client of clients) {
      const view = election.fence(
        load('bullmq-6')
          .open('invoices', client)
          .on('error', () => {}),
      );
      await assert.rejects(view.add('invoice', {}), /hash tag/);
      await assert.rejects(view.addBulk([{ name: 'invoice', data: {} }]), /hash tag/);
    }
  });
});
