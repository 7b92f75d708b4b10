'use strict';
// The recipes of docs/feed-sources.md, as they are printed. 94-feed-faults.test.js runs the one for a Redis Stream.

const assert = require('node:assert/strict');
const { spawnSync } = require('node:child_process');
const fs = require('node:fs');
const { it } = require('node:test');
const { setTimeout } = require('node:timers/promises');
const { feedQueue } = require('interrex/bullmq');
const { Pool } = require('pg');
const { load } = require('./queues/libraries.js');
const { started, until } = require('./support/elections.js');
const { recipe, runRecipe } = require('./support/feeds.js');
const { startPostgres } = require('./support/postgres.js');
const { startRedis } = require('./support/redis.js');

it('the outbox misses no row that commits out of order, through a handover', async (t) => {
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
  const follow = (election) =>
    runRecipe('A PostgreSQL outbox', { feedQueue, queue, election, pool, setTimeout });
  await pool.query(recipe('A PostgreSQL outbox', 'sql'));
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

it("KurrentDB's compiles against its client", (t) => {
  const folder = fs.mkdtempSync(`${__dirname}/queues/node_modules/.recipe-`);
  t.after(() => fs.rmSync(folder, { recursive: true }));
  const bindings = `${__dirname}/../../bindings/node`.replaceAll('\\', '/');
  fs.writeFileSync(
    `${folder}/recipe.ts`,
    `import { feedQueue } from '${bindings}/bullmq.js';
     declare const election: import('${bindings}/index.js').Election;
     declare const queue: import('bullmq-6').Queue;
     declare const client: import('@kurrent/kurrentdb-client').KurrentDBClient;
     ${recipe('KurrentDB', 'ts')}`,
  );
  const flags = '--ignoreConfig --noEmit --strict --skipLibCheck --module node20 --types node';
  const words = [require.resolve('typescript/bin/tsc'), ...flags.split(' '), `${folder}/recipe.ts`];
  const { status, stdout } = spawnSync(process.execPath, words, { encoding: 'utf8' });
  assert.deepEqual([stdout, status], ['', 0]);
});
