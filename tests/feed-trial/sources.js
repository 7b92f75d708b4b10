'use strict';
// The writers' side of each source. `write` calls `draw` for its events at the moment that fixes their order within an account.

const { outboxSchema } = require('interrex/sources');
const { Pool } = require('pg');
const { Redis } = require('../node/queues/libraries.js');
const { startPostgres } = require('../node/support/postgres.js');
const { startRedis, startSentinel } = require('../node/support/redis.js');

async function outbox(t) {
  const server = await startPostgres({ fsync: false });
  const open = (database) =>
    new Pool({ host: '127.0.0.1', port: server.port, user: 'postgres', database }).on(
      'error',
      () => {},
    );
  const [pool, other] = [open('postgres'), open('template1')];
  t.after(() => server.stop());
  await pool.query(
    `${outboxSchema('outbox')}; CREATE TABLE accounts AS SELECT generate_series(0, 1) AS id`,
  );
  return {
    server,
    async write(writer, draw) {
      const account = writer % 2;
      const client = await pool.connect();
      await client.query('BEGIN; SELECT pg_current_xact_id()');
      await client.query('UPDATE accounts SET id = id WHERE id = $1', [account]);
      await client.query("INSERT INTO outbox (type, payload) SELECT 'event', unnest($1::jsonb[])", [
        draw(account),
      ]);
      await client.query('COMMIT');
      client.release();
    },
    kept: async () =>
      (await pool.query('SELECT payload FROM outbox')).rows.map(({ payload }) => payload.n),
    trim: (length) =>
      pool.query(
        'DELETE FROM outbox WHERE id IN (SELECT id FROM outbox ORDER BY id DESC OFFSET $1)',
        [length],
      ),
    async cleanUp(skippedMs) {
      await pool.query(
        'UPDATE outbox_feeds SET delivered_at = ARRAY(SELECT unnest(delivered_at) - $1::interval)',
        [`${skippedMs} ms`],
      );
    },
    dump: server.dump,
    restore: server.restore,
    async withOpenTransactions(work) {
      const clients = [await pool.connect(), await other.connect()];
      try {
        for (const client of clients) await client.query('BEGIN; SELECT pg_current_xact_id()');
        await work();
      } finally {
        for (const client of clients) client.release(true);
      }
    },
  };
}

async function stream(t, retention) {
  let server = await startRedis();
  let redis = new Redis(server.url).on('error', () => {});
  t.after(() => (redis.disconnect(), server.stop()));

  async function startReplica() {
    const replica = await startRedis();
    t.after(() => replica.stop());
    await redis.config('SET', 'repl-diskless-sync-delay', '0');
    await replica.command('REPLICAOF', '127.0.0.1', `${server.port}`);
    await redis.wait(1, 0);
    return replica;
  }

  async function moveTo(replica) {
    redis.disconnect();
    await server.stop();
    server = replica;
    redis = new Redis(server.url).on('error', () => {});
  }

  const append = (client, events) =>
    client
      .multi(events.map((event) => ['xadd', 'events', '*', 'event', JSON.stringify(event)]))
      .exec();

  return {
    get server() {
      return server;
    },
    /** Promotes a replica that lacks what `lose` writes. */
    async failOver(lose) {
      const replica = await startReplica();
      await replica.command('REPLICAOF', 'NO', 'ONE');
      await lose();
      await moveTo(replica);
    },
    /** Runs `SENTINEL FAILOVER`. Both servers are primaries during `diverge`, which gets the new one's port and a way to write there. */
    async failOverBySentinel(says, diverge) {
      const replica = await startReplica();
      const sentinel = await startSentinel(server, {});
      t.after(() => sentinel.stop());
      // Sentinel demotes the old primary after four of these periods, which a starved trial could outlast.
      await says(sentinel, 'SENTINEL DEBUG PUBLISH-PERIOD 600000', /^\+OK/);
      await says(sentinel, 'SENTINEL FAILOVER main', /^\+OK/);
      await says(replica, 'ROLE', /master/);
      const promoted = new Redis(replica.url);
      await diverge(replica.port, (events) => append(promoted, events)).finally(() =>
        promoted.disconnect(),
      );
      await says(sentinel, 'SENTINEL DEBUG PUBLISH-PERIOD 2000', /^\+OK/);
      await says(server, 'ROLE', /slave/);
      await sentinel.stop();
      await moveTo(replica);
    },
    write: (writer, draw) => append(redis, draw(writer)),
    kept: async () =>
      (await redis.xrange('events', '-', '+')).map(([, fields]) => JSON.parse(fields[1]).n),
    trim: (length) => redis.xtrim('events', 'MAXLEN', length),
    cleanUp: (skippedMs) => redis.xtrim('events', 'MINID', Date.now() + skippedMs - retention),
    dump: () => redis.save(),
    restore: () => server.kill().then(() => server.run()),
  };
}

module.exports = { outbox, stream };
