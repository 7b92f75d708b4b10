'use strict';
// The outbox under real feeds: the manual's examples, retention, and the recipe of 0.5 with the switch from it.

const assert = require('node:assert/strict');
const { exec, execSync } = require('node:child_process');
const { readFileSync } = require('node:fs');
const { after, before, describe, it } = require('node:test');
const { promisify } = require('node:util');
const { compileFunction } = require('node:vm');
const { feedQueue } = require('interrex/bullmq');
const { outboxSchema, postgresOutbox } = require('interrex/sources');
const { Pool } = require('pg');
const { load } = require('../queues/libraries.js');
const { freshName, started, until } = require('../support/elections.js');
const { upTo } = require('../support/feeds.js');
const { RECIPE_TABLE, recipeFeed } = require('../support/outbox-recipe.js');
const { createOutbox, drain, openPool, outboxAt } = require('../support/outbox.js');
const { startPostgres, withServer } = require('../support/postgres.js');
const { startProxy } = require('../support/proxy.js');
const { startRedis } = require('../support/redis.js');

const ROOT = `${__dirname}/../../..`;
const DAY = 86_400_000;

const GUIDE = readFileSync(`${ROOT}/docs/guides/outbox.md`, 'utf8');
const example = (language, number = 1) =>
  GUIDE.split(`\`\`\`${language}\n`)[number].split('```')[0];
const eventsOf = async (queue) => (await queue.getWaiting()).map(({ data }) => data);
const reaches = (queue, count) =>
  until(async () => (await queue.count()) >= count, `${count} jobs are added`);

it('the recipe of 0.5 misses no row that commits out of order, through a handover', async (t) => {
  const [redis, postgres] = await Promise.all([startRedis(), startPostgres()]);
  const pool = new Pool({ connectionString: postgres.url });
  const queue = load('bullmq-6').open('jobs', { url: redis.url });
  const [slow, undone] = [await pool.connect(), await pool.connect()];
  const place = { name: 'shop', url: redis.url };
  const elections = [await started(t, place), await started(t, place)];
  t.after(async () => {
    for (const client of [slow, undone]) client.release();
    await Promise.all([pool.on('error', () => {}).end(), queue.close()]);
    await Promise.all([redis.stop(), postgres.stop()]);
  });
  const insert = (client, type) =>
    client.query("INSERT INTO outbox (type, payload) VALUES ($1, '{}')", [type]);
  const follow = (election) => recipeFeed(queue, election, pool);
  await pool.query(RECIPE_TABLE);
  await insert(pool, 'first');
  for (const client of [slow, undone]) await client.query('BEGIN');
  await insert(slow, 'slow');
  await insert(undone, 'undone');
  await insert(pool, 'quick');
  const feed = follow(elections[0]);
  await until(() => feed.position(), 'the first is added');
  follow(elections[1]);
  await elections[0].stop();
  await insert(slow, 'slow again');
  await Promise.all([slow.query('COMMIT'), undone.query('ROLLBACK')]);
  await until(async () => (await queue.count()) >= 4, 'all are added');
  const names = (await queue.getWaiting()).map(({ name }) => name);
  assert.deepEqual(names, ['first', 'slow', 'slow again', 'quick']);
});

describe('a feed of the outbox', { concurrency: true }, () => {
  const place = withServer({ fsync: false });
  let redis;
  before(async () => (redis = await startRedis()));
  after(() => redis.stop());

  /** Two instances, two queues and a schema. */
  async function application(t) {
    const name = freshName().replaceAll('-', '_');
    const options = { name, url: redis.url, links: 'off', timeout: 30_000 };
    const elections = [await started(t, options), await started(t, options)];
    const queues = [name, `${name}_other`].map((it) =>
      load('bullmq-6').open(it, { url: redis.url }),
    );
    t.after(() => Promise.all(queues.map((queue) => queue.close())));
    const pool = openPool(t, place.server.url, { options: `-c search_path=${name}` });
    await pool.query(`CREATE SCHEMA ${name}`);
    return { elections, election: elections[0], queues, queue: queues[0], pool };
  }
  const letPass = ({ sql }, time) =>
    sql(
      `UPDATE @_feeds SET delivered_at = ARRAY(SELECT unnest(delivered_at) - interval '${time}')`,
    );

  it('warns once of a lost index or trigger, and continues', async (t) => {
    const { election, queue, pool } = await application(t);
    const { add, sql, source } = await createOutbox(pool);
    const warnings = [];
    election.on('warning', ({ message }) => warnings.push(message));
    await sql('DROP INDEX @_feed_order');
    feedQueue(queue, election, { name: 'outbox' }, source);
    for (const event of [1, 2]) {
      await add(event);
      await reaches(queue, event);
    }
    assert.equal(warnings.filter((it) => it.includes('has lost its index')).length, 1);
    await sql('DROP TRIGGER interrex_truncate ON @');
    await until(() => warnings.some((it) => it.includes('has lost its triggers')), 'it warns');
  });

  it('waits before rows that were read before its first start, until it is reset', async (t) => {
    const [production, staging] = [await application(t), await application(t)];
    const { add, sql, source } = await createOutbox(production.pool);
    const start = ({ election, queue }, options) =>
      feedQueue(queue, election, { name: 'outbox', ...options }, source);
    await add(1, 600);
    const first = start(production);
    await reaches(production.queue, 600);
    await first.stop();
    await sql('UPDATE @ SET feed_batch = feed_batch - 6e7, feed_previous = feed_previous - 6e7');
    await sql('UPDATE @_feed_state SET last_batch = last_batch - 6e7');
    const feed = start(staging);
    await until(() => feed.status().isStopped, 'it waits');
    const { cause, remedy } = feed.status().lastError;
    assert.match(cause, /read before its first start.*--seek.*Rows up to 600 /);
    assert.match(remedy, /--reset$/);
    assert.equal(await staging.queue.count(), 0);
    await feed.seek(undefined);
    await reaches(staging.queue, 600);
    start(staging, { name: 'all', requirePosition: false });
    await reaches(staging.queue, 1200);
  });

  it('does not take the rows that it has read itself for a history', async (t) => {
    const { election, queue, pool } = await application(t);
    const { table, add } = await createOutbox(pool);
    await add(1, 3);
    let failsUntil;
    const source = postgresOutbox(pool, { table }, ({ type, payload }) => {
      if (Date.now() < (failsUntil ??= Date.now() + 3000)) throw new Error('not yet');
      return [{ name: type, data: payload }];
    });
    election.on('warning', () => {});
    feedQueue(queue, election, { name: 'outbox', maxRestartDelay: 250 }, source);
    await reaches(queue, 3);
  });

  it("replaces each of the pool's connections that has become read-only, without a failure", async (t) => {
    const { pool } = await application(t);
    const { add, delivers } = await createOutbox(pool);
    await add(1, 2);
    const clients = await Promise.all(upTo(10).map(() => pool.connect()));
    for (const client of clients) await client.query('SET default_transaction_read_only = on');
    for (const client of clients) client.release();
    await delivers(undefined, [1, 2]);
  });

  it("replaces all of the pool's silent connections after one time limit", async (t) => {
    const { table, add } = await createOutbox(openPool(t, place.server.url));
    const url = new URL(place.server.url);
    const proxy = await startProxy(t, Number(url.port));
    url.port = proxy.port;
    const pool = openPool(t, url.href, { idleTimeoutMillis: 0 });
    for (const client of await Promise.all(upTo(10).map(() => pool.connect()))) client.release();
    await add(1);
    proxy.jam();
    const { delivers } = outboxAt(pool, table);
    await assert.rejects(delivers(undefined, [1]), /did not answer/);
    await delivers(undefined, [1]);
  });

  it("runs the manual's migration, writer and feed", async (t) => {
    const { election, queue, pool } = await application(t);
    const command = example('sh').trim().replace('node', `"${process.execPath}"`);
    await pool.query(execSync(command, { cwd: ROOT, encoding: 'utf8' }));
    await pool.query(`CREATE TABLE orders (id int, state text); ${example('sql')}`);
    const variables = { election, queue, pool, feedQueue, postgresOutbox };
    compileFunction(example('js'), Object.keys(variables))(...Object.values(variables));
    const seek = example('sh', 2).replace('shop', election.toJSON().name);
    const env = { ...process.env, REDIS_URL: redis.url };
    await reaches(queue, 1);
    const [{ name, data }] = await queue.getWaiting();
    assert.deepEqual([name, data], ['order-paid', { order: 7 }]);
    await promisify(exec)(`${ROOT}/build/${seek}`, { env }); // it is not needed, and so changes nothing
    await pool.query(example('sql').replace('order-paid', 'order-sent'));
    await until(async () => (await queue.getWaiting()).at(-1).name === 'order-sent', 'a new row');
    assert.equal(await queue.count(), 2);
  });

  it('deletes only what the slower of two feeds has stored, and in the end everything', async (t) => {
    const { election, queues, pool } = await application(t);
    const { table, add, count, sql } = await createOutbox(pool);
    const source = postgresOutbox(pool, { table, retention: 1 });
    await add(1, 10);
    const slow = feedQueue(queues[0], election, { name: 'slow', maxWaiting: 15 }, source);
    await until(async () => (await count()) === 0, 'the first rows are deleted');
    await add(11, 700);
    await reaches(queues[0], 15);
    feedQueue(queues[1], election, { name: 'quick' }, source);
    await until(
      async () => (await sql('SELECT FROM @_feeds WHERE expired_to = 700')).length,
      'all expire for one',
    );
    assert.equal(await count(), 690);
    await slow.stop();
    feedQueue(queues[0], election, { name: 'slow' }, source);
    await until(async () => (await count()) === 0, 'all rows are deleted');
    assert.deepEqual(await Promise.all(queues.map(eventsOf)), [upTo(700), upTo(700, 11)]);
  });

  it('counts age from the delivery, and again after the position went back', async (t) => {
    const outbox = await createOutbox((await application(t)).pool);
    const source = postgresOutbox(outbox.pool, { table: outbox.table, retention: DAY });
    async function rowsAfter(time, position) {
      await letPass(outbox, time);
      assert.ifError((await drain(source, position)).stop);
      return outbox.count();
    }
    await outbox.add(1, 600);
    await outbox.sql("UPDATE @ SET created_at = '2000-01-01'");
    await drain(source); // yielded, but not stored
    assert.equal(await rowsAfter('1 year', 600), 600);
    assert.equal(await rowsAfter('23 hours', 600), 600);
    assert.equal(await rowsAfter('1 year', 400), 200);
    assert.equal(await rowsAfter('1 year', 600), 200);
    await letPass(outbox, '25 hours');
    await outbox.delivers(600, []); // without retention
    assert.equal(await outbox.count(), 200);
    assert.equal(await rowsAfter('0 hours', 600), 0);
  });

  it("continues from the recipe's position, wherever it is interrupted", async (t) => {
    const { pool } = await application(t);
    const { add, sql, source, delivers } = outboxAt(pool, 'outbox');
    await pool.query(RECIPE_TABLE);
    // The older transaction's rows are delivered, but some have higher ids.
    const older = await pool.connect();
    await older.query('BEGIN');
    for (const n of upTo(3)) {
      await add(-400, -1, older);
      await add(n);
    }
    await add(-1, -1, older);
    await older.query('COMMIT');
    older.release();
    const [{ xact, id }] = await sql('SELECT xact, id FROM @ ORDER BY id DESC LIMIT 1');
    await pool.query(outboxSchema('outbox'));
    const { events, positions, position } = await drain(source, `${xact}/${id}`);
    assert.deepEqual(events, [1, 2, 3]);
    for (const from of positions)
      await delivers(
        from,
        events.filter((n) => n * 401 > parseInt(from)),
      );
    await sql('ALTER TABLE @ DROP xact');
    await add(4);
    await delivers(position, [4]);
  });

  it('replaces the recipe in a rolling deploy in which an old instance gets the feed back', async (t) => {
    const {
      elections: [old, fresh],
      queue,
      pool,
    } = await application(t);
    const { add, source } = outboxAt(pool, 'outbox');
    await pool.query(RECIPE_TABLE);
    let written = 0;
    let isWriting = true;
    t.after(() => (isWriting = false));
    const writers = upTo(3).map(async () => {
      while (isWriting) await add(++written).then(() => pool.query('SELECT pg_sleep(0.02)'));
    });
    const recipe = recipeFeed(queue, old, pool);
    await reaches(queue, 20);
    await pool.query(outboxSchema('outbox'));
    await reaches(queue, written + 20);
    feedQueue(queue, fresh, { name: 'outbox' }, source);
    await old.stop();
    await reaches(queue, written + 20);
    await Promise.all([old.start(), fresh.stop()]);
    await until(() => recipe.status().isFailing, 'the recipe refuses the position');
    await fresh.start();
    await reaches(queue, written + 20);
    isWriting = false;
    await Promise.all(writers);
    await reaches(queue, written);
    assert.deepEqual(
      (await eventsOf(queue)).sort((a, b) => a - b),
      upTo(written),
    );
  });
});
