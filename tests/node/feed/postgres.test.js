'use strict';
// A feed into BullMQ's PostgreSQL backend: its store's rules, and what only that database brings.

const assert = require('node:assert/strict');
const { after, before, it } = require('node:test');
const { feedQueue, origin } = require('interrex/bullmq');
const { sql } = require('interrex/fence');
const { PostgresStore } = require('../../../bindings/node/feed/postgres-store.js');
const { freshName, leading, until } = require('../support/elections.js');
const { startPostgres } = require('../support/postgres.js');
const { load } = require('../queues/libraries.js');

const { Queue, createPostgresBackend } = load('bullmq-6').library;
const tokenOf = (term) => ({ term, incarnation: 'a'.repeat(32) });
const TOKEN = tokenOf(5);

let server;
before(async () => {
  server = await startPostgres({ fsync: false, pgbouncer: true, forQueues: true });
});
after(() => server.stop());

function queueOf(t, connectionString = server.url, migrate = true) {
  const connection = { connectionString, migrate };
  const queue = new Queue(freshName('queue'), { connection }, createPostgresBackend);
  t.after(() => queue.close());
  return queue.on('error', () => {});
}
const leaderOf = (t, options) => leading(t, { name: freshName(), url: 'memory:', ...options });
const numbersIn = async ({ name }) => {
  const rows = await server.say(`SELECT data->>'n' FROM job WHERE queue = '${name}' ORDER BY seq`);
  return rows.split('\n').filter(Boolean).map(Number);
};
const upTo = (last) => Array.from({ length: last }, (_, n) => n + 1);
const jobOf = (n, opts) => ({ name: 'order', data: { n }, opts });
const counting = (last, jobsOf = (n) => [jobOf(n)]) =>
  async function* ({ after = 0 }) {
    for (let n = after + 1; n <= last; n++) yield { position: n, jobs: jobsOf(n) };
  };

async function storeOf(t, settings) {
  const queue = queueOf(t);
  const own = { maxWaiting: 100, checksWorkers: true, mayCreate: true, ...settings };
  const store = new PostgresStore(queue, 'orders', 'shop.feed.orders', own);
  let { stamp } = await store.create(TOKEN, 1234);
  const write = async (numbers, checkpoints, expected = stamp) => {
    const prepared = numbers.map((n) => store.prepare(`${n}`, [jobOf(n)], TOKEN));
    const entries = (await Promise.all(prepared)).map((it) => ({ ...it, checkpoints }));
    const stored = await store.write(
      { entries, digest: 'd', stop: '' },
      freshName(),
      expected,
      TOKEN,
    );
    ({ stamp } = stored);
    return stored;
  };
  return { queue, store, write, first: stamp };
}

for (const way of ['directly', 'behind PgBouncer'])
  it(`${way}, a backlog gets one job for each event, in order, and a seek repeats`, async (t) => {
    await queueOf(t).getVersion();
    const queue = way === 'directly' ? queueOf(t) : queueOf(t, server.poolerUrl, false);
    const leader = await leaderOf(t);
    const dependent = (n) => [jobOf(n, n === 3000 ? { deduplication: { id: 'one' } } : {})];
    const feed = feedQueue(
      leader.fence(queue),
      leader,
      { name: 'orders' },
      counting(4500, dependent),
    );
    await until(() => feed.status().position === 4500, 'it has caught up');
    assert.deepEqual(await numbersIn(queue), upTo(4500));
    assert.equal(origin(await queue.getJob('1')).election, `${leader.toJSON().name}.feed.orders`);
    await feed.seek(4498);
    await until(async () => (await feed.position()) === 4500, 'it has read on');
    assert.deepEqual((await numbersIn(queue)).slice(4499), [4500, 4499, 4500]);
    await feed.stop();
  });

for (const [fault, bad] of Object.entries({
  'a NUL character': { name: 'order', data: { text: '\u0000' } },
  'half a surrogate pair': { name: 'order', data: { text: '\ud800' } },
  'a fractional delay': jobOf(0, { delay: 1.5 }),
  'a missing parent': jobOf(0, { parent: { id: 'gone', queue: 'elsewhere' } }),
}))
  it(`an event with ${fault} is named, and adds none of its jobs`, async (t) => {
    const [leader, queue] = [await leaderOf(t), queueOf(t)];
    const source = counting(100, (n) => (n === 70 ? [jobOf(n), bad] : [jobOf(n)]));
    const feed = feedQueue(queue, leader, { name: 'orders' }, source);
    await until(() => feed.status().lastError?.position === 70, 'it is refused');
    assert.deepEqual([await feed.position(), await numbersIn(queue)], [69, upTo(69)]);
    await feed.seek(70);
    await until(() => feed.status().position === 100, 'it has gone on');
    assert.equal((await numbersIn(queue)).length, 99);
    await feed.stop();
  });

it('a write that is sent twice, or by a former owner, adds nothing', async (t) => {
  const { queue, store, write, first } = await storeOf(t);
  const stored = await write([1, 2]);
  assert.deepEqual(await write([1, 2], '', first), stored);
  assert.deepEqual([stored.position, stored.events, stored.waiting], ['2', 2, 2]);
  await store.read(tokenOf(6));
  await assert.rejects(write([3]), { code: 'FENCED', message: new RegExp(store.key) });
  assert.deepEqual(await numbersIn(queue), [1, 2]);
  await store.unfence();
  assert.equal((await write([3])).position, '3');
});

it('a stop lasts until a seek, and a late seek does nothing', async (t) => {
  const { store, write } = await storeOf(t);
  await write([1]);
  assert.equal((await store.stop('why', 0)).stop, 'why');
  assert.equal((await store.seek('7', 0, null, '2')).position, '1');
  const { position, seek, stop, digest } = await store.seek('7', 0, null);
  assert.deepEqual([position, seek, stop, digest], ['7', 1, '', '*']);
  assert.equal((await store.seek('9', 0, null)).position, '7');
  assert.equal((await store.stop('late', 0)).stop, '');
});

it('the last megabyte of checkpoints is kept, until a seek', async (t) => {
  const { store, write } = await storeOf(t);
  const wordOf = (n) => `${String(n).repeat(300_000)} `;
  for (const n of upTo(6)) await write([n], wordOf(n));
  assert.equal(await store.checkpoints('latest'), wordOf(6));
  assert.equal(await store.checkpoints('all'), [3, 4, 5, 6].map(wordOf).join(''));
  await store.seek('2', 0, null);
  assert.equal(await store.checkpoints('all'), '');
});

it('jobs that no worker takes are reported, unless the queue is paused or one is taken', async (t) => {
  const { queue, store, write } = await storeOf(t);
  const untakenAfterAMinute = async () => {
    await store.read(TOKEN);
    await server.say('UPDATE interrex_feeds SET untaken_at = untaken_at - 60000');
    return (await store.read(TOKEN)).untakenAt !== null;
  };
  assert.equal(await untakenAfterAMinute(), false);
  await write([1, 2]);
  assert.equal(await untakenAfterAMinute(), true);
  await queue.add('urgent', {}, { lifo: true });
  assert.notEqual((await store.read(TOKEN)).untakenAt, null);
  await queue.remove('1');
  assert.equal((await store.read(TOKEN)).untakenAt, null);
  await queue.pause();
  assert.equal(await untakenAfterAMinute(), false);
});

it('a record of a later format is refused', async (t) => {
  const { store } = await storeOf(t);
  await server.say(`UPDATE interrex_feeds SET format = 2 WHERE key = '${store.key}'`);
  await assert.rejects(store.read(), /format of a later version/);
});

it('with createTable: false it says what to run, and starts once that was done', async (t) => {
  await server.say('DROP TABLE IF EXISTS interrex_feeds, interrex_feed_checkpoints');
  const [leader, queue] = [await leaderOf(t, { createTable: false }), queueOf(t)];
  await queue.getVersion();
  const feed = feedQueue(queue, leader, { name: 'orders', maxRestartDelay: 250 }, counting(3));
  await assert.rejects(feed.position(), { code: 'CONFIG', message: /interrex fence postgres/ });
  await server.say(`SET search_path = public; ${sql.postgres}`);
  await until(() => feed.status().position === 3, 'it has started');
  assert.equal(await server.say("SELECT 'bullmq.interrex_feeds'::regclass"), 'interrex_feeds');
  await feed.stop();
});

it('a feed whose queue was opened while the database was down starts when it is up', async (t) => {
  await queueOf(t).getVersion();
  await server.shutdown();
  const [leader, queue] = [await leaderOf(t), queueOf(t)];
  await assert.rejects(queue.waitUntilReady());
  const feed = feedQueue(queue, leader, { name: 'orders', maxRestartDelay: 250 }, counting(3));
  await server.restart();
  await until(() => feed.status().position === 3, 'it has started');
  await feed.stop();
});

it('a new feed waits before an old event until it is reset', async (t) => {
  const [leader, queue] = [await leaderOf(t), queueOf(t)];
  const feed = feedQueue(queue, leader, { name: 'orders' }, function* ({ after = 0 }) {
    for (let n = after + 1; n <= 2; n++)
      yield { position: n, jobs: n === 1 ? [] : [jobOf(n)], at: Date.now() - 660_000 };
  });
  await until(() => feed.status().isStopped, 'it waits');
  assert.match(feed.status().lastError.cause, /position 2, is over ten minutes older/);
  assert.deepEqual(await numbersIn(queue), []);
  await feed.seek(undefined);
  await until(() => feed.status().position === 2, 'it has started');
  assert.deepEqual(await numbersIn(queue), [2]);
  await feed.stop();
});

it('the first start is kept until the first job', async (t) => {
  const { store, write, first } = await storeOf(t);
  const batch = { entries: [await store.prepare('1', [], TOKEN)], digest: 'd', stop: '' };
  const { createdAt } = await store.write(batch, 'second', first, TOKEN);
  assert.equal(createdAt, 1234);
  await write([2], '', 'second');
  assert.equal((await store.read()).createdAt, undefined);
});

// A feed leaves out the keys that have BullMQ's defaults. Few jobs and many take different functions of BullMQ.
for (const count of [4, 40])
  it(`stores an item of ${count} jobs as addBulk does`, async (t) => {
    const options = [{}, { priority: 3, attempts: 2 }, { delay: 60_000 }, { lifo: true }];
    const jobs = upTo(count).map((n) => jobOf(n, { timestamp: 1000, ...options[n % 4] }));
    const [fed, plain] = [queueOf(t), queueOf(t)];
    const feed = feedQueue(
      fed,
      await leaderOf(t),
      { name: 'orders' },
      counting(1, () => jobs),
    );
    await until(() => feed.status().position === 1, 'it is stored');
    await plain.addBulk(jobs);
    const rowsOf = ({ name }) =>
      server.say(`SELECT to_jsonb(job) - 'queue' - 'seq' #- '{opts,interrex}' FROM job
        WHERE queue = '${name}' ORDER BY seq`);
    assert.equal((await numbersIn(fed)).length, count);
    assert.equal(await rowsOf(fed), await rowsOf(plain));
  });
