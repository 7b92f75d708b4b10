'use strict';
// What goes wrong around a fenced queue: its register is gone or ahead, the election's store was wiped, two versions of BullMQ
// share a process, a connection and a queue, a leadership ends within a transaction, a body is none for JSON.

const assert = require('node:assert/strict');
const { after, before, describe, it } = require('node:test');
const { claim, during, resourceOf } = require('interrex/bullmq');
const { FencedError, redis: fence } = require('interrex/fence');
const { freshName, leading, next } = require('../support/elections.js');
const { startRedis } = require('../support/redis.js');
const { Redis, load } = require('../queues/libraries.js');
const { frozenAt, leadAgain } = require('../queues/members.js');

const FENCED = { code: 'FENCED' };

let server;
let redis;
before(async () => {
  server = await startRedis();
  redis = new Redis(server.port, { maxRetriesPerRequest: null });
});
after(() => {
  redis.disconnect();
  return server.stop();
});

/** A queue on the connection that all of them share. */
function queueOf(t, election, name = freshName('queue'), copy = 'bullmq-6', Class = 'Queue') {
  const queue = new (load(copy).library[Class])(...(Class === 'Queue' ? [name] : []), {
    connection: redis,
  });
  t.after(() => queue.close());
  return election.fence(queue);
}

it('two versions of BullMQ feed one queue over one connection, each behind the fence', async (t) => {
  const leader = await leading(t, { name: freshName(), url: server.url });
  const copies = ['bullmq-5-first', 'bullmq-5', 'bullmq-6'];
  const name = freshName('queue');
  const paused = copies.map((copy) => queueOf(t, frozenAt(leader), name, copy));
  for (const queue of paused) await queue.add('job', {});
  await leadAgain(leader);
  const queues = copies.map((copy) => queueOf(t, leader, name, copy));
  for (const [i, queue] of queues.entries()) {
    assert.ok((await queue.add('job', {})).id);
    for (const old of paused) await assert.rejects(old.addBulk([{ name: 'job' }]), FENCED);
    assert.equal(await queue.getWaitingCount(), copies.length + i + 1);
  }
});

it('a register that was evicted or flushed comes back with the next job, and refuses as before', async (t) => {
  const leader = await leading(t, { name: freshName(), url: 'memory:' });
  const queue = queueOf(t, leader);
  const paused = queueOf(t, frozenAt(leader), queue.name);
  await leadAgain(leader);
  await queue.add('job', {});
  const register = fence.key(resourceOf(queue));
  for (const lose of [() => redis.del(register), () => redis.flushall()]) {
    await assert.rejects(paused.add('job', {}), FENCED);
    await lose();
    assert.ok((await queue.add('job', {})).id);
    await assert.rejects(paused.add('job', {}), FENCED);
  }
});

describe('an election', { concurrency: true }, () => {
  it('that was wiped on its own Redis goes on with later terms, which the queue takes', async (t) => {
    const store = await startRedis();
    t.after(() => store.stop());
    const leader = await leading(t, { name: freshName(), url: store.url });
    const queue = queueOf(t, leader);
    await queue.add('job', {});
    const { term } = leader;
    const lost = next(leader, 'defeated');
    await store.command('FLUSHALL');
    await lost;
    await leader.whenLeader();
    assert.ok(leader.term > term);
    assert.ok((await queue.add('job', {})).id);
  });

  it('that lost terms of which the register knows says so, once it has confirmed its leader', async (t) => {
    const leader = await leading(t, { name: freshName(), url: server.url });
    const queue = queueOf(t, leader);
    const resource = resourceOf(queue);
    // As a restored copy of the store has it: later terms were there already.
    const later = { ...leader.token, term: leader.term + 5 };
    await fence.run(redis, { resource, token: later });
    const warned = next(leader, 'warning');
    await assert.rejects(claim(queue), FENCED);
    await assert.rejects(queue.add('job', {}), FENCED);
    const [warning] = await warned;
    assert.ok(warning instanceof FencedError);
    assert.ok(warning.message.startsWith(`${fence.key(resource)} has seen a write of term`));
    assert.match(warning.message, /since confirmed this leader.* until that key is deleted/);
    await assert.rejects(queue.add('job', {}), FENCED);
    await redis.del(fence.key(resource));
    assert.ok((await queue.add('job', {})).id);
    assert.equal(leader.log.filter(([event]) => event === 'warning').length, 1);
  });
});

it('a leadership that ends within a transaction leaves none of its jobs', async (t) => {
  const leader = await leading(t, { name: freshName(), url: server.url });
  const queue = queueOf(t, leader);
  const leadership = await leader.whenLeader();
  const { Job } = load('bullmq-6').library;
  const transaction = (await queue.getBackend().client).multi();
  const add = (id) =>
    during(leadership, () =>
      queue.getBackend().addJobToTransaction(transaction, new Job(queue, id, {}).asJSON(), id),
    );
  await add('one');
  await leadAgain(leader);
  await claim(queue);
  await add('two').catch(() => {}); // some versions tell it here, all do at the end
  await assert.rejects(transaction.exec(), { code: 'NOT_LEADER' });
  assert.equal(await queue.getWaitingCount(), 0);
});

it('a body that JSON can not carry is refused wherever it stands, and leaves nothing', async (t) => {
  const leader = await leading(t, { name: freshName(), url: server.url });
  const circle = {};
  circle.circle = circle;
  for (const copy of ['bullmq-6', 'bullmq-5']) {
    const queue = queueOf(t, leader, freshName('queue'), copy);
    const flows = queueOf(t, leader, undefined, copy, 'FlowProducer');
    for (const data of [7n, { n: 7n }, circle, () => {}]) {
      const job = { name: 'job', data };
      await assert.rejects(queue.upsertJobScheduler('tick', { every: 1000 }, job), TypeError);
      const flow = { name: 'order', queueName: queue.name };
      const child = { ...job, queueName: queue.name };
      await assert.rejects(flows.add({ ...flow, children: [child] }), TypeError);
      await assert.rejects(flows.add({ ...flow, data }), TypeError);
    }
    const counts = Object.values(await queue.getJobCounts());
    assert.equal(
      counts.reduce((sum, count) => sum + count),
      0,
      copy,
    );
    assert.deepEqual(await queue.getJobSchedulers(), []);
  }
});
