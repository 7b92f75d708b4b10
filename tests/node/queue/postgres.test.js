'use strict';
// Fenced queues on BullMQ's PostgreSQL backend: the database refuses a former leader, in the statement that adds.

const assert = require('node:assert/strict');
const { after, before, it } = require('node:test');
const { Election } = require('interrex');
const { claim, origin, resourceOf } = require('interrex/bullmq');
const { print, sql } = require('interrex/fence');
const { Client } = require('pg');
const { freshName, leading, namesOf, until } = require('../support/elections.js');
const { startPostgres } = require('../support/postgres.js');
const { startProxy } = require('../support/proxy.js');
const { load } = require('../queues/libraries.js');
const { countOf, frozenAt, leadAgain, overtake } = require('../queues/members.js');

const { FlowProducer, Queue, Worker, createPostgresBackend } = load('bullmq-6').library;
const NOT_LEADER = { code: 'NOT_LEADER' };
const FENCED = { code: 'FENCED', name: 'FencedError', message: /term \d+ may write no more$/ };
const refused = (message) => ({ code: 'CONFIG', message });
const YEARLY = { pattern: '0 0 1 1 *' };

let server;
let admin;
async function connect(url) {
  const client = new Client(url);
  await client.connect();
  return client;
}
before(async () => {
  server = await startPostgres({ fsync: false });
  admin = await connect(server.url);
  await admin.query(`SET search_path = public; ${sql.postgres}`);
});
after(async () => {
  await admin.end();
  await server.stop();
});

const optionsOf = (url = server.url) => ({ connection: { connectionString: url, migrate: true } });
const closed = (t, queue) => (t.after(() => queue.close()), queue.on('error', () => {}));
const queueOf = (t, url) =>
  closed(t, new Queue(freshName('queue'), optionsOf(url), createPostgresBackend));
const leaderOf = (t) => leading(t, { name: freshName(), url: 'memory:' });
const standbyOf = (leader) => new Election({ name: leader.toJSON().name, url: 'memory:' });

const flowIn = ({ name: queueName }) => ({
  name: 'parent',
  queueName,
  children: [{ name: 'child', queueName }],
});
const WAYS = {
  add: (queue) => queue.add('job', { text: "'; $1 {token} $&" }),
  delayed: (queue) => queue.add('job', {}, { delay: 60_000, priority: 3 }),
  bulk: (queue) => queue.addBulk([1, 2].map((data) => ({ name: 'job', data }))),
  'deduplicated bulk': (queue) =>
    queue.addBulk([{ name: 'job', opts: { deduplication: { id: freshName() } } }]),
  scheduler: (queue) => queue.upsertJobScheduler(freshName(), YEARLY),
  flow: (flows, queue) => flows.add(flowIn(queue)),
  'flows in bulk': (flows, queue) => flows.addBulk([flowIn(queue), flowIn(queue)]),
};

for (const [way, add] of Object.entries(WAYS))
  it(`${way}: the view is fenced, and the queue is not`, async (t) => {
    const [leader, queue] = [await leaderOf(t), queueOf(t)];
    const producer = way.startsWith('flow')
      ? closed(t, new FlowProducer(optionsOf(), createPostgresBackend))
      : queue;
    const former = frozenAt(leader).fence(producer);
    assert.ok(await add(former, queue));
    await leadAgain(leader);
    const [added] = [await add(leader.fence(producer), queue)].flat();
    const stored = await queue.getJob((added.job ?? added).id);
    assert.deepEqual(origin(stored), { election: leader.toJSON().name, ...leader.token });
    const count = await countOf(queue);
    await assert.rejects(add(former, queue), FENCED);
    await assert.rejects(add(standbyOf(leader).fence(producer), queue), NOT_LEADER);
    assert.equal(await countOf(queue), count);
    await leader.stop();
    await add(producer, queue);
    assert.ok((await countOf(queue)) > count);
  });

it('a worker gets the jobs in order, once for each slot', async (t) => {
  const [leader, queue] = [await leaderOf(t), queueOf(t)];
  const view = leader.fence(queue, { slot: (_, { n }) => n, chunk: 2 });
  const jobs = [1, 2, 3].map((n) => ({ name: 'job', data: { n } }));
  const name = leader.toJSON().name;
  assert.deepEqual(
    (await view.addBulk(jobs)).map(({ id }) => id),
    [1, 2, 3].map((n) => `${name}-${n}`),
  );
  await view.add('job', { n: 1 });
  assert.equal(await countOf(queue), 3);
  const seen = [];
  closed(
    t,
    new Worker(
      queue.name,
      async ({ data }) => void seen.push(data.n),
      optionsOf(),
      createPostgresBackend,
    ),
  );
  await until(() => seen.length === 3, 'all have run');
  assert.deepEqual(seen, [1, 2, 3]);
});

it('a view has the register that resourceOf names', async (t) => {
  const leader = await leaderOf(t);
  const queue = frozenAt(leader).fence(queueOf(t));
  await claim(queue);
  await leadAgain(leader);
  assert.equal(resourceOf(queue), `bullmq:${leader.toJSON().name}@memory`);
  await admin.query('SELECT interrex_fence($1, $2)', [resourceOf(queue), print(leader.token)]);
  await assert.rejects(queue.add('job', {}), FENCED);
  await assert.rejects(claim(queue), FENCED);
  await assert.rejects(queue.Job.create(queue, 'job', {}), FENCED);
  assert.equal(await countOf(queue), 0);
});

it('an add that meets a claim in progress waits for it before it takes an id', async (t) => {
  const [leader, queue] = [await leaderOf(t), queueOf(t)];
  const former = frozenAt(leader).fence(queue);
  const first = await former.add('job', {});
  await leadAgain(leader);
  const successor = await connect(server.url);
  t.after(() => successor.end());
  await successor.query('BEGIN');
  await successor.query('SELECT interrex_fence($1, $2)', [resourceOf(former), print(leader.token)]);
  const late = assert.rejects(former.add('job', {}), FENCED);
  await until(
    async () => (await admin.query('SELECT FROM pg_locks WHERE NOT granted')).rowCount > 0,
    'it waits',
  );
  await successor.query('COMMIT');
  await late;
  assert.equal(Number((await queue.add('job', {})).id), Number(first.id) + 1);
});

it('a former leader is refused without waiting for a lock, so its adds cannot deadlock', async (t) => {
  const [leader, queue] = [await leaderOf(t), queueOf(t)];
  const former = frozenAt(leader).fence(queue);
  const fence = ['SELECT interrex_fence($1, $2)', [resourceOf(former), print(leader.token)]];
  await leadAgain(leader);
  await leader.fence(queue).add('job', {});
  const [other, late] = [await connect(server.url), await connect(server.url)];
  t.after(() => Promise.all([other.end(), late.end()]));
  // An add that has waited for the successor's claim keeps this lock, although it will be refused.
  await other.query('BEGIN; SELECT FROM interrex_fences FOR SHARE');
  await late.query('SET lock_timeout = 1');
  await assert.rejects(late.query(...fence), { code: 'IRX01' });
});

it('an add is one statement, so a leader that freezes leaves no transaction open', async (t) => {
  const [leader, queue] = [await leaderOf(t), queueOf(t)];
  const view = leader.fence(queue);
  await view.add('job', {});
  await view.getVersion(); // the queue has written its metadata
  const query = t.mock.method(Client.prototype, 'query');
  await view.add('job', {});
  assert.equal(query.mock.callCount(), 1);
});

it('a leader that freezes before it reads the ids of a large bulk does not block its successor', async (t) => {
  const [leader, queue, frozen] = [await leaderOf(t), queueOf(t), queueOf(t)];
  const former = frozenAt(leader).fence(frozen);
  await former.add('job', {});
  await frozen.getVersion();
  await leadAgain(leader);
  // Together they exceed what the sockets buffer on loopback.
  const ids = Array.from({ length: 6000 }, (_, n) => `${n}`.padStart(2000, 'x'));
  const sockets = [];
  frozen.backend.connection.pool.once('acquire', ({ connection }) =>
    sockets.push(connection.stream.pause()),
  );
  const adding = former.addBulk(ids.map((jobId) => ({ name: 'job', opts: { jobId } })));
  try {
    await until(async () => (await countOf(frozen)) > ids.length, 'the bulk is committed');
    await leader.fence(queue).add('job', {});
  } finally {
    for (const socket of sockets) socket.resume();
  }
  assert.deepEqual(
    (await adding).map(({ id }) => id),
    ids,
  );
  const large = [{ name: 'job', data: 'x'.repeat(100_000) }];
  await assert.rejects(former.addBulk(large), FENCED);
  for (const _ of [1, 2]) assert.equal((await leader.fence(frozen).addBulk(large)).length, 1);
  assert.equal(await countOf(frozen), ids.length + 3);
});

it('an unchanged schedule keeps its due job, and a changed one is written', async (t) => {
  const [leader, queue] = [await leaderOf(t), queueOf(t)];
  const view = leader.fence(queue);
  const template = {
    name: 'report',
    data: { pages: [] },
    opts: { attempts: 2, removeOnComplete: true },
  };
  for (const repeat of [{ ...YEARLY, immediately: true }, { every: 3_600_000 }]) {
    const id = freshName();
    const first = await view.upsertJobScheduler(id, repeat, template);
    const written = origin(await queue.getJob(first.id));
    await leadAgain(leader);
    assert.equal((await view.upsertJobScheduler(id, repeat, template)).id, first.id);
    assert.deepEqual(origin(await queue.getJob(first.id)), written);
    const changed = await view.upsertJobScheduler(id, repeat, {
      ...template,
      data: { pages: [1] },
    });
    assert.deepEqual((await queue.getJob(changed.id)).data, { pages: [1] });
  }
});

it("BullMQ's own errors and other commands are as on the queue", async (t) => {
  const [leader, queue] = [await leaderOf(t), queueOf(t)];
  const view = leader.fence(queue);
  const orphan = ['job', {}, { parent: { id: 'gone', queue: queue.qualifiedName } }];
  const { message } = await queue.add(...orphan).catch((error) => error);
  await assert.rejects(view.add(...orphan), { message: `${message} (queue "${queue.name}")` });
  const job = await view.add('job', {});
  await leader.stop();
  await job.log('a log is no job');
  await job.remove();
  assert.equal(await countOf(view), 0);
});

it('a large bulk causes no warning about Redis', async (t) => {
  const leader = await leaderOf(t);
  await leader.fence(queueOf(t)).addBulk(Array.from({ length: 5001 }, () => ({ name: 'job' })));
  assert.deepEqual(namesOf(leader, 'warning'), []);
});

it('a way of adding that is unknown is refused before it is sent', async (t) => {
  const leader = await leaderOf(t);
  for (const addJob of [
    (backend) => backend.run('add_job_v2', []),
    (backend) => backend.run('insert_job', []),
    (backend) => backend.query('SELECT add_job()'),
  ]) {
    const queue = queueOf(t);
    queue.backend.addJob = function () {
      return addJob(this);
    };
    await assert.rejects(
      leader.fence(queue).add('job', {}),
      refused(/unsupported way, so none was added/),
    );
  }
});

it('it goes on after its connections were reset, and so does the refusal', async (t) => {
  const [leader, queue] = [await leaderOf(t), queueOf(t)];
  const [view, former] = [leader.fence(queue), frozenAt(leader).fence(queue)];
  await leadAgain(leader);
  await view.add('job', {});
  await admin.query(
    'SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND datname = current_database()',
  );
  await until(() => queue.backend.connection.pool.totalCount === 0, 'the pool has noticed');
  await view.add('job', {});
  await assert.rejects(former.add('job', {}), FENCED);
});

it('an add whose reply is lost rejects, and is not sent again', async (t) => {
  const proxy = await startProxy(t, server.port);
  const [leader, near] = [await leaderOf(t), queueOf(t)];
  const url = Object.assign(new URL(server.url), { port: proxy.port }).href;
  const far = closed(t, new Queue(near.name, optionsOf(url), createPostgresBackend));
  await leader.fence(far).add('first', {});
  proxy.dropRepliesFrom('marked');
  const adding = leader.fence(far).add('marked', {});
  await until(async () => (await countOf(near)) === 2, 'the database has run the add');
  proxy.restore();
  await assert.rejects(adding, /Connection terminated|ECONNRESET/);
  await leader.fence(far).add('last', {});
  assert.equal(await countOf(near), 3);
});

it('an add is prepared, and is stored once if the connection has lost that statement', async (t) => {
  const [leader, queue] = [await leaderOf(t), queueOf(t)];
  const { pool } = queue.backend.connection;
  const prepared = async () => (await pool.query('SELECT FROM pg_prepared_statements')).rowCount;
  await leader.fence(queue).add('job', {});
  assert.equal(await prepared(), 1);
  await pool.query('DEALLOCATE ALL'); // as a pooler's next server has
  for (const _ of [1, 2]) await leader.fence(queue).add('job', {});
  assert.deepEqual([await countOf(queue), await prepared()], [3, 0]);
});

it('with the database 50 ms away, no add in flight follows a job of the successor', async (t) => {
  const url = new URL(server.url);
  url.port = (await startProxy(t, Number(url.port), 25)).port;
  const [leader, near] = [await leaderOf(t), queueOf(t)];
  await near.getVersion();
  const far = closed(t, new Queue(near.name, optionsOf(url.href), createPostgresBackend));
  await overtake(leader, far, near);
  await far.close();
});
