'use strict';
// What migration tools and restores do to our tables, in plain SQL. tests/migrations runs the tools themselves.

const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const { describe, it } = require('node:test');
const { promisify } = require('node:util');
const { schema } = require('interrex');
const { outboxSchema } = require('interrex/sources');
const { createOutbox, drain, openPool } = require('../support/outbox.js');
const { withServer } = require('../support/postgres.js');
const { findsTableDropped } = require('../support/visit.js');

const AS_IN_0_6 = 'DROP TRIGGER interrex_needs_this_column ON @';
const DROP_COLUMNS = `${AS_IN_0_6}; ALTER TABLE @ DROP feed_number, DROP feed_batch, DROP feed_previous`;
const DROP_STATE = 'DROP TABLE @_feed_state, @_feeds';

describe('a migration', () => {
  const place = withServer({ fsync: false, stock: true });

  /** Events 1 and 2 are delivered, and 3 is waiting. */
  async function used(t, table) {
    const outbox = await createOutbox(openPool(t, place.server.url), table);
    await outbox.add(1, 2);
    const position = await outbox.delivers(undefined, [1, 2]);
    await outbox.add(3);
    // A named query is prepared, which takes a single statement.
    const migrate = () =>
      outbox.pool.query({ name: 'migration', text: outboxSchema(outbox.table) });
    return { ...outbox, position, migrate };
  }

  it('cannot drop the columns of an upgraded outbox', async (t) => {
    const { sql, table, delivers, position } = await used(t);
    await sql(`${AS_IN_0_6};${outboxSchema(table)}SELECT`);
    for (const column of ['feed_number', 'feed_batch', 'feed_previous'])
      await assert.rejects(sql(`ALTER TABLE @ DROP ${column}`), { detail: /interrex_needs/ });
    await delivers(position, [3]);
  });

  for (const damage of [
    DROP_STATE,
    'ALTER TABLE @ DROP created_at',
    'ALTER TABLE @ DROP feed_batch CASCADE',
    `ALTER TABLE @_feed_state DROP CONSTRAINT @_feed_state_pkey; ALTER TABLE @_feeds DROP CONSTRAINT @_feeds_pkey;
      INSERT INTO @_feed_state VALUES (true, '@', 0, 1); INSERT INTO @_feeds VALUES ('')`,
  ])
    it(`repairs ${damage.split(';')[0]}`, async (t) => {
      const { sql, source, migrate, delivers, position } = await used(t);
      await sql(damage);
      await assert.rejects(drain(source, position), /outboxSchema/);
      await migrate();
      await delivers(position, [3]);
    });

  it('is refused after the numbers were lost, until the delivered rows are marked', async (t) => {
    for (const losesState of [false, true]) {
      const { sql, migrate, delivers, stops, position } = await used(t);
      await sql(DROP_COLUMNS);
      if (losesState) await sql(DROP_STATE);
      const { message } = await migrate().then(assert.fail, (error) => error);
      await sql(message.split('again: ')[1].replace('LAST_DELIVERED_ID', '2'));
      await migrate();
      await delivers(losesState ? await stops(position, /went back/) : position, [3]);
    }
  });

  it('counts deleted rows as soon as it has restored the state', async (t) => {
    const { sql, migrate, stops, position } = await used(t);
    await sql(DROP_STATE);
    await migrate();
    await sql('DELETE FROM @ WHERE id = 3');
    await stops(position, /were deleted/);
  });

  for (const sequel of ['CREATE INDEX ON @ (feed_number, id)', 'DELETE FROM @ WHERE id = 1'])
    it(`stops the feed if it adds dropped columns again by itself, before ${sequel}`, async (t) => {
      const { sql, source, delivers, position } = await used(t);
      await sql(DROP_COLUMNS);
      await sql(
        'ALTER TABLE @ ADD feed_number bigint, ADD feed_batch bigint, ADD feed_previous bigint',
      );
      await sql(sequel);
      const { events, stop } = await drain(source, position);
      assert.deepEqual(events, []);
      assert.match(stop.advice, /dropped feed_number, set it to 0/);
      await sql('UPDATE @ SET feed_number = 0 WHERE id <= 2');
      await delivers(stop.resumeAt, [3]);
    });

  it('refuses a table that no feed can read', async (t) => {
    const pool = openPool(t, place.server.url);
    for (const [columns, cause] of [
      ['id uuid, type text, payload jsonb', /id is uuid and must be an integer/],
      ['id serial, type text', /payload is missing/],
      ['id serial, type text, payload json, created_at bigint', /created_at is bigint/],
    ])
      await assert.rejects(
        pool.query(`CREATE TABLE own (${columns}); ${outboxSchema('own')}`),
        cause,
      );
  });

  it('by pg_restore works beside a reader', async (t) => {
    const { psql, url, directory } = place.server;
    const run = (program, ...args) =>
      promisify(execFile)(psql.replace(/psql$/, program), ['-d', url, ...args]);
    const dump = `${directory}/shop.dump`;
    await place.server.say('CREATE SCHEMA shop');
    const { sql, source, delivers, stops, position } = await used(t, 'shop.outbox');
    await run('pg_dump', '-Fc', '-n', 'shop', '-f', dump);
    await sql('DROP SCHEMA shop CASCADE');
    for (const section of ['pre-data', 'data']) {
      await run('pg_restore', '--section', section, dump);
      await assert.rejects(drain(source, position), /wait for the restore/);
    }
    await run('pg_restore', '--section', 'post-data', dump);
    await delivers(position, [3]);
    await run('pg_restore', '--clean', dump);
    await delivers(position, [3]);
    await sql('TRUNCATE @, @_feed_state');
    await stops(position, /went back/);
    await run('pg_restore', '--data-only', '-t', 'outbox', dump);
    await delivers(position, [3]);
  });

  it("that drops the election's table is reported by the next member, also for a table of 0.6", async () => {
    const { server } = place;
    await server.say(`${schema()} DROP FUNCTION interrex_ledger()`);
    assert.equal(await findsTableDropped(server.url), false);
    await server.say('DROP TABLE interrex_ledger CASCADE');
    assert.equal(await findsTableDropped(`${server.url}?schema=public`), true);
    await server.say('DROP TABLE interrex_ledger; DROP FUNCTION interrex_ledger()');
    assert.equal(await findsTableDropped(`${server.url}?schema=public`), false);
  });

  it('is not required of a member whose database forbids it', async (t) => {
    const { server } = place;
    await server.say(`${schema({ namespace: 'strict' })} DROP FUNCTION strict_ledger();
      CREATE FUNCTION forbid() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN RAISE division_by_zero; END';
      CREATE EVENT TRIGGER forbid ON ddl_command_start EXECUTE FUNCTION forbid()`);
    t.after(() => server.say('DROP EVENT TRIGGER forbid'));
    assert.equal(await findsTableDropped(server.url, { namespace: 'strict' }), false);
  });
});
