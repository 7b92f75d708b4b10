'use strict';
// The less usual ways to add through a view. Each is fenced, or refused before anything is stored.

const assert = require('node:assert/strict');
const { after, before, describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { claim } = require('interrex/bullmq');
const { freshName, leading, until } = require('../support/elections.js');
const { startRedis } = require('../support/redis.js');
const { Redis, load } = require('../queues/libraries.js');
const { SHARE, countOf, frozenAt, leadAgain } = require('../queues/members.js');

const FENCED = { code: 'FENCED' };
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
const place = () => ({ host: '127.0.0.1', port: server.port });
const closed = (t, queue) => (t.after(() => queue.close()), queue);
const clientOf = (queue) => (queue.backend ?? queue).client;

for (const copy of SHARE) {
  const { open, library, subpath } = load(copy);
  const Queue =
    library?.Queue ?? require(require.resolve(copy, { paths: [`${__dirname}/../queues`] }));
  const queueOf = (t, name = freshName('queue'), options) =>
    closed(t, open(name, place(), options));
  const instanceOf = (t, Class) =>
    closed(t, new Class(freshName('queue'), { [library ? 'connection' : 'redis']: place() }));

  describe(copy, () => {
    it('an add that was wrapped on the queue is refused, and one wrapped on the view is fenced', async (t) => {
      const [leader, wrapped, queue] = [await leaderOf(t), queueOf(t), queueOf(t)];
      const wrap = (it, add = it.add.bind(it)) => (it.add = (...job) => add(...job));
      wrap(wrapped);
      assert.throws(() => leader.fence(wrapped), refused(/its add was replaced.*on the view/));

      const former = frozenAt(leader).fence(queue);
      wrap(former);
      await leadAgain(leader);
      await claim(leader.fence(queue));
      await assert.rejects(former.add('job', {}), FENCED);
      assert.equal(await countOf(queue), 0);
    });

    it("a subclass's arrow or bound function is refused, and its other functions work", async (t) => {
      class Emails extends Queue {
        remind = async () => this.add('remind', {});
        greet = this.add.bind(this, 'greet');
        onApplicationShutdown = function () {
          return this.name;
        };
        remindTwice() {
          return Promise.all([this.remind(), this.remind()]);
        }
      }
      const [leader, queue] = [await leaderOf(t), instanceOf(t, Emails)];
      const view = leader.fence(queue);
      for (const name of ['remind', 'greet', 'remindTwice'])
        assert.throws(() => view[name]({}), refused(/^(remind|greet) can't be called.*method/));
      assert.equal(await countOf(view), 0);
      assert.equal(view.onApplicationShutdown(), queue.name);
      assert.ok((await queue.remind()) && (await view.add('job', {})));
    });

    it('an add that uses a #private field is refused, and other such fields do no harm', async (t) => {
      class Named extends Queue {
        #label = 'emails';
        get label() {
          return this.#label;
        }
      }
      class Counted extends Named {
        #adds = 0;
        add(...job) {
          return super.add(...job).finally(() => this.#adds++);
        }
      }
      const leader = await leaderOf(t);
      assert.throws(() => leader.fence(instanceOf(t, Counted)), refused(/add uses a #private/));
      assert.ok(await leader.fence(instanceOf(t, Named)).add('job', {}));
    });

    it("the library's lower entry points are fenced", async (t) => {
      const [leader, queue] = [await leaderOf(t), queueOf(t)];
      const { Job } = library ?? Queue;
      const repeat = { every: 3_600_000 };
      const ways = [
        (view) => Job.create(view, 'job', {}),
        (view) => Job.createBulk(view, [{ name: 'job', data: {}, opts: {} }]),
        library
          ? async (view) =>
              (await view.jobScheduler).upsertJobScheduler(
                freshName(),
                repeat,
                'job',
                {},
                {},
                { override: true },
              )
          : (view) => view.nextRepeatableJob(freshName(), {}, { repeat }, true),
      ];
      const former = frozenAt(leader).fence(queue);
      await leadAgain(leader);
      for (const add of ways) await add(leader.fence(queue));
      for (const add of ways) await assert.rejects(add(former), FENCED);
      assert.equal(await countOf(queue), ways.length);
    });

    it('adds that begin together keep their order and their own results', async (t) => {
      const [leader, queue] = [await leaderOf(t), queueOf(t)];
      const [view, former] = [leader.fence(queue), frozenAt(leader).fence(queue)];
      await view.add('job', {});
      const optsOf = (n) =>
        ({ 60: { delay: 60_000 }, 70: { jobId: 'own' }, 80: { jobId: 'own' } })[n];
      await redis.config('RESETSTAT');
      const jobs = await Promise.all(
        Array.from({ length: 120 }, (_, n) => view.add('job', { n }, optsOf(n))),
      );
      const [, reads] = /cmdstat_get:calls=(\d+)/.exec(await redis.info('commandstats'));
      assert.ok(reads < 20, `the register was read ${reads} times`);
      for (const [n, { id }] of jobs.entries())
        assert.equal((await queue.getJob(id)).data.n, n === 80 ? 70 : n);
      const waiting = await redis.lrange(queue.toKey('wait'), 0, -1);
      const due = jobs.filter((_, n) => n !== 60 && n !== 80);
      assert.deepEqual(
        waiting.reverse().slice(1),
        due.map(({ id }) => String(id)),
      );

      await leadAgain(leader);
      await claim(view);
      await Promise.all([1, 2, 3, 4].map(() => assert.rejects(former.add('job', {}), FENCED)));
      assert.equal(await countOf(queue), 120);
    });

    it('of adds that begin together, only the one that Redis refuses fails', async (t) => {
      const [leader, queue] = [await leaderOf(t), queueOf(t)];
      const view = leader.fence(queue);
      await view.add('job', {});
      await redis.set(queue.toKey('delayed'), 'not a sorted set');
      const adds = [{}, {}, { delay: 60_000 }, {}].map((opts) => view.add('job', {}, opts));
      const results = await Promise.allSettled(adds);
      assert.deepEqual(
        results.map(({ reason }) => reason && /WRONGTYPE/.test(reason.message)),
        [undefined, undefined, true, undefined],
      );
      assert.equal(await redis.llen(queue.toKey('wait')), 4);
    });

    it("adds that begin together are overtaken neither by the queue's own, nor by its close()", async (t) => {
      const [leader, queue] = [await leaderOf(t), queueOf(t)];
      const [view, other] = [leader.fence(queue), (await leaderOf(t)).fence(queue)];
      for (const it of [view, other, queue]) await it.add('job', {});
      const adders = [view, view, view, other, other, other, view, view, queue];
      const jobs = await Promise.all(adders.map((it) => it.add('job', {})));
      assert.deepEqual(
        jobs.map(({ id }) => Number(id)),
        adders.map((_, n) => 4 + n),
      );
      await Promise.all([...[1, 2, 3].map(() => view.add('job', {})), queue.close()]);
      assert.equal(await redis.llen(queue.toKey('wait')), 15);
    });

    it('a client with enableAutoPipelining adds while it collects other commands', async (t) => {
      const leader = await leaderOf(t);
      const queue = closed(t, open(freshName('queue'), { ...place(), enableAutoPipelining: true }));
      await queue.add('job', {});
      const collected = (await clientOf(queue)).ping();
      const view = leader.fence(queue);
      const bulk = [1, 2].map((data) => ({ name: 'job', data }));
      await Promise.all([
        collected,
        ...[1, 2, 3].map(() => view.add('job', {})),
        view.addBulk(bulk),
      ]);
      assert.equal(await countOf(queue), 6);
    });

    it('so does a feed on such a client', async (t) => {
      const leader = await leaderOf(t);
      const queue = closed(t, open(freshName('queue'), { ...place(), enableAutoPipelining: true }));
      const client = await clientOf(queue);
      require(subpath).feedQueue(queue, leader, { name: 'orders' }, async function* ({ after }) {
        if (after !== undefined) return;
        // While one pipeline waits for its answer, the next one stays open.
        void client.blpop(freshName(), 0.2);
        await sleep(20);
        void client.ping();
        yield { position: 1, jobs: [{ name: 'job', data: {} }] };
      });
      await until(async () => (await countOf(queue)) === 1, 'the job is queued');
      await leader.stop();
    });

    it("its client has the class of the queue's, and a pipeline is no transaction", async (t) => {
      const [leader, queue] = [await leaderOf(t), queueOf(t)];
      const [client, plain] = [await clientOf(leader.fence(queue)), await clientOf(queue)];
      assert.equal(client.constructor.name, plain.constructor.name);
      const [pong, [error]] = await client.pipeline().ping().get().exec();
      assert.deepEqual(pong, [null, 'PONG']);
      assert.match(error.message, /wrong number of arguments/);
    });

    if (!library) {
      it('a worker that processes through the view repeats its job on a standby too', async (t) => {
        const [leader, queue] = [await leaderOf(t), queueOf(t)];
        const view = leader.fence(queue);
        await view.add({}, { repeat: { every: 50 } });
        await leader.stop();
        let runs = 0;
        void view.process(async () => void runs++);
        await until(() => runs >= 3, 'it has repeated');
      });
      return;
    }

    const flowsOf = (t) => closed(t, new library.FlowProducer({ connection: place() }));
    for (const [what, [queueName, prefix]] of Object.entries({
      'hash tag': ['{emails}'],
      prefix: ['emails', 'mail'],
    }))
      it(`a flow is refused as a whole by the register of a child with another ${what}`, async (t) => {
        const [leader, flows] = [await leaderOf(t), flowsOf(t)];
        const [parent, child] = [`{${freshName()}}`, `${queueName}${freshName()}`];
        const queues = [queueOf(t, parent), queueOf(t, child, prefix && { prefix })];
        const children = [1, 2].map(() => ({ name: 'child', queueName: child, prefix }));
        const flow = { name: 'parent', queueName: parent, children };
        const former = frozenAt(leader).fence(flows);
        await former.add(flow);
        await leadAgain(leader);
        const formerView = frozenAt(leader).fence(queues[1]);
        await claim(leader.fence(queues[1]));
        await assert.rejects(former.add(flow), FENCED);
        await assert.rejects(former.addBulk([{ name: 'alone', queueName: parent }, flow]), FENCED);
        assert.deepEqual(await Promise.all(queues.map(countOf)), [1, 2]);

        await leadAgain(leader);
        await leader.fence(flows).add(flow);
        await assert.rejects(formerView.add('job', {}), FENCED, 'a flow raises all its registers');
      });

    it('flows over more registers than one call can pass are refused', async (t) => {
      const view = (await leaderOf(t)).fence(flowsOf(t));
      const tag = freshName();
      const flows = Array.from({ length: 65 }, (_, n) => ({
        name: 'job',
        queueName: `{${tag}-${n}}`,
      }));
      await assert.rejects(view.addBulk(flows), refused(/span 65 hash tags.*several calls/));
      assert.deepEqual(await redis.keys(`*${tag}-*`), []);
      assert.equal((await view.addBulk(flows.slice(1))).length, 64);
    });
  });
}
