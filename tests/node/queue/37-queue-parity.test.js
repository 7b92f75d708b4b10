'use strict';
// A plain and a fenced queue of each library go through the same faults of Redis, side by side. The fenced one does what the
// plain one does, and still refuses a deposed leader afterwards.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { freshName, leading, until } = require('../support/elections.js');
const { startRedis, startSentinel } = require('../support/redis.js');
const { Redis, createClient, load } = require('../queues/libraries.js');
const { SHARE, countOf, frozenAt, leadAgain } = require('../queues/members.js');

const FENCED = { code: 'FENCED' };

// BullMQ adds each of these by another script.
const mixed = () =>
  [{}, {}, { delay: 600_000 }, { priority: 3 }].map((opts) => ({ name: 'job', data: {}, opts }));
const WAYS = {
  bulk: (queue) => queue.addBulk(mixed()),
  add: (queue) => queue.add('job', {}),
};
const ADDED = { bulk: 'resolves, 4 added', add: 'resolves, 1 added' };

async function serverOf(t) {
  const server = await startRedis();
  t.after(() => server.stop());
  return server;
}

const leaderOf = (t) => leading(t, { name: freshName(), url: 'memory:', timeout: 60_000 });

/** For each library a plain queue, a fenced one, and that of a deposed leader, each with a client of its own. */
async function sideBySide(t, options) {
  const leader = await leaderOf(t);
  const paused = frozenAt(leader);
  await leadAgain(leader);
  const clients = [];
  const sides = SHARE.map((copy) => {
    const { open } = load(copy);
    const make = (name) => {
      const client = new Redis({ retryStrategy: () => 20, maxRetriesPerRequest: null, ...options });
      client.on('error', () => {});
      clients.push(client);
      t.after(() => client.disconnect());
      const queue = copy.startsWith('bullmq')
        ? open(name, client)
        : open(name, {}, { createClient: () => client });
      return queue.on('error', () => {});
    };
    const [plain, fenced] = [make(freshName()), leader.fence(make(freshName()))];
    return { copy, plain, fenced, deposed: paused.fence(make(fenced.name)) };
  });

  /** Both do as `expected` says. Bull 4's own bulk ignores what Redis says of its jobs, so it is no model under a fault. */
  const compare = async (expected, ways = ['bulk', 'add']) => {
    for (const { copy, plain, fenced } of sides) {
      for (const way of ways) {
        const outcome = await outcomeOf(fenced, way);
        assert.equal(outcome, expected[way], `${copy}: fenced ${way}`);
        const model = await outcomeOf(plain, way);
        if (copy.startsWith('bullmq') || way !== 'bulk')
          assert.equal(outcome, model, `${copy}: plain ${way}`);
      }
    }
  };
  const stillFenced = async () => {
    for (const { fenced, deposed } of sides) {
      const count = await countOf(fenced);
      for (const add of Object.values(WAYS)) await assert.rejects(add(deposed), FENCED);
      assert.equal(await countOf(fenced), count);
    }
  };
  await compare(ADDED);
  await stillFenced();
  return { sides, clients, compare, stillFenced };
}

async function outcomeOf(queue, way) {
  // Not by the library: Bull 4 counts in a transaction, which a full Redis refuses.
  const client = await (queue.getBackend?.() ?? queue).client;
  const stored = async () =>
    (await client.llen(queue.toKey('wait'))) +
    (await client.zcard(queue.toKey('delayed'))) +
    (await client.zcard(queue.toKey('prioritized')));
  const count = await stored();
  const result = await WAYS[way](queue).then(
    () => 'resolves',
    (error) => /OOM|READONLY/.exec(error.message)?.[0] ?? error.message,
  );
  return `${result}, ${(await stored()) - count} added`;
}

/** A primary, and a replica that `promote` makes the primary once it has everything. */
async function replicated(t) {
  const [primary, replica] = await Promise.all([serverOf(t), serverOf(t)]);
  await primary.command('CONFIG', 'SET', 'repl-diskless-sync', 'no');
  await replica.command('REPLICAOF', '127.0.0.1', `${primary.port}`);
  const inSync = async () => {
    const mark = freshName('mark');
    await primary.command('SET', 'mark', mark);
    await until(async () => (await replica.command('GET', 'mark')).includes(mark), 'it has all');
  };
  const promote = async () => {
    await inSync();
    await replica.command('REPLICAOF', 'NO', 'ONE');
    await primary.command('REPLICAOF', '127.0.0.1', `${replica.port}`);
    await until(
      async () => (await primary.command('INFO', 'replication')).includes('link_status:up'),
      'the old primary follows',
    );
  };
  return { primary, replica, inSync, promote };
}

it('script flush: the next bulk is added whole, even where only some scripts are back', async (t) => {
  const server = await serverOf(t);
  const { compare, stillFenced } = await sideBySide(t, { port: server.port });
  for (const ways of [
    ['bulk', 'add'],
    ['add', 'bulk'],
  ]) {
    await server.command('SCRIPT', 'FLUSH');
    await compare(ADDED, ways);
  }
  await server.command('SCRIPT', 'FLUSH');
  await stillFenced();
});

it('restart and reconnect: what is added meanwhile arrives, once', async (t) => {
  const server = await serverOf(t);
  const { sides, clients, compare, stillFenced } = await sideBySide(t, { port: server.port });
  const queues = sides.flatMap(({ plain, fenced }) => [plain, fenced]);
  await server.command('SAVE');
  await server.kill();
  await until(() => clients.every(({ status }) => status !== 'ready'), 'all have noticed');
  const adding = Promise.all(queues.flatMap((queue) => [WAYS.bulk(queue), WAYS.add(queue)]));
  await server.run();
  await adding;
  for (const queue of queues) assert.equal(await countOf(queue), 10);
  await stillFenced();

  await server.command('CLIENT', 'KILL', 'TYPE', 'normal');
  await compare(ADDED);
  await stillFenced();
});

it('out of memory: the error says so, nothing is added, and it passes', async (t) => {
  const server = await serverOf(t);
  const { compare, stillFenced } = await sideBySide(t, { port: server.port });
  await server.command('CONFIG', 'SET', 'maxmemory', '1');
  await compare({ bulk: 'OOM, 0 added', add: 'OOM, 0 added' });
  await server.command('CONFIG', 'SET', 'maxmemory', '0');
  await compare(ADDED);
  await stillFenced();
});

it('failover: a bulk leaves the old primary as reconnectOnError says', async (t) => {
  const { primary, replica, promote } = await replicated(t);
  const answering = (answer) =>
    sideBySide(t, {
      port: primary.port,
      reconnectOnError: ({ message }) => message.includes('READONLY') && answer,
    });
  const all = [await answering(false), await answering(true), await answering(2)];
  const [staying, reconnecting, resending] = all;
  await promote();
  // As when a host name has moved: a new connection reaches the new primary.
  for (const client of all.flatMap(({ clients }) => clients)) client.options.port = replica.port;

  const refused = { bulk: 'READONLY, 0 added', add: 'READONLY, 0 added' };
  await staying.compare(refused);
  await reconnecting.compare(refused, ['bulk']);
  await reconnecting.compare(ADDED, ['bulk']);
  await resending.compare(ADDED);
  await resending.stillFenced();
});

it('failover by Sentinel: both follow the new primary', async (t) => {
  const { primary, replica, inSync } = await replicated(t);
  await inSync();
  const sentinel = await startSentinel(primary, {});
  t.after(() => sentinel.stop());
  const sentinels = [{ host: '127.0.0.1', port: sentinel.port }];
  const { compare, stillFenced } = await sideBySide(t, { sentinels, name: 'main' });
  await inSync();
  const ask = (word) => sentinel.command('SENTINEL', word, 'main');
  await until(async () => (await ask('FAILOVER')).startsWith('+OK'), 'it begins');
  const moved = async () => (await ask('GET-MASTER-ADDR-BY-NAME')).includes(`${replica.port}`);
  await until(moved, 'the replica is the primary');
  await primary.kill();
  await compare(ADDED);
  await stillFenced();
});

it('script flush: flows are added whole, by ioredis and by node-redis', async (t) => {
  const server = await serverOf(t);
  const leader = await leaderOf(t);
  const [io, foreign] = [new Redis(server.port), await createClient({ url: server.url }).connect()];
  for (const client of [io, foreign]) client.on('error', () => {});
  t.after(() => [io.disconnect(), foreign.destroy()]);
  const copies = SHARE.filter((copy) => copy.startsWith('bullmq'));
  for (const [copy, connection] of [...copies.map((it) => [it, io]), ['bullmq-6', foreign]]) {
    const { FlowProducer, Queue } = load(copy).library;
    const fenced = (made) => leader.fence(made).on('error', () => {});
    const queue = fenced(new Queue(freshName(), { connection }));
    const flows = fenced(new FlowProducer({ connection }));
    const job = { name: 'job', queueName: queue.name };
    for (let round = 1; round <= 2; round++) {
      const { children } = await flows.add({ ...job, children: [job, job] });
      assert.equal(children.length, 2);
      const ids = (await queue.addBulk(mixed())).map(({ id }) => id);
      assert.equal(new Set(ids).size, 4);
      assert.equal(await countOf(queue), 7 * round, copy);
      await server.command('SCRIPT', 'FLUSH');
    }
  }
});
