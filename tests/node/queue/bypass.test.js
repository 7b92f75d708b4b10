'use strict';
// A release of BullMQ that takes another private way to its server, imitated by a changed method. Nothing may be stored.

const assert = require('node:assert/strict');
const { after, before, it } = require('node:test');
const { feedQueue } = require('interrex/bullmq');
const { freshName, leading, until } = require('../support/elections.js');
const { startPostgres } = require('../support/postgres.js');
const { startRedis } = require('../support/redis.js');
const { load } = require('../queues/libraries.js');
const { countOf } = require('../queues/members.js');

const { Queue, createPostgresBackend } = load('bullmq-6').library;
const REFUSED = { code: 'CONFIG', message: /unsupported way, so none was added/ };
const JOBS = [{ name: 'job', data: {} }];

let redis;
let postgres;
before(async () => {
  [redis, postgres] = await Promise.all([startRedis(), startPostgres({ fsync: false })]);
});
after(() => Promise.all([redis.stop(), postgres.stop()]));

const STORES = {
  Redis: {
    open: () => new Queue(freshName(), { connection: { url: redis.url } }),
    wayOf: ({ connection }) => connection._client,
    store: (backend, client, { job, jobId }) => backend.addJobToTransaction(client, job, jobId),
  },
  PostgreSQL: {
    open: () =>
      new Queue(
        freshName(),
        { connection: { connectionString: postgres.url, migrate: true } },
        createPostgresBackend,
      ),
    wayOf: ({ connection }) => connection.pool,
    async store(backend, pool, { job, jobId }) {
      const list = JSON.stringify([backend.toBatchEntry(backend.queueName, job, jobId, {})]);
      const text = 'SELECT * FROM add_jobs_bulk($1, $2) id';
      return (await pool.query(text, [backend.queueName, list])).rows[0].id;
    },
  },
};

/** Each prepares a backend, and returns how its methods then find the client or the pool. */
const CHANGES = {
  "the connection's own": (_, wayOf) => wayOf,
  'a new member of the backend': (backend, wayOf) => {
    backend.shortcut = wayOf(backend);
    return (it) => it.shortcut;
  },
  'a promise on the connection': (backend, wayOf) => {
    backend.connection.opening = Promise.resolve(wayOf(backend));
    return (it) => it.connection.opening;
  },
};

for (const [name, { open, wayOf, store }] of Object.entries(STORES))
  for (const [what, change] of Object.entries(CHANGES))
    it(`${name}: an add through ${what} is refused by a view and by a feed`, async (t) => {
      const leader = await leading(t, { name: freshName(), url: 'memory:' });
      const queue = open();
      t.after(() => queue.close());
      await queue.waitUntilReady();
      const find = change(queue.backend, wayOf);
      const prototype = Object.getPrototypeOf(queue.backend);
      t.mock.method(prototype, 'addJob', async function (job, jobId) {
        return store(this, await find(this), { job, jobId });
      });
      t.mock.method(prototype, 'addJobs', function (entries) {
        return Promise.all(entries.map(async (it) => store(this, await find(this), it)));
      });

      await assert.rejects(leader.fence(queue).add('job', {}), REFUSED);
      await assert.rejects(leader.fence(queue).addBulk(JOBS), REFUSED);
      const errors = [];
      for (const event of ['error', 'warning']) leader.on(event, (error) => errors.push(error));
      feedQueue(queue, leader, { name: 'orders' }, async function* () {
        yield { position: 1, jobs: JOBS };
      });
      await until(() => errors.some((it) => /unsupported way/.test(it.message)), 'the feed fails');
      await leader.stop();
      assert.equal(await countOf(queue), 0);
      await queue.addBulk(JOBS);
      assert.equal(await countOf(queue), 1, 'the imitation does add');
    });

for (const [name, { open }] of Object.entries(STORES))
  it(`${name}: a subclass may wait for the connection and read before it adds`, async (t) => {
    const leader = await leading(t, { name: freshName(), url: 'memory:' });
    const queue = open();
    t.after(() => queue.close());
    class Counted extends Queue {
      async add(name) {
        await this.waitUntilReady();
        return super.add(name, { before: await this.getWaitingCount() });
      }
    }
    const view = leader.fence(Object.setPrototypeOf(queue, Counted.prototype));
    await view.add('job');
    assert.deepEqual((await view.add('job')).data, { before: 1 });
  });
