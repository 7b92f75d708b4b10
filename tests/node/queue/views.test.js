'use strict';
// election.fence(queue): only the leader adds through the view, and the queue itself stays as it is.

const assert = require('node:assert/strict');
const { after, before, describe, it, mock } = require('node:test');
const { Election } = require('interrex');
const { claim, during, feedQueue, origin, resourceOf } = require('interrex/bullmq');
const { TestElection, TestPartitions } = require('interrex/testing');
const { freshName, leading, until } = require('../support/elections.js');
const { startProxy } = require('../support/proxy.js');
const { startRedis } = require('../support/redis.js');
const { Redis, load } = require('../queues/libraries.js');
const { SHARE, countOf, frozenAt, leadAgain, overtake } = require('../queues/members.js');

const NOT_LEADER = { code: 'NOT_LEADER' };
const FENCED = { code: 'FENCED', name: 'FencedError' };
const refused = (message) => ({ code: 'CONFIG', message });

let server;
let redis;
before(async () => {
  server = await startRedis();
  redis = new Redis(server.port);
});
after(() => {
  redis.disconnect();
  return server.stop();
});

const leaderOf = (t) => leading(t, { name: freshName(), url: 'memory:' });
const standbyOf = (leader) => new Election({ name: leader.toJSON().name, url: 'memory:' });
const connections = async () => (await redis.client('LIST')).trim().split('\n').length;

/** As @nestjs/observe hands out every provider: a method ignores the object that it is called on. */
const instrumented = (queue) =>
  new Proxy(queue, {
    get(target, key) {
      const value = target[key];
      const isMethod = typeof value === 'function' && !/^class\b/.test(value);
      return isMethod && key !== 'constructor' ? value.bind(target) : value;
    },
  });

for (const copy of SHARE) {
  const { open, work, library, subpath } = load(copy);
  const place = () => ({ host: '127.0.0.1', port: server.port });
  const closed = (t, queue) => (t.after(() => queue.close()), queue);
  const queueOf = (t) => closed(t, open(freshName('queue'), place()));
  let schedules = 0;
  const ways = {
    add: (queue) => queue.add('job', {}),
    delayed: (queue) => queue.add('job', {}, { delay: 60_000 }),
    bulk: (queue) => queue.addBulk([1, 2].map((data) => ({ name: 'job', data }))),
    ...(copy !== 'bullmq-6' && {
      repeatable: (queue) => queue.add(`job${schedules++}`, {}, { repeat: { every: 3_600_000 } }),
    }),
    ...(library && {
      scheduler: (queue) => queue.upsertJobScheduler(`job${schedules++}`, { pattern: '0 0 1 1 *' }),
    }),
  };

  describe(copy, () => {
    for (const [way, add] of Object.entries(ways))
      for (const provide of [(queue) => queue, instrumented])
        it(`${way}${provide.name && ', instrumented'}: the view is fenced, and the queue is not`, async (t) => {
          const [leader, queue] = [await leaderOf(t), provide(queueOf(t))];
          await add(queue); // so that it has the parts which it makes on first use
          const [view, former] = [leader.fence(queue), frozenAt(leader).fence(queue)];
          assert.ok(await add(former));
          await leadAgain(leader);
          assert.ok(await add(view));
          const count = await countOf(queue);
          await assert.rejects(add(former), FENCED);
          await assert.rejects(add(standbyOf(leader).fence(queue)), NOT_LEADER);
          assert.equal(await countOf(view), count);

          await leader.stop();
          const [job] = [await add(queue)].flat();
          assert.equal(origin(job), null);
          assert.ok((await countOf(queue)) > count);
        });

    it('with Redis 50 ms away, no add in flight follows a job of the successor', async (t) => {
      const { port } = await startProxy(t, server.port, 25);
      const [leader, near] = [await leaderOf(t), queueOf(t)];
      const far = open(near.name, { ...place(), port });
      await overtake(leader, far, near).finally(() => far.close());
    });

    it('a worker gets its jobs, with their origin and the default options', async (t) => {
      const leader = await leaderOf(t);
      const defaultJobOptions = { attempts: 4 };
      const queue = closed(t, open(freshName('queue'), place(), { defaultJobOptions }));
      const view = leader.fence(queue, { slot: (_, { n }) => n });
      for (const n of [1, 1, 2]) await view.add('job', { n });
      assert.equal(await countOf(queue), 2);
      const jobs = [];
      closed(
        t,
        work(queue.name, place(), async (job) => void jobs.push(job)),
      );
      await until(() => jobs.length === 2, 'both have run');
      assert.equal(jobs[0].opts.attempts, 4);
      assert.deepEqual(origin(jobs[0]), { election: leader.toJSON().name, ...leader.token });
    });

    for (const closes of ['queue', 'view'])
      it(`it opens no connection, and closing the ${closes} closes both`, async (t) => {
        await until(async () => (await connections()) === 1, 'earlier tests have closed theirs');
        const [leader, queue] = [await leaderOf(t), open(freshName('queue'), place())];
        await queue.add('job', {});
        const view = leader.fence(queue);
        for (const add of Object.values(ways)) await add(view);
        assert.equal(await connections(), 2);
        await { queue, view }[closes].close();
        assert.ok(queue.closing && view.closing);
        await until(async () => (await connections()) === 1, 'the connection is closed');
      });

    it("it has the queue's class, state and listeners", async (t) => {
      const [leader, queue] = [await leaderOf(t), queueOf(t)];
      const view = leader.fence(queue);
      assert.ok(view instanceof queue.constructor);
      assert.equal(view.name, queue.name);
      const listener = mock.fn();
      assert.equal(view.on('error', listener), view);
      queue.emit('error', new Error('lost'));
      assert.equal(listener.mock.callCount(), 1);
      await view.pause();
      assert.equal(await queue.isPaused(), true);
    });

    it("a subclass's own way to add is fenced too", async (t) => {
      const queue = queueOf(t);
      class Emails extends queue.constructor {
        remind() {
          return this.add('remind', {});
        }
      }
      Object.setPrototypeOf(queue, Emails.prototype);
      await assert.rejects(
        standbyOf(await leaderOf(t))
          .fence(queue)
          .remind(),
        NOT_LEADER,
      );
      assert.ok(await queue.remind());
    });

    it('tracing that patches the class later sees its adds', async (t) => {
      const [leader, queue] = [await leaderOf(t), queueOf(t)];
      const view = leader.fence(queue);
      const add = t.mock.method(Object.getPrototypeOf(queue), 'add');
      await view.add('job', {});
      assert.equal(add.mock.callCount(), 1);
    });

    it('claim, during and resourceOf work with it, and not with the queue', async (t) => {
      const [leader, queue] = [await leaderOf(t), queueOf(t)];
      const [view, former] = [leader.fence(queue), frozenAt(leader).fence(queue)];
      const earlier = await leader.whenLeader();
      await leadAgain(leader);
      await claim(view);
      await assert.rejects(former.add('job', {}), FENCED);
      await assert.rejects(
        during(earlier, () => view.add('job', {})),
        NOT_LEADER,
      );
      assert.equal(resourceOf(view), `bull:${leader.toJSON().name}@memory`);
      assert.throws(() => resourceOf(queue), refused(/not fenced.*election\.fence/));
    });

    it('a view is fenced once, and another election takes the queue itself', async (t) => {
      const [leader, queue] = [await leaderOf(t), queueOf(t)];
      const [view, other] = [leader.fence(queue), await leaderOf(t)];
      assert.equal(leader.fence(view, { chunk: undefined }), view);
      assert.throws(() => leader.fence(view, { slot: () => 7 }), refused(/already fenced/));
      assert.throws(() => other.fence(view), refused(/another election/));
      assert.throws(
        () => standbyOf(leader).fence(standbyOf(leader).fence(queue)),
        refused(/another election/),
      );
      assert.equal(origin(await other.fence(queue).add('job', {})).election, other.toJSON().name);
    });

    it('asking again gives the same view, unless the options differ', async (t) => {
      const [leader, queue] = [await leaderOf(t), queueOf(t)];
      await countOf(queue); // BullMQ 5 can leave a rejection unhandled if it is closed while it connects
      assert.equal(leader.fence(queue), leader.fence(queue));
      assert.notEqual(leader.fence(queue), leader.fence(queue, { chunk: 2 }));
      assert.throws(() => leader.fence(queue, { chunks: 2 }), refused(/chunks/));
    });

    it('a feed takes a view as it takes the queue', async (t) => {
      const [leader, queue] = [await leaderOf(t), queueOf(t)];
      require(subpath).feedQueue(
        leader.fence(queue),
        leader,
        { name: 'orders' },
        async function* ({ after }) {
          if (after === undefined) yield { position: 1, jobs: [{ name: 'job', data: {} }] };
        },
      );
      await until(async () => (await countOf(queue)) === 1, 'the job is queued');
      await leader.stop();
    });

    if (library)
      it('a flow producer has a view too', async (t) => {
        const [leader, queue] = [await leaderOf(t), queueOf(t)];
        const flows = instrumented(closed(t, new library.FlowProducer({ connection: place() })));
        const node = { name: 'job', queueName: queue.name };
        const flow = { ...node, children: [node] };
        await flows.add(flow);
        const former = frozenAt(leader).fence(flows);
        await leadAgain(leader);
        await leader.fence(flows).addBulk([flow]);
        await assert.rejects(former.add(flow), FENCED);
        await assert.rejects(former.addBulk([flow]), FENCED);
        await assert.rejects(standbyOf(leader).fence(flows).add(flow), NOT_LEADER);
        await leader.stop();
        await flows.add(flow);
        assert.equal(await countOf(queue), 6);
      });
  });
}

describe('a mock', () => {
  const doubleOf = (t) => {
    const election = new TestElection();
    t.after(() => election.stop());
    return election;
  };
  /** As jest-mock-extended and @golevelup/ts-jest make them: every property is a function. */
  const automatic = () => {
    const made = {};
    return new Proxy({}, { get: (_, key) => (made[key] ??= mock.fn(async () => 'added')) });
  };
  const handmade = () => ({ add: mock.fn(async () => 'added'), getJobCounts: mock.fn() });

  for (const make of [handmade, automatic])
    it(`${make.name}: it gets the producer's arguments, only while the test double leads`, async (t) => {
      const [election, queue] = [doubleOf(t), make()];
      const view = election.fence(queue, { slot: () => 7 });
      await assert.rejects(view.add('remind', {}), NOT_LEADER);
      await assert.rejects(claim(view), NOT_LEADER);
      await election.elect();
      await claim(view);
      assert.equal(await view.add('remind', { customer: 7 }), 'added');
      await election.depose();
      await assert.rejects(view.add('remind', {}), NOT_LEADER);
      assert.deepEqual(
        queue.add.mock.calls.map((call) => call.arguments),
        [['remind', { customer: 7 }]],
      );
      assert.equal(view.add.mock.callCount(), 1);
    });

  it('a fake keeps its own state', async (t) => {
    class Fake {
      #jobs = [];
      add(name) {
        this.#jobs.push(name);
      }
      close() {
        this.left = this.#jobs;
      }
    }
    const [election, queue] = [doubleOf(t), new Fake()];
    await election.elect();
    const view = election.fence(queue);
    await view.add('remind');
    view.close();
    assert.deepEqual(queue.left, ['remind']);
  });

  it('a method that the test replaces later is the one that is called', async (t) => {
    const [election, queue] = [doubleOf(t), handmade()];
    const view = election.fence(queue);
    await election.elect();
    queue.add = () => Promise.reject(new Error('Redis is down'));
    await assert.rejects(view.add('remind', {}), /Redis is down/);
  });

  it("a partition of a test group takes one, and so does a double's feed", async (t) => {
    const group = new TestPartitions({ partitions: 2 });
    t.after(() => group.stop());
    await group.assign(0);
    assert.equal(await group.election(0).fence(handmade()).add('job'), 'added');
    await assert.rejects(group.election(1).fence(handmade()).add('job'), NOT_LEADER);

    const [election, queue] = [doubleOf(t), automatic()];
    feedQueue(election.fence(queue), election, { name: 'orders' }, async function* ({ after }) {
      if (after === undefined) yield { position: 1, jobs: [{ name: 'job', data: {} }] };
    });
    await election.elect();
    await until(() => queue.addBulk.mock.callCount() === 1, 'the job is queued');
  });

  it('a real election refuses it, and a double refuses what is no object', async (t) => {
    const leader = await leaderOf(t);
    for (const queue of [handmade(), automatic()])
      assert.throws(() => leader.fence(queue), refused(/A mock needs a TestElection/));
    assert.throws(() => doubleOf(t).fence(undefined), refused(/it is undefined/));
  });
});
