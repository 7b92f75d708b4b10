'use strict';
// A view counts what became of its jobs, and names them when an add fails.

const assert = require('node:assert/strict');
const { after, before, describe, it } = require('node:test');
const { Registry } = require('prom-client');
const { prometheus } = require('interrex/metrics');
const { Redis, createClient, load } = require('../queues/libraries.js');
const { SHARE, countOf, leadAgain } = require('../queues/members.js');
const { freshName, leading } = require('../support/elections.js');
const { startPostgres } = require('../support/postgres.js');
const { startRedis } = require('../support/redis.js');

const { FlowProducer, Queue, createPostgresBackend } = load('bullmq-6').library;

let redis, postgres;
before(async () => {
  [redis, postgres] = await Promise.all([
    startRedis(),
    startPostgres({ fsync: false, stock: true, forQueues: true }),
  ]);
});
after(() => Promise.all([redis.stop(), postgres.stop()]));

const onRedis = () => ({ host: '127.0.0.1', port: redis.port });
const onPostgres = () => ({ connection: { connectionString: postgres.url, migrate: true } });
const STORES = {
  ...Object.fromEntries(SHARE.map((copy) => [copy, (name) => load(copy).open(name, onRedis())])),
  postgres: (name) => new Queue(name, onPostgres(), createPostgresBackend),
  async 'node-redis'(name, t) {
    const connection = await createClient({ url: redis.url }).connect();
    t.after(() => connection.destroy());
    return new Queue(name, { connection });
  },
};

async function viewOf(t, open, name = freshName('queue')) {
  const leader = await leading(t, { name: freshName(), url: 'memory:' });
  const queue = await open(name, t);
  t.after(() => queue.close());
  return { leader, queue, name, view: leader.fence(queue) };
}

/** The counts that are not zero, by outcome. */
async function outcomes(queue) {
  const registry = new Registry();
  prometheus(registry);
  const { values } = await registry.getSingleMetric('interrex_queue_adds_total').get();
  const counts = values.filter(({ labels, value }) => labels.queue === queue && value > 0);
  return Object.fromEntries(counts.map(({ labels, value }) => [labels.outcome, value]));
}

const jobsOf = (ids) => ids.map((jobId) => ({ name: 'job', data: {}, opts: { jobId } }));

for (const [store, open] of Object.entries(STORES))
  describe(store, () => {
    it('tells a job that was stored from one that was dropped for its id', async (t) => {
      const { queue, name, view } = await viewOf(t, open);
      for (const opts of [{}, { delay: 60_000 }, { priority: 3 }]) {
        const jobId = `id-${Object.keys(opts)}`;
        for (const n of [1, 2])
          assert.equal((await view.add('job', { n }, { ...opts, jobId })).id, jobId);
        assert.deepEqual((await queue.getJob(jobId)).data, { n: 1 });
      }
      await view.add('job', {});
      assert.deepEqual(await outcomes(name), { added: 4, duplicate: 3 });
    });

    it('counts each job of a bulk and of a burst', async (t) => {
      const { queue, name, view } = await viewOf(t, open);
      const bulk = ['a', 'b', 'a', 'c'];
      assert.deepEqual(
        (await view.addBulk(jobsOf(bulk))).map(({ id }) => id),
        bulk,
      );
      assert.deepEqual(await outcomes(name), { added: 3, duplicate: 1 });

      const burst = ['c', 'd', 'e', 'a', 'f', 'b'];
      const jobs = await Promise.all(burst.map((jobId) => view.add('job', {}, { jobId })));
      assert.deepEqual(
        jobs.map(({ id }) => id),
        burst,
      );
      assert.deepEqual(await outcomes(name), { added: 6, duplicate: 4 });

      const large = Array.from({ length: 1500 }, (_, n) => `large-${n % 1200}`.padEnd(60, 'x'));
      assert.deepEqual(
        (await view.addBulk(jobsOf(large))).map(({ id }) => id),
        large,
      );
      assert.deepEqual(await outcomes(name), { added: 1206, duplicate: 304 });
      assert.equal(await countOf(queue), 1206);
    });

    it('counts the jobs of a standby and of a former leader as fenced', async (t) => {
      const { leader, queue, name, view } = await viewOf(t, open);
      const old = leader.token;
      await leadAgain(leader);
      await view.add('job', {});
      Object.defineProperty(leader, 'token', { value: old, configurable: true });
      await assert.rejects(view.addBulk(jobsOf(['a', 'b'])), { code: 'FENCED' });
      delete leader.token;
      await leader.setEligible(false);
      await assert.rejects(view.add('job', {}), { code: 'NOT_LEADER' });
      assert.deepEqual(await outcomes(name), { added: 1, fenced: 3 });
      assert.equal(await countOf(queue), 1);
    });

    it('names the queue and the id of a job that is refused', async (t) => {
      const { name, view } = await viewOf(t, open);
      const data = {};
      data.itself = data;
      const error = await view.add('job', data, { jobId: 'row-7' }).catch((it) => it);
      assert.equal(error.name, 'TypeError');
      assert.match(error.message, /circular/);
      assert.ok(error.message.endsWith(`(queue "${name}", job id "row-7")`), error.message);
      assert.ok(error.stack.includes(error.message), error.stack);
      assert.deepEqual(await outcomes(name), { failed: 1 });
    });
  });

for (const [store, open] of Object.entries({
  redis: () => new FlowProducer({ connection: onRedis() }),
  postgres: () => new FlowProducer(onPostgres(), createPostgresBackend),
}))
  it(`counts the jobs of a flow for the queue of its root, on ${store}`, async (t) => {
    const { name, view } = await viewOf(t, open);
    const job = (queueName, jobId, children) => ({
      name: 'job',
      queueName,
      opts: { jobId },
      children,
    });
    const flow = (root) =>
      job(name, root, [job(`${name}-parts`, `${root}-part`), job(`${name}-other`, root)]);
    await view.add(flow('first'));
    assert.deepEqual(await outcomes(name), { added: 3 });
    await view.addBulk([flow('first'), flow('second')]);
    assert.deepEqual(await outcomes(name), { added: 6, duplicate: 3 });
  });

it("counts a job that BullMQ's deduplication drops, and no unchanged schedule", async (t) => {
  const { name, view } = await viewOf(t, STORES['bullmq-6']);
  for (const n of [1, 2]) await view.add('job', { n }, { deduplication: { id: 'one' } });
  for (const _ of [1, 2]) await view.upsertJobScheduler('report', { every: 3_600_000 });
  assert.deepEqual(await outcomes(name), { added: 2, duplicate: 1 });
});

it("gives each add its own error when the server refuses them, and keeps the client's class", async (t) => {
  const { name, view } = await viewOf(t, STORES['bullmq-6']);
  const client = new Redis(onRedis());
  t.after(() => client.disconnect());
  await client.set(`bull:${name}:wait`, 'not a list');
  const adds = [view.add('job', {}, { jobId: 'a' }), view.addBulk(jobsOf([...'bcdef']))];
  const [one, bulk] = (await Promise.allSettled(adds)).map(({ reason }) => reason);
  assert.equal(one.name, 'ReplyError');
  assert.match(one.message, /WRONGTYPE.* \(queue "[^"]+", job id "a"\)$/);
  assert.match(bulk.message, /WRONGTYPE.* \(queue "[^"]+", job ids "b", "c", "d" and 2 more\)$/);
  assert.deepEqual(await outcomes(name), { failed: 6 });
});

it('counts the queues after the first thousand together', async (t) => {
  const { leader, view } = await viewOf(t, () => new FlowProducer({ connection: onRedis() }));
  await leader.setEligible(false);
  for (let n = 0; n < 1005; n++)
    await assert.rejects(view.add({ name: 'job', queueName: `tenant-${n}` }), {
      code: 'NOT_LEADER',
    });
  assert.deepEqual(await outcomes('tenant-999'), { fenced: 1 });
  assert.deepEqual(await outcomes('(other)'), { fenced: 5 });
});
