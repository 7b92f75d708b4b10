'use strict';
// The server that holds the queues and the election. `jobs` lists a queue's jobs in the order in which the server took them.

const { Client } = require('pg');
const { Redis, load } = require('../node/queues/libraries.js');
const { startPostgres } = require('../node/support/postgres.js');
const { startRedis } = require('../node/support/redis.js');

const jobOf = (id, data, opts) => ({ ...data, id, term: opts.interrex?.term });

/** Bull has no events, and all its jobs wait. */
async function idsIn(redis, queue, copy) {
  if (!copy.startsWith('bullmq'))
    return (await redis.lrange(`bull:${queue}:wait`, 0, -1)).reverse();
  const events = await redis.xrange(`bull:${queue}:events`, '-', '+');
  return events.filter(([, fields]) => fields[1] === 'added').map(([, fields]) => fields[3]);
}

async function onRedis(t, copy) {
  const server = await startRedis({ persists: true });
  t.after(() => server.stop());
  return {
    port: server.port,
    electionUrl: server.url,
    flushScripts: () => server.command('SCRIPT', 'FLUSH'),
    async restart() {
      server.process.kill('SIGTERM');
      await server.gone;
      await server.run();
    },
    async jobs(queue) {
      const redis = new Redis(server.url);
      try {
        const ids = await idsIn(redis, queue, copy);
        const reads = ids.map((id) => ['hmget', `bull:${queue}:${id}`, 'data', 'opts']);
        return (await redis.pipeline(reads).exec()).flatMap(([, [data, opts]], at) =>
          data === null ? [] : jobOf(ids[at], JSON.parse(data), JSON.parse(opts)),
        );
      } finally {
        redis.disconnect();
      }
    },
  };
}

/** The fence is left for the producers to create. */
async function onPostgres(t, copy) {
  const server = await startPostgres({ fsync: false, stock: true });
  t.after(() => server.stop());
  const { Queue, createPostgresBackend } = load(copy).library;
  const connection = { connectionString: server.url, migrate: true };
  const migrating = new Queue('migrating', { connection }, createPostgresBackend);
  await migrating.waitUntilReady();
  await migrating.close();
  await server.say('ALTER TABLE bullmq.job ADD arrival bigint GENERATED ALWAYS AS IDENTITY');
  return {
    port: server.port,
    electionUrl: `${server.url}?schema=interrex`,
    restart: () => server.shutdown().then(server.restart),
    async jobs(queue) {
      const client = new Client(server.url);
      await client.connect();
      try {
        const text = 'SELECT id, data, opts FROM bullmq.job WHERE queue = $1 ORDER BY arrival';
        return (await client.query(text, [queue])).rows.map((it) => jobOf(it.id, it.data, it.opts));
      } finally {
        await client.end();
      }
    },
  };
}

module.exports = { Redis: onRedis, PostgreSQL: onPostgres };
