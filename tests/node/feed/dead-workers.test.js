'use strict';
// What feed.lua makes of each library's real workers. The stored time stands for the problem, which tests/feed/cases.json
// follows to the command.

const assert = require('node:assert/strict');
const { after, before, describe, it } = require('node:test');
const { COPIES, Cluster, Redis, load } = require('../queues/libraries.js');
const { freshName, open, until } = require('../support/elections.js');
const { eventLog } = require('../support/feeds.js');
const { startNode, startRedis } = require('../support/redis.js');

const HOUR = 3_600_000;
const LONG_AGO = '1';

let server;
let shared;
before(async () => {
  server = await startRedis();
  shared = new Redis(server.url);
});
after(() => (shared.disconnect(), server.stop()));

/** Each event of the log is a job with the next of these options. */
async function site(t, copy, jobs, { redis = shared, connection, prefix = 'bull' } = {}) {
  const library = load(copy);
  const name = freshName();
  connection ??= { host: '127.0.0.1', port: server.port };
  const queue = library.open(name, connection, { prefix });
  const election = open(t, { name, url: server.url, profile: 'steady', timeout: 600_000 });
  const log = eventLog(0, (n) => ({
    position: n,
    jobs: [{ name: 'event', data: {}, opts: jobs[n - 1] }],
  }));
  const options = { name: 'orders', maxWaiting: 10_000 };
  const feed = require(library.subpath).feedQueue(queue, election, options, log.source);
  t.after(() => queue.close());
  await election.start();
  const key = queue.toKey('interrex:feed:orders:position');
  const stored = (field) => redis.hget(key, field);
  const since = () => stored('untakenAt');
  return {
    ...{ queue, stored, since },
    async add(count = 1) {
      const position = (feed.status().position ?? 0) + count;
      log.append(count);
      await until(() => feed.status().position === position, 'the jobs are added');
    },
    async backdate() {
      await until(since, 'no worker takes the due jobs');
      await redis.hset(key, 'untakenAt', LONG_AGO);
    },
    cleared: () => until(async () => (await since()) === '', 'the time is cleared'),
    work(run, given) {
      const worker = library.work(name, connection, run, { prefix, ...given });
      t.after(() => worker.close(true));
      return worker.on('error', () => {});
    },
  };
}

const forever = () => new Promise(() => {});

describe('due jobs', { concurrency: true }, () => {
  for (const copy of COPIES)
    describe(`of ${copy}`, { concurrency: true }, () => {
      it('stay untaken when others are put before them, but not in a paused queue', async (t) => {
        const jobs = [{ priority: 9 }, { priority: 1 }, { lifo: true }];
        const { add, backdate, cleared, queue, since, stored } = await site(t, copy, jobs);
        await add();
        await backdate();
        for (const id of ['2', '3']) {
          await add();
          await until(async () => (await stored('nextJob')) === id, `job ${id} is next`);
          assert.equal(await since(), LONG_AGO);
        }
        await queue.pause();
        await cleared();
        const resumedAt = Date.now();
        await queue.resume();
        assert.ok((await until(since, 'it counts again')) >= resumedAt);
      });

      it('include delayed ones only from their time', async (t) => {
        const { add, since, stored } = await site(t, copy, [{ delay: HOUR }, { delay: 1500 }]);
        const dueAt = Date.now() + 1500;
        await add(2);
        assert.ok((await until(since, 'one is due')) >= dueAt);
        assert.equal(await stored('nextJob'), '2');
      });

      it('may starve behind a long job, until its lock expires', async (t) => {
        const { add, backdate, cleared, queue, since, stored, work } = await site(t, copy, [
          {},
          { priority: 9 },
        ]);
        await add(2);
        await backdate();
        const worker = work(forever);
        await cleared();
        await worker.close(true);
        const running = await shared.lindex(queue.toKey('active'), 0);
        await shared.pexpire(queue.toKey(`${running}:lock`), 1);
        await until(since, 'the dead worker is noticed');
        await (await queue.getJob(running === '1' ? '2' : '1')).remove();
        await until(async () => (await stored('nextJob')) === running, 'its own job is due');
        assert.equal(await queue.getActiveCount(), 1);
      });

      it('are taken by a worker that comes and goes between two looks', async (t) => {
        const { add, backdate, queue, since, stored } = await site(t, copy, [{}, {}]);
        await add(2);
        await backdate();
        const { library } = load(copy);
        const connection = { host: '127.0.0.1', port: server.port };
        const worker = library ? new library.Worker(queue.name, null, { connection }) : queue;
        if (library) t.after(() => worker.close(true));
        const job = await worker.getNextJob('token');
        await (library
          ? job.moveToCompleted('', 'token', false)
          : job.moveToCompleted('', false, true));
        await until(async () => (await stored('nextJob')) === '2', 'the other job is next');
        assert.notEqual(await since(), LONG_AGO);
      });

      it('wait for a rate limit of an hour, while its workers live', async (t) => {
        const { add, backdate, cleared, queue, since, stored, work } = await site(t, copy, [
          {},
          {},
          {},
        ]);
        await add(2);
        await backdate();
        const worker = work(async () => {}, { limiter: { max: 1, duration: HOUR } });
        await until(async () => (await queue.getCompletedCount()) === 1, 'one job has run');
        await cleared();
        await until(() => stored('workersChecked'), 'the worker is seen');
        await worker.close(true);
        await add();
        assert.equal(await since(), '');
        await shared.pexpire(queue.toKey('stalled-check'), 1);
        await until(since, 'the dead worker is noticed');
      });
    });

  it('wait for a rate limit whose workers do not check for stalled jobs', async (t) => {
    const { add, backdate, cleared, queue, work } = await site(t, 'bullmq-6', [{}, {}]);
    await add(2);
    await backdate();
    work(async () => {}, { limiter: { max: 1, duration: HOUR }, skipStalledCheck: true });
    await until(async () => (await queue.getCompletedCount()) === 1, 'one job has run');
    await cleared();
    assert.equal(await queue.getWaitingCount(), 1);
  });

  it('wait for a rate limit after a deploy has switched that check off', async (t) => {
    const { add, backdate, cleared, queue, stored, work } = await site(t, 'bullmq-6', [{}, {}]);
    const former = work(async () => {});
    await until(() => stored('workersChecked'), 'the worker is seen');
    await former.close(true);
    await shared.del(queue.toKey('stalled-check'));
    await add(2);
    await backdate();
    work(async () => {}, { limiter: { max: 1, duration: HOUR }, skipStalledCheck: true });
    await until(async () => (await queue.getCompletedCount()) === 1, 'one job has run');
    await cleared();
    assert.equal(await stored('workersChecked'), '');
  });

  it('stay untaken after the workers have gone, although the application removes them', async (t) => {
    const { add, backdate, queue, since, stored, work } = await site(t, 'bullmq-6', [{}, {}]);
    const worker = work(async () => {});
    await until(() => stored('workersChecked'), 'the worker is seen');
    await worker.close(true);
    await shared.del(queue.toKey('stalled-check'));
    await add(2);
    await backdate();
    await queue.remove('1');
    await until(async () => (await stored('nextJob')) === '2', 'the other job is next');
    assert.equal(await since(), LONG_AGO);
  });

  it('are checked on a cluster', async (t) => {
    const node = await startNode();
    await node.command('CONFIG', 'SET', 'cluster-announce-ip', '127.0.0.1'); // a lone node has none
    const redis = new Cluster([{ host: '127.0.0.1', port: node.port }]);
    const place = { redis, connection: redis, prefix: '{bull}' };
    const { add, backdate, cleared, queue, work } = await site(t, 'bullmq-6', [{}, {}], place);
    await add(2);
    await backdate();
    work(forever);
    t.after(() => (redis.disconnect(), node.stop()));
    await cleared();
    assert.equal(await queue.getWaitingCount(), 1);
  });
});
