'use strict';
// An outbox table of a test, and a reader that drives its source without a feed. An event's payload is its number.

const assert = require('node:assert/strict');
const { outboxSchema, postgresOutbox } = require('interrex/sources');
const { Pool } = require('pg');
const { FeedStop } = require('../../../bindings/node/feed/stop.js');

let tables = 0;

function openPool(t, url, options) {
  const pool = new Pool({ connectionString: url, ...options }).on('error', () => {});
  t.after(() => void pool.end());
  return pool;
}

/** Reads until the source is caught up or stops. */
async function drain(source, after, onItem = () => {}) {
  const controller = new AbortController();
  const leadership = { progress: () => controller.abort() };
  const read = { events: [], positions: [], position: after };
  try {
    for await (const item of source({ after, leadership, signal: controller.signal })) {
      read.events.push(...item.jobs.map(({ data }) => data));
      read.positions.push((read.position = item.position));
      await onItem(item);
    }
  } catch (error) {
    if (error instanceof FeedStop) read.stop = error;
    else if (!controller.signal.aborted) throw error;
  }
  return read;
}

function outboxAt(pool, table) {
  const source = postgresOutbox(pool, { table });
  /** `@` stands for the table. */
  const sql = async (text, client = pool) =>
    (await client.query(text.replaceAll('@', () => table))).rows;
  return {
    pool,
    table,
    source,
    sql,
    add: (first, last = first, client = pool) =>
      sql(
        `INSERT INTO @ (type, payload) SELECT 'event', to_jsonb(n) FROM generate_series(${first}, ${last}) n`,
        client,
      ),
    count: async () => Number((await sql('SELECT count(*) FROM @'))[0].count),
    /** Exactly these events follow the position. Returns the next one. */
    async delivers(after, events) {
      const read = await drain(source, after);
      assert.ifError(read.stop);
      assert.deepEqual(read.events, events);
      return read.position;
    },
    /** Returns the position that the feed would tell the operator to seek to. */
    async stops(after, cause, events = []) {
      const read = await drain(source, after);
      assert.deepEqual(read.events, events);
      assert.match(String(read.stop?.message), cause);
      return read.stop.resumeAt;
    },
  };
}

async function createOutbox(pool, table = `outbox_${++tables}`) {
  await pool.query(outboxSchema(table));
  return outboxAt(pool, table);
}

module.exports = { createOutbox, drain, openPool, outboxAt };
