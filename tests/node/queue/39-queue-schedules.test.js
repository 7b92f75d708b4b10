'use strict';
// Schedules of a fenced queue across a handover: an unchanged one keeps its due job, a changed or broken one is written, and
// the recipe of docs/guides/bull-recipes.md outlives a failed call.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { after, before, describe, it } = require('node:test');
const { inspect } = require('node:util');
const { freshName, leading, open: electionOf, until } = require('../support/elections.js');
const { startRedis } = require('../support/redis.js');
const { COPIES, Redis, load } = require('../queues/libraries.js');
const { countOf, frozenAt, leadAgain } = require('../queues/members.js');

const YEARLY = '0 6 1 1 *';
const HOUR = 3_600_000;

let server;
let redis;
let connection;
before(async () => {
  server = await startRedis();
  redis = new Redis(server.port);
  connection = { host: '127.0.0.1', port: server.port };
});
after(() => {
  redis.disconnect();
  return server.stop();
});

const memory = () => ({ name: freshName(), url: 'memory:', timeout: 60_000 });

const scheduler = (queue, repeat, { name = 'report', data = {}, opts } = {}) =>
  queue.upsertJobScheduler('report', repeat, { name, data, opts });
const repeatable = (queue, repeat, { name = 'report', data = {}, opts } = {}) =>
  queue.add(name, data, { ...opts, repeat });
const ofBull = (queue, { pattern, ...repeat }) => repeatable(queue, { cron: pattern, ...repeat });

for (const copy of COPIES) {
  const { open, work, subpath } = load(copy);
  const { origin } = require(subpath);
  const isBull = subpath === 'interrex/bull';
  const ways = isBull ? { ofBull } : { scheduler, ...(copy !== 'bullmq-6' && { repeatable }) };

  const queueOf = (t, election, name = freshName('queue'), options) => {
    const queue = open(name, connection, options);
    t.after(() => queue.close());
    return election ? election.fence(queue) : queue;
  };
  /** The ids of the jobs that a worker gets, once `count` have completed. */
  const worked = async (queue, count) => {
    const ids = [];
    const worker = work(queue.name, connection, async () => {});
    worker.on('completed', ({ id }) => ids.push(id));
    try {
      await until(() => ids.length >= count, 'the worker gets its jobs');
    } finally {
      await worker.close();
    }
    return ids;
  };

  describe(copy, () => {
    for (const [way, write] of Object.entries(ways)) {
      it(`${way}: a job that is due at a handover runs, once`, async (t) => {
        const leader = await leading(t, memory());
        const queue = queueOf(t, leader);
        const repeat = { pattern: YEARLY };
        // Written a year ago, so its job is due and no worker has taken it.
        const then = Date.now() - 366 * 24 * HOUR;
        await countOf(queue);
        const clock = t.mock.method(Date, 'now', () => then);
        const due = await write(queue, repeat).finally(() => clock.mock.restore());
        await leadAgain(leader);
        await write(queue, repeat);
        assert.ok(await queue.getJob(due.id), 'the due job is still there');
        assert.deepEqual(await worked(queue, 1), [due.id]);
        const next = await queue.getDelayed();
        assert.ok(next.some(({ opts }) => opts.prevMillis > Date.now()));
        assert.equal(new Set(next.map(({ id }) => id)).size, next.length);
      });
      if (isBull) continue;

      it(`${way}: an unchanged one is not written, however it is spelled`, async (t) => {
        const leader = await leading(t, memory());
        const endDate = new Date(Date.now() + 20_000 * HOUR);
        const opts = { backoff: 5, removeOnFail: { count: 3 }, keepLogs: 2, priority: 2 };
        const repeats = [
          { pattern: YEARLY, tz: 'Asia/Tokyo', limit: 9, endDate },
          { pattern: YEARLY, startDate: new Date(Date.now() - HOUR) },
          { pattern: YEARLY, immediately: true },
          { every: 10_000 * HOUR },
          { every: 10_000 * HOUR, offset: 500 },
        ];
        for (const repeat of repeats) {
          const defaults = { defaultJobOptions: { attempts: 3 } };
          const plain = queueOf(t, null, undefined, defaults);
          const first = await write(plain, repeat, { data: { a: [], b: new Date(0) }, opts });
          const again = await write(queueOf(t, leader, plain.name, defaults), repeat, {
            data: { b: new Date(0).toISOString(), a: [], c: undefined },
            opts: { ...opts, backoff: { type: 'fixed', delay: 5 } },
          });
          assert.equal(again.id, first.id, JSON.stringify(repeat));
          assert.equal(origin(again), null, JSON.stringify(repeat));
          assert.equal(await redis.get(plain.toKey('id')), '1', 'no second job was made');
        }
      });

      it(`${way}: a changed one is written as on a plain queue`, async (t) => {
        const leader = await leading(t, memory());
        const repeat = { pattern: YEARLY };
        const later = Date.now() + 20_000 * HOUR;
        const steps = [
          [repeat],
          [repeat, { data: { to: [] } }],
          [repeat, { data: { to: {} } }],
          [repeat, { opts: { attempts: 2 } }],
          [repeat, { name: 'other' }],
          [repeat],
          [{ ...repeat, limit: 2 }],
          [{ ...repeat, tz: 'Asia/Tokyo' }],
          [{ ...repeat, endDate: later }],
          [{ ...repeat, startDate: later }],
          [repeat],
          [{ pattern: '0 7 1 1 *' }],
        ];
        const [plain, fenced] = [queueOf(t, null), queueOf(t, leader)];
        const stateOf = async (queue) =>
          (await queue.getDelayed())
            .map(({ id, name, data, opts }) =>
              JSON.stringify([id, name, data, opts.attempts, opts.repeat.limit]),
            )
            .sort();
        for (const step of steps) {
          for (const queue of [plain, fenced]) await write(queue, ...step);
          assert.deepEqual(await stateOf(fenced), await stateOf(plain), JSON.stringify(step));
        }
      });

      it(`${way}: one that a worker has advanced is unchanged`, async (t) => {
        const leader = await leading(t, memory());
        const queue = queueOf(t, leader);
        const schedule = [{ pattern: YEARLY, immediately: true }, { opts: { attempts: 2 } }];
        const first = await write(queue, ...schedule);
        await worked(queue, 1);
        await leadAgain(leader);
        const next = await write(queue, ...schedule);
        assert.equal(next.opts.repeat.count, 2);
        assert.deepEqual(origin(next), origin(first));
      });

      it(`${way}: one that lost its job is written again, but not by a deposed leader`, async (t) => {
        const leader = await leading(t, memory());
        const queue = queueOf(t, leader);
        const paused = queueOf(t, frozenAt(leader), queue.name);
        const repeat = { pattern: YEARLY };
        const { id } = await write(queue, repeat);
        await leadAgain(leader);
        await write(queue, repeat); // changes nothing, and claims the queue
        await assert.rejects(write(paused, repeat), { code: 'FENCED' });
        await redis.del(queue.toKey(id), queue.toKey('delayed'));
        await write(queue, repeat);
        assert.equal(origin((await queue.getDelayed())[0]).term, leader.term);
      });
    }
    if (isBull) return;

    it('of overlapping calls the last one counts', async (t) => {
      const queue = queueOf(t, await leading(t, memory()));
      const write = (n) => scheduler(queue, { pattern: YEARLY }, { data: { n } });
      await write(1);
      await Promise.all([write(2), write(1)]);
      assert.deepEqual((await queue.getDelayed())[0].data, { n: 1 });
    });

    it('a schedule that a worker has advanced, or ended at its limit, is unchanged', async (t) => {
      const leader = await leading(t, memory());
      // The first BullMQ 5 keeps no count of a schedule whose job is gone.
      const removals = copy.endsWith('-first') ? [false] : [false, true];
      const cases = [[9, true], ...removals.map((removes) => [1, removes])];
      for (const [limit, removeOnComplete] of cases) {
        const queue = queueOf(t, leader);
        const repeat = { pattern: YEARLY, immediately: true, limit };
        const write = () => scheduler(queue, repeat, { opts: { removeOnComplete } });
        await write();
        await worked(queue, 1);
        const made = await redis.get(queue.toKey('id'));
        await leadAgain(leader);
        assert.match((await write()).id, /^repeat:report:\d+$/);
        assert.equal(await redis.get(queue.toKey('id')), made, `limit ${limit}`);
      }
    });
  });
}

it('the recipe of the manual writes its schedule although the first call fails', async (t) => {
  const page = fs.readFileSync(
    path.join(__dirname, '../../../docs/guides/bull-recipes.md'),
    'utf8',
  );
  const [, recipe] = /## One schedule for many replicas[^]*?```js\n([^]*?)```/.exec(page);
  const election = electionOf(t, memory());
  const queue = load('bullmq-6').open(freshName('queue'), connection);
  t.after(() => queue.close());
  await queue.getVersion();
  const logged = [];
  election.on('error', (error) => logged.push(inspect(error)));
  const hurried = recipe.replace('60_000', '200');
  new Function('election', 'queue', hurried)(election, election.fence(queue));

  await redis.config('SET', 'maxmemory', '1');
  await election.start();
  await until(() => logged.length > 0, 'the failure is logged');
  await redis.config('SET', 'maxmemory', '0');
  assert.match(logged[0], /OOM/);
  await until(() => queue.getJobScheduler('report'), 'the schedule is there');
  assert.equal(await queue.getDelayedCount(), 1);
});
