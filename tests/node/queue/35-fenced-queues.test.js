'use strict';
// Fenced queues, on each library that is supported: nobody but the leader adds a job, by whatever way, and Redis itself
// refuses one that was deposed after it was asked.

const assert = require('node:assert/strict');
const { after, afterEach, before, describe, it } = require('node:test');
const { FencedError, print, redis: fence } = require('interrex/fence');
const { freshName, leading, started, until } = require('../support/elections.js');
const { startRedis } = require('../support/redis.js');
const { COPIES, Redis, load } = require('../queues/libraries.js');
const { frozenAt } = require('../queues/members.js');
const { play } = require('../queues/rounds.js');
const { IN_FULL } = require('../support/share.js');

let server;
let redis;
const open = [];
before(async () => {
  server = await startRedis();
  redis = new Redis(server.port);
});
afterEach(() => Promise.all(open.splice(0).map((queue) => queue.close())));
after(() => {
  redis.disconnect();
  return server.stop();
});

const NOT_LEADER = { code: 'NOT_LEADER' };
const FENCED = { code: 'FENCED', name: 'FencedError' };

for (const copy of COPIES) {
  const { open: make, work, subpath } = load(copy);
  const { claim, during, origin, resourceOf } = require(subpath);
  const isBull = subpath === 'interrex/bull';

  const queueOf = (election, name = freshName('queue'), options, fencing) => {
    const queue = make(name, { host: '127.0.0.1', port: server.port }, options);
    queue.on('error', () => {});
    open.push(queue);
    return election ? election.fence(queue, fencing) : queue;
  };
  const electionOf = () => ({ name: freshName(), url: server.url, takeover: 'fast' });

  /** Every way in which jobs come into a queue. */
  const ways = {
    add: (queue) => queue.add('job', { n: 1 }),
    delayed: (queue) => queue.add('job', { n: 1 }, { delay: 60_000 }),
    prioritised: (queue) => queue.add('job', { n: 1 }, { priority: 3 }),
    bulk: (queue) =>
      queue.addBulk([
        { name: 'job', data: { n: 1 } },
        { name: 'job', data: { n: 2 } },
      ]),
    ...(copy !== 'bullmq-6' && {
      repeatable: (queue) => queue.add('job', { n: 1 }, { repeat: { every: 60_000 } }),
    }),
    ...(!isBull && {
      scheduler: (queue) => queue.upsertJobScheduler('report', { every: 60_000 }, { name: 'job' }),
    }),
  };
  const countOf = async (queue) => {
    const counts = await queue.getJobCounts();
    return Object.values(counts).reduce((sum, count) => sum + count, 0);
  };

  describe(copy, () => {
    for (const [way, add] of Object.entries(ways)) {
      it(`${way}: the leader alone, and Redis refuses one that was deposed meanwhile`, async (t) => {
        const options = electionOf();
        const leader = await leading(t, options);
        const follower = await started(t, options);
        const queue = queueOf(leader);
        const other = queueOf(follower, queue.name);

        await assert.rejects(add(other), NOT_LEADER);
        assert.equal(await countOf(queue), 0);
        const added = await add(queue);
        for (const job of [added].flat()) assert.ok(job.id);
        const count = await countOf(queue);
        assert.ok(count > 0);

        const paused = queueOf(frozenAt(leader), queue.name);
        await leader.resign();
        await follower.whenLeader();
        await claim(other);
        await assert.rejects(add(paused), (error) => {
          assert.ok(error instanceof FencedError);
          assert.match(error.message, /has seen a write of term \d+: the leader of term \d+/);
          return true;
        });
        assert.equal(await countOf(queue), count, 'a refused add leaves nothing');
        assert.ok(await add(other));
      });
    }

    it('a new leader that has claimed the queue finds nothing new from an earlier one', async (t) => {
      const leader = await leading(t, electionOf());
      const queue = queueOf(leader, undefined, {}, null);
      const paused = queueOf(frozenAt(leader), queue.name);
      await paused.add('job', {});
      await leader.resign();
      await leader.whenLeader();
      await paused.add('job', {}); // nobody has written since
      await claim(queue);
      await assert.rejects(paused.add('job', {}), FENCED);
      await assert.rejects(claim(paused), FENCED);
      assert.equal(await countOf(queue), 2);
    });

    it('what is added during a leadership belongs to that one, whoever leads by then', async (t) => {
      const leader = await leading(t, electionOf());
      const queue = queueOf(leader);
      const first = await leader.whenLeader();
      assert.ok(await during(first, () => queue.add('job', {})));
      await leader.resign();
      const second = await leader.whenLeader();
      await assert.rejects(
        during(first, () => queue.add('job', {})),
        {
          ...NOT_LEADER,
          message: /its leadership of term \d+ is over/,
        },
      );
      assert.ok(await during(second, () => queue.add('job', {})));
      assert.throws(() => during(leader, () => {}), { code: 'ERR_INVALID_ARG_TYPE' });
    });

    it('an add has the token of the moment at which it was called, not at which it is sent', async (t) => {
      const leader = await leading(t, electionOf());
      const member = frozenAt(leader);
      const queue = queueOf(member);
      await leader.resign();
      await leader.whenLeader();
      await claim(queueOf(leader, queue.name));
      const adding = queue.add('job', {});
      member.token = leader.token;
      await assert.rejects(adding, FENCED);
      assert.ok(await queue.add('job', {}));
    });

    it('a slot that reads alike for different things is refused, and adds nothing', async (t) => {
      const leader = await leading(t, electionOf());
      const queue = queueOf(leader, undefined, {}, { slot: (name, { slot }) => slot });
      for (const slot of ['', {}, [7], true, NaN, new Date(), Promise.resolve('a')]) {
        await assert.rejects(
          async () => queue.add('job', { slot }),
          /^TypeError.*the slot of the job "job" is/,
        );
      }
      assert.equal(await countOf(queue), 0);
    });

    it('a worker learns under which leadership a job was added, and a slot is filled once', async (t) => {
      const leader = await leading(t, electionOf());
      const { name } = leader.toJSON();
      const slot = (job, data) => data.invoice;
      const queue = queueOf(leader, undefined, {}, { slot });
      const { id } = await queue.add('job', { invoice: 'a:7' });
      assert.equal(id, `${name}-a%3A7`);
      assert.equal((await queue.add('job', { invoice: 'a:7' })).id, id);
      await queue.addBulk([7, 8, 8].map((invoice) => ({ name: 'job', data: { invoice } })));
      await queue.add('job', { invoice: 9 }, { jobId: 'mine' });
      await queueOf(null, queue.name).add('job', { invoice: 10 });
      assert.equal(await countOf(queue), 5);

      const seen = [];
      const connection = { host: '127.0.0.1', port: server.port };
      open.push(work(queue.name, connection, async (job) => seen.push([job.id, origin(job)])));
      await until(() => seen.length === 5, 'all are worked on');
      const { term, incarnation } = leader.token;
      for (const [job, from] of seen)
        assert.deepEqual(from, /^\d+$/.test(job) ? null : { election: name, term, incarnation });
    });

    it('data that JSON can not carry is a TypeError, and adds nothing', async (t) => {
      const queue = queueOf(await leading(t, electionOf()));
      const circle = {};
      circle.circle = circle;
      for (const data of [() => {}, 7n, Symbol('x'), { n: 7n }, circle]) {
        await assert.rejects(queue.add('job', data), TypeError);
        const jobs = [
          { name: 'job', data: {} },
          { name: 'job', data },
        ];
        await assert.rejects(queue.addBulk(jobs), TypeError);
      }
      assert.equal(await countOf(queue), 0);
    });

    it('a bulk of which Redis refuses a job rejects, whatever the reason', async (t) => {
      const queue = queueOf(await leading(t, electionOf()));
      await queue.add('job', {});
      await redis.set(queue.toKey('wait'), 'no list');
      await assert.rejects(queue.addBulk([{ name: 'job', data: {} }]), /WRONGTYPE/);
      await redis.del(queue.toKey('wait'));
    });

    it('other queues of the same client, and whoever works, need no leader', async (t) => {
      const client = new Redis(server.port, { maxRetriesPerRequest: null });
      t.after(() => client.disconnect());
      const election = await started(t, { ...electionOf(), candidate: false });
      const shared = isBull
        ? {
            createClient: (type) =>
              type === 'client'
                ? client
                : new Redis(server.port, { maxRetriesPerRequest: null, enableReadyCheck: false }),
          }
        : { connection: client };
      const queue = queueOf(election, undefined, shared);
      const free = queueOf(null, undefined, shared);
      await assert.rejects(queue.add('job', {}), NOT_LEADER);
      assert.ok((await free.add('job', {})).id);
      await redis.script('FLUSH');
      await assert.rejects(queue.add('job', {}), NOT_LEADER);
      assert.ok((await free.add('job', {})).id);
    });

    it('scripts that Redis has forgotten come back with their fence', async (t) => {
      const leader = await leading(t, electionOf());
      const queue = queueOf(leader);
      const paused = queueOf(frozenAt(leader), queue.name);
      await Promise.all([queue.add('job', {}), paused.add('job', {})]);
      await redis.script('FLUSH');
      assert.ok((await queue.add('job', {})).id);
      await leader.resign();
      await leader.whenLeader();
      await claim(queue);
      await redis.script('FLUSH');
      await assert.rejects(paused.add('job', {}), FENCED);
      assert.equal(await countOf(queue), 3);
    });

    it('the election may be held elsewhere; a script of one’s own stands behind the same fence', async (t) => {
      const leader = await leading(t, { name: freshName(), url: 'memory:' });
      const queue = queueOf(leader, undefined, { prefix: 'app' });
      const resource = resourceOf(queue);
      assert.equal(resource, `app:${leader.toJSON().name}@memory`);
      const { token } = leader;
      await queue.add('job', {});
      assert.equal(await redis.get(fence.key(resource)), print(token));
      const later = { ...token, term: token.term + 1 };
      await fence.run(redis, { resource, token: later, script: 'return 1' });
      await assert.rejects(queue.add('job', {}), FENCED);
    });

    it('what can not be fenced is refused at once', async (t) => {
      const [one, two] = [await leading(t, electionOf()), await leading(t, electionOf())];
      const queue = queueOf(one);
      assert.equal(one.fence(queue), queue);
      const CONFIG = { code: 'CONFIG' };
      assert.throws(() => two.fence(queue), { ...CONFIG, message: /another election/ });
      assert.throws(() => one.fence({}), { ...CONFIG, message: /can't be fenced/ });
      assert.throws(() => one.fence(queueOf(null), { slott: 1 }), {
        ...CONFIG,
        message: /"slot"/,
      });
      assert.throws(() => resourceOf(queueOf(null)), { ...CONFIG, message: /not fenced/ });
    });

    if (IN_FULL ? !copy.endsWith('-first') : copy === 'bullmq-6') {
      it('killed, stopped, cut off: nothing lost, nothing doubled, nothing stale', async (t) => {
        const { jobs, ...counts } = await play(t, { copy, rounds: 6 });
        assert.ok(jobs > 0);
        assert.deepEqual(counts, { lost: 0, doubled: 0, stale: 0, fenced: 2 });
      });
    }
  });
}
