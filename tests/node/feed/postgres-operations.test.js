'use strict';
// What an operator meets with a feed into BullMQ on PostgreSQL: the command, a full queue, a restricted role and a restored dump.

const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const { after, before, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { promisify } = require('node:util');
const { feedQueue } = require('interrex/bullmq');
const { sql } = require('interrex/fence');
const { redisStream } = require('interrex/sources');
const { Redis, load } = require('../queues/libraries.js');
const { freshName, started, until } = require('../support/elections.js');
const { upTo } = require('../support/feeds.js');
const { startPostgres } = require('../support/postgres.js');
const { startProxy } = require('../support/proxy.js');
const { startRedis } = require('../support/redis.js');

const { Queue, createPostgresBackend } = load('bullmq-6').library;
const COMMAND = `${__dirname}/../../../build/interrex`;

let server;
before(async () => {
  server = await startPostgres({ fsync: false, stock: true });
  const connection = { connectionString: server.url, migrate: true };
  const migrating = new Queue('migrating', { connection }, createPostgresBackend);
  await migrating.waitUntilReady();
  await migrating.close();
});
after(() => server.stop());

async function setUp(t, { role = 'postgres', port = server.port, ...settings } = {}) {
  const name = freshName();
  const url = `postgres://postgres@127.0.0.1:${port}/postgres?schema=interrex`;
  const election = await started(t, { name, url, links: 'off', heartbeat: 300, timeout: 1500 });
  const connection = { connectionString: server.url.replace('postgres@', `${role}@`), ...settings };
  const queue = new Queue(name, { connection }, createPostgresBackend).on('error', () => {});
  t.after(() => queue.close());
  const warnings = [];
  election.on('error', () => {}).on('warning', ({ message }) => warnings.push(message));
  const events = { last: 0 };
  async function* counting({ after = 0, signal }) {
    for (let n = after + 1; ; n++) {
      while (n > events.last) await sleep(20, null, { signal });
      yield { position: n, jobs: [{ name: 'order', data: n }] };
    }
  }
  const jobs = async () => {
    const rows = await server.say(
      `SELECT data FROM bullmq.job WHERE queue = '${name}' ORDER BY seq`,
    );
    return rows.split('\n').filter(Boolean).map(Number);
  };
  return {
    queue,
    events,
    warnings,
    start: (options, source = counting) =>
      feedQueue(queue, election, { name: 'orders', maxRestartDelay: 250, ...options }, source),
    command: (...words) =>
      promisify(execFile)(COMMAND, ['feeds', '--name', name, '--url', url, 'orders', ...words]),
    warned: (pattern) =>
      until(() => warnings.map((it) => pattern.exec(it)).find(Boolean), `a warning ${pattern}`),
    jobs,
    async hasJobs(expected) {
      await until(async () => (await jobs()).length >= expected.length, `${expected.length} jobs`);
      assert.deepEqual(await jobs(), expected);
    },
  };
}

it('a restricted role gets its feed by following each error', async (t) => {
  await server.say(`CREATE ROLE feeder LOGIN; GRANT USAGE ON SCHEMA bullmq TO feeder;
    GRANT ALL ON ALL TABLES IN SCHEMA bullmq TO feeder; GRANT ALL ON ALL SEQUENCES IN SCHEMA bullmq TO feeder;
    ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON ROUTINES FROM PUBLIC; REVOKE TEMPORARY ON DATABASE postgres FROM PUBLIC`);
  const { start, events, warnings, warned, hasJobs } = await setUp(t, { role: 'feeder' });
  t.after(() => server.say('DROP OWNED BY feeder')); // a dump has no roles
  events.last = 100;
  const feed = start();
  const [, path] = await warned(/interrex fence postgres .* -c '(.*?)' -f -/);
  await server.say(`${path}; ${sql.postgres}`);
  const obey = async () => {
    const grants = /for ROLE, run: (.* TO ROLE)/.exec(warnings.at(-1))?.[1];
    if (grants) await server.say(grants.replaceAll('ROLE', 'feeder'));
    return feed.status().position === 100;
  };
  await until(obey, () => `the grants suffice: ${warnings.at(-1)}`);
  await feed.seek(99);
  await hasJobs([...upTo(100), 100]);
});

it('a feed names the missing migration, and starts after it', async (t) => {
  const { start, events, warned } = await setUp(t, { schema: 'later' });
  events.last = 1;
  const feed = start();
  await warned(/schema "later" is missing.*migrate: true/);
  const connection = { connectionString: server.url, schema: 'later', migrate: true };
  const migrating = new Queue('migrating', { connection }, createPostgresBackend);
  await migrating.waitUntilReady();
  await migrating.close();
  await until(() => feed.status().position === 1, 'the job is stored');
});

it('the command seeks, resets and unfences', async (t) => {
  const { start, events, command, warned, hasJobs, queue } = await setUp(t);
  start();
  events.last = 3;
  await hasJobs([1, 2, 3]);
  await command('--seek', '2');
  await hasJobs([1, 2, 3, 3]);
  await command('--reset');
  await hasJobs([1, 2, 3, 3, 1, 2, 3]);
  await server.say(
    `UPDATE bullmq.interrex_fences SET term = term + 1e12 WHERE resource LIKE '%${queue.name}%'`,
  );
  events.last = 4;
  await warned(/--unfence/);
  await command('--unfence');
  await hasJobs([1, 2, 3, 3, 1, 2, 3, 4]);
});

it('maxWaiting stops reading until jobs are gone', async (t) => {
  const { start, events, jobs, hasJobs, queue } = await setUp(t);
  start({ maxWaiting: 10 });
  events.last = 25;
  await hasJobs(upTo(10));
  await sleep(500);
  assert.deepEqual(await jobs(), upTo(10));
  await queue.drain();
  await hasJobs(upTo(20, 11));
});

it('a stream that lost its last entries is continued from the stored checkpoints', async (t) => {
  const streams = await startRedis();
  const redis = new Redis(streams.url);
  t.after(() => redis.quit().then(() => streams.stop()));
  const { start, hasJobs } = await setUp(t);
  const add = (numbers) => Promise.all(numbers.map((n) => redis.xadd('orders', `${n}-0`, 'n', n)));
  const toJobs = ({ fields }) => [{ name: 'order', data: Number(fields.n) }];
  const source = () => redisStream(redis, { key: 'orders' }, toJobs);
  const first = start({}, source());
  await until(() => first.status().isOwner, 'it runs');
  await first.seek(undefined);
  await add(upTo(300));
  await hasJobs(upTo(300));
  await first.stop();
  await redis.del('orders');
  await add([...upTo(200), 401, 402]);
  start({}, source());
  await hasJobs([...upTo(300), 401, 402]);
});

it('a restored dump is noticed, and its missing jobs are added again', async (t) => {
  const proxy = await startProxy(t, server.port);
  const { start, events, warned, hasJobs } = await setUp(t, { port: proxy.port });
  start();
  events.last = 3;
  await hasJobs(upTo(3));
  await server.dump();
  events.last = 6;
  await hasJobs(upTo(6));
  proxy.silence(); // or the election creates its schema first, and pg_restore fails
  await server.restore();
  proxy.restore();
  events.last = 7;
  await warned(/went back from position 6 to position 3/);
  await hasJobs(upTo(7));
});
