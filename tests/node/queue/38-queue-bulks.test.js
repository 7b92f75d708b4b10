'use strict';
// Bulks of a fenced queue: one transaction by default, and with `chunk` many, each fenced, whose failure tells what was added.

const assert = require('node:assert/strict');
const { after, before, describe, it } = require('node:test');
const { FencedError, redis: fence } = require('interrex/fence');
const { freshName, leading, namesOf } = require('../support/elections.js');
const { startRedis } = require('../support/redis.js');
const { Redis, load } = require('../queues/libraries.js');
const { SHARE, countOf, frozenAt } = require('../queues/members.js');
const { IN_FULL } = require('../support/share.js');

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

const jobsOf = (length) => Array.from({ length }, (_, n) => ({ name: 'job', data: { n } }));
const numbersOf = (jobs) => jobs.map(({ data }) => data.n);
const leaderOf = (t) => leading(t, { name: freshName(), url: 'memory:', timeout: 60_000 });

/** How many atomic calls Redis ran during `work`: transactions, or else scripts that each read the register once. */
async function transactionsOf(work) {
  await redis.config('RESETSTAT');
  await work();
  const calls = await redis.info('commandstats');
  return Number(
    (/cmdstat_exec:calls=(\d+)/.exec(calls) ?? /cmdstat_get:calls=(\d+)/.exec(calls))[1],
  );
}

for (const copy of SHARE) {
  const { open, subpath } = load(copy);
  const { resourceOf } = require(subpath);
  const plainOf = (t) => {
    const queue = open(freshName('queue'), { host: '127.0.0.1', port: server.port });
    t.after(async () => {
      await countOf(queue); // Bull asks something at once, which close() would interrupt
      await queue.close();
    });
    return queue;
  };
  const queueOf = (t, election, options) => election.fence(plainOf(t), options);

  /** A queue with chunks of 3 that calls `happen` just before the third is sent. */
  const interrupted = (t, election, happen) =>
    queueOf(t, election, { chunk: 3, slot: (name, { n }) => void (n === 6 && happen()) });

  describe(copy, () => {
    it('a bulk is one transaction by default, and one for each chunk with the option', async (t) => {
      const leader = await leaderOf(t);
      for (const [chunk, transactions] of [
        [undefined, 1],
        [3, 4],
        [5, 2],
        [10, 1],
      ]) {
        const queue = queueOf(t, leader, { chunk });
        let added;
        const add = async () => (added = await queue.addBulk(jobsOf(10)));
        assert.equal(await transactionsOf(add), transactions);
        assert.deepEqual(numbersOf(added), numbersOf(jobsOf(10)));
        assert.equal(added.map(({ id }) => id).join(), '1,2,3,4,5,6,7,8,9,10');
        assert.deepEqual(await queue.addBulk([]), []);
        await assert.rejects(queue.addBulk(null), TypeError);
      }
    });

    it('a successor stops a bulk between two chunks, and the error has what was added', async (t) => {
      const leader = await leaderOf(t);
      const token = { ...leader.token, term: leader.term + 1 };
      // On the queue's own connection, so that it comes before the chunk.
      const queue = interrupted(t, leader, () =>
        fence.run(client, { resource: resourceOf(queue), token }),
      );
      const client = await (queue.getBackend?.() ?? queue).client;
      await assert.rejects(queue.addBulk(jobsOf(10)), (error) => {
        assert.ok(error instanceof FencedError);
        assert.equal(error.code, 'FENCED');
        assert.match(error.message, /may write no more.*after 6 of 10/);
        assert.deepEqual(numbersOf(error.added), [0, 1, 2, 3, 4, 5]);
        return true;
      });
      assert.equal(await countOf(queue), 6);
    });

    it('no chunk is sent under a later leadership of the same member, or under none', async (t) => {
      const leader = await leaderOf(t);
      for (const token of [{ ...leader.token, term: leader.term + 1 }, null]) {
        const member = frozenAt(leader);
        const queue = interrupted(t, member, () => (member.token = token));
        const error = await queue.addBulk(jobsOf(10)).catch((it) => it);
        assert.equal(error.code, 'NOT_LEADER');
        assert.equal(error.added.length, 9);
        assert.equal(await countOf(queue), 9);
      }
      const follower = queueOf(t, Object.assign(frozenAt(leader), { token: null }), { chunk: 3 });
      await assert.rejects(follower.addBulk(jobsOf(2)), { code: 'NOT_LEADER', added: [] });
    });

    it('a bad job ends the bulk before its chunk', async (t) => {
      const queue = queueOf(t, await leaderOf(t), { chunk: 3 });
      const error = await queue
        .addBulk([...jobsOf(4), { name: 'job', data: { n: 7n } }])
        .catch((it) => it);
      assert.ok(error instanceof TypeError);
      assert.deepEqual(numbersOf(error.added), [0, 1, 2]);
      assert.equal(await countOf(queue), 3);
    });

    it('a chunk that is no count of jobs, or comes too late, is refused', async (t) => {
      const leader = await leaderOf(t);
      const queue = plainOf(t);
      const refused = (message) => ({ code: 'CONFIG', option: 'chunk', message });
      for (const chunk of [0, -1, 1.5, 'many', NaN, Infinity, true])
        assert.throws(() => leader.fence(queue, { chunk }), refused(/whole number/));
      const view = leader.fence(queue, { chunk: 5 });
      assert.equal(leader.fence(view, { chunk: 5 }), view);
      assert.throws(() => leader.fence(view, { chunk: 6 }), refused(/already fenced/));
    });

    it('a large bulk warns once and names the option, unless it is chunked', async (t) => {
      const leader = await leaderOf(t);
      const warnings = () => leader.log.filter(([event]) => event === 'warning');
      await queueOf(t, leader, { chunk: 1000 }).addBulk(jobsOf(5001));
      assert.deepEqual(warnings(), []);
      const queue = queueOf(t, leader);
      for (let n = 0; n < 2; n++) await queue.addBulk(jobsOf(5001));
      assert.equal(warnings().length, 1);
      assert.match(warnings()[0][1].message, /5001 jobs .* \{ chunk: 1000 \}/);
      assert.equal(await countOf(queue), 10_002);
    });

    if (IN_FULL && !copy.endsWith('-first')) {
      it('100,000 jobs in chunks leave the leader on the same Redis in office', async (t) => {
        const leader = await leading(t, { name: freshName(), url: server.url });
        const queue = queueOf(t, leader, { chunk: 1000 });
        await queue.addBulk(jobsOf(100_000));
        assert.equal(await countOf(queue), 100_000);
        assert.deepEqual(namesOf(leader, 'defeated', 'warning'), []);
      });
    }

    if (copy.startsWith('bullmq')) {
      it('chunks of flows count their jobs, and split no flow', async (t) => {
        const { FlowProducer } = load(copy).library;
        const made = new FlowProducer({ connection: { host: '127.0.0.1', port: server.port } });
        t.after(() => made.close());
        const producer = (await leaderOf(t)).fence(made, { chunk: 4 });
        const queue = plainOf(t);
        const job = { name: 'job', queueName: queue.name };
        const flows = [2, 2, 6, 3].map((jobs) => ({ ...job, children: Array(jobs - 1).fill(job) }));
        let added;
        assert.equal(await transactionsOf(async () => (added = await producer.addBulk(flows))), 3);
        assert.equal(added.map(({ children }) => children.length).join(), '1,1,5,2');
        assert.equal(await countOf(queue), 13);
      });
    }
  });
}
