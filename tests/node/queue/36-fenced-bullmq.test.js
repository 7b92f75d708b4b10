'use strict';
// What BullMQ has beyond a queue of jobs: flows, job schedulers, Redis Cluster and Sentinel.

const assert = require('node:assert/strict');
const { execFile, spawn } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const { promisify } = require('node:util');
const { after, before, describe, it } = require('node:test');
const { claim } = require('interrex/bullmq');
const { run } = require('../support/child.js');
const { freshName, leading, until } = require('../support/elections.js');
const { freePort, startRedis } = require('../support/redis.js');
const { Cluster, Redis, createClient, load } = require('../queues/libraries.js');
const { frozenAt, leadAgain } = require('../queues/members.js');
const { play } = require('../queues/rounds.js');

const FENCED = { code: 'FENCED' };

let server;
let connection;
before(async () => {
  server = await startRedis();
  connection = { host: '127.0.0.1', port: server.port };
});
after(() => server.stop());

for (const copy of ['bullmq-6', 'bullmq-5', 'bullmq-5-first']) {
  const { Queue, FlowProducer, Worker } = load(copy).library;
  const make = (t, Class, ...args) => {
    const it = new Class(...args);
    it.on('error', () => {});
    t.after(() => it.close());
    return it;
  };

  describe(copy, () => {
    it('a flow is added whole or not at all, even where a later leader wrote to one queue alone', async (t) => {
      const leader = await leading(t, { name: freshName(), url: server.url });
      const [parents, children] = [freshName('parents'), freshName('children')];
      const flow = {
        name: 'order',
        queueName: parents,
        children: [{ name: 'item', queueName: children, data: { n: 1 } }],
      };
      const producer = leader.fence(make(t, FlowProducer, { connection }));
      const paused = frozenAt(leader).fence(make(t, FlowProducer, { connection }));
      const added = await producer.add(flow);
      assert.ok(added.job.id && added.children[0].job.id);

      await leadAgain(leader);
      const queue = leader.fence(make(t, Queue, children, { connection }));
      await queue.add('item', { n: 2 });
      await assert.rejects(paused.add(flow), FENCED);
      await assert.rejects(paused.addBulk([flow, flow]), FENCED);
      assert.equal(await queue.getWaitingCount(), 2);
      const waiting = make(t, Queue, parents, { connection });
      assert.equal((await waiting.getJobCounts())['waiting-children'], 1);
    });

    it('the view of a queue that has a scheduler already has no way past the fence', async (t) => {
      const leader = await leading(t, { name: freshName(), url: server.url });
      const queue = make(t, Queue, freshName('queue'), { connection });
      await queue.upsertJobScheduler('report', { every: 60_000 });
      const paused = frozenAt(leader).fence(queue);
      await leadAgain(leader);
      await claim(leader.fence(make(t, Queue, queue.name, { connection })));
      await assert.rejects(paused.upsertJobScheduler('report', { every: 1000 }), FENCED);
      assert.equal(Number((await queue.getJobSchedulers())[0].every), 60_000);
    });
  });

  if (copy === 'bullmq-6') {
    it('several replicas keep one schedule, which lives on when their leader is killed', async (t) => {
      const given = { connection, copy, election: { name: freshName(), url: server.url } };
      const replica = () =>
        run(
          t,
          `const { Election } = require('interrex');
           const { Queue } = require('./tests/node/queues/libraries.js').load(settings.copy).library;
           const election = new Election(settings.election);
           const queue = election.fence(new Queue('ticks', { connection: settings.connection }));
           election.on('elected', async () => {
             await queue.upsertJobScheduler('tick', { every: 200 }, { name: 'tick' });
             console.log('schedules');
           });
           election.start();`,
          given,
        );
      const replicas = [replica(), replica(), replica()];
      const ticks = [];
      make(t, Worker, 'ticks', async ({ id }) => void ticks.push(id), { connection });
      for (let leaders = 1; leaders <= 3; leaders++) {
        const leader = await until(
          () => replicas.find(({ lines }) => lines.includes('schedules')),
          `leader ${leaders} schedules`,
        );
        const { length } = ticks;
        await until(() => ticks.length >= length + 3, 'it goes on');
        replicas.splice(replicas.indexOf(leader), 1);
        leader.kill('SIGKILL');
      }
      const { length } = ticks;
      await until(() => ticks.length >= length + 3, 'it needs no leader to go on');
      assert.equal(new Set(ticks).size, ticks.length, 'one job for each time');
      const queue = make(t, Queue, 'ticks', { connection });
      assert.equal((await queue.getJobSchedulers()).length, 1);
    });
  }
}

/** redis-server with more arguments, in the directory of the test's server, ended with the test. */
async function extra(t, name, ...args) {
  const port = await freePort();
  const config = path.join(server.directory, `${name}.conf`);
  fs.writeFileSync(config, `port ${port}\nbind 127.0.0.1\nsave ""\n`);
  const child = spawn('redis-server', [config, '--dir', server.directory, ...args], {
    stdio: 'ignore',
  });
  const ended = new Promise((resolve) => child.once('exit', resolve));
  const client = new Redis(port, { retryStrategy: () => 20 });
  client.on('error', () => {});
  t.after(async () => {
    client.disconnect();
    child.kill('SIGKILL');
    await ended;
  });
  await client.ping();
  return { port, client };
}

/** Three masters that share the slots. */
async function startCluster(t) {
  const nodes = [];
  for (const name of ['one', 'two', 'three']) {
    const files = ['--cluster-enabled', 'yes', '--cluster-config-file', `${name}.nodes`];
    nodes.push(await extra(t, name, ...files));
  }
  const [first, ...others] = nodes;
  const bounds = [0, 5461, 10_923, 16_384];
  for (const [i, { client }] of nodes.entries())
    await client.cluster('ADDSLOTSRANGE', bounds[i], bounds[i + 1] - 1);
  for (const [i, { client }] of nodes.entries()) await client.cluster('SET-CONFIG-EPOCH', i + 1);
  for (const { port } of others) await first.client.cluster('MEET', '127.0.0.1', port);
  await until(async () => {
    const states = await Promise.all(nodes.map(({ client }) => client.cluster('INFO')));
    return states.every((it) => /cluster_state:ok[^]*cluster_known_nodes:3/.test(it));
  }, 'the cluster is whole');
  return nodes.map(({ port }) => ({ host: '127.0.0.1', port }));
}

it('in Redis Cluster the register is on the slot of the queue, by the hash tag of its prefix or name', async (t) => {
  const nodes = await startCluster(t);
  const leader = await leading(t, { name: freshName(), url: server.url, namespace: 'shop' });
  for (const copy of ['bullmq-6', 'bullmq-5', 'bull']) {
    const { open, subpath } = load(copy);
    const fencing = require(subpath);
    const clients = [];
    const connect = () => {
      const client = new Cluster(nodes, {
        redisOptions: { maxRetriesPerRequest: null },
        enableReadyCheck: false,
      });
      clients.push(client);
      return client;
    };
    for (const [name, prefix] of [
      ['work', `{${copy}}`],
      [`{${copy}-2}`, 'app'],
      ['w', `{${copy}-33}`],
    ]) {
      const queueOf = (election) => {
        const queue =
          copy === 'bull'
            ? open(name, {}, { prefix, createClient: connect })
            : open(name, connect(), { prefix });
        queue.on('error', () => {});
        t.after(() => queue.close());
        return election.fence(queue);
      };
      const queue = queueOf(leader);
      const paused = queueOf(frozenAt(leader, 'shop'));
      assert.ok((await queue.add('job', {})).id);
      await paused.addBulk([{ name: 'job', data: {} }]);
      await leadAgain(leader);
      await fencing.claim(queue);
      await assert.rejects(paused.add('job', {}), FENCED);
      await assert.rejects(paused.addBulk([{ name: 'job', data: {} }]), FENCED);
      assert.equal(await queue.getWaitingCount(), 2);
    }
    t.after(() => clients.forEach((client) => client.disconnect()));
  }
});

it('behind Sentinel it is fenced as well', async (t) => {
  const sentinel = await extra(t, 'sentinel', '--sentinel');
  await sentinel.client.call('SENTINEL', 'MONITOR', 'main', '127.0.0.1', server.port, 1);
  const { Queue } = load('bullmq-6').library;
  const found = { sentinels: [{ host: '127.0.0.1', port: sentinel.port }], name: 'main' };
  const leader = await leading(t, { name: freshName(), url: server.url });
  const queueOf = (election) => {
    const queue = new Queue('found', { connection: found });
    t.after(() => queue.close());
    return election.fence(queue);
  };
  const paused = queueOf(frozenAt(leader));
  await leadAgain(leader);
  assert.ok((await queueOf(leader).add('job', {})).id);
  await assert.rejects(paused.add('job', {}), FENCED);
});

it('through node-redis it is fenced as well', async (t) => {
  const { Queue } = load('bullmq-6').library;
  const leader = await leading(t, { name: freshName(), url: server.url });
  const queueOf = async (election) => {
    const client = createClient({ url: server.url });
    await client.connect();
    t.after(() => client.destroy());
    return election.fence(new Queue('foreign', { connection: client }));
  };
  const paused = await queueOf(frozenAt(leader));
  await leadAgain(leader);
  const queue = await queueOf(leader);
  const jobs = [{ name: 'job', data: {} }];
  assert.ok((await queue.addBulk(jobs))[0].id);
  assert.ok((await queue.add('job', {})).id);
  await assert.rejects(paused.add('job', {}), FENCED);
  await assert.rejects(paused.addBulk(jobs), FENCED);
  await assert.rejects(paused.upsertJobScheduler('report', { every: 1000 }), FENCED);
  assert.equal(await queue.getWaitingCount(), 2);
});

it('without the fence a leader that was stopped adds when it wakes up', async (t) => {
  const { doubled, stale } = await play(t, { copy: 'bullmq-6', rounds: 1, seed: 1, fenced: false });
  assert.ok(doubled > 0 && stale > 0, `${doubled} doubled, ${stale} stale`);
});

it('a version is refused for lacking a script, and never for its number', async (t) => {
  const leader = await leading(t, { name: freshName(), url: server.url });
  const queue = new (load('bullmq-5').library.Queue)('unknown', { connection });
  t.after(() => queue.close());
  await queue.waitUntilReady(); // close() would interrupt what BullMQ asks as it connects
  await (await queue.client).ping();
  const CONFIG = { code: 'CONFIG' };
  queue.connection.packageVersion = '7.0.0';
  const { loadCommands } = queue.connection;
  queue.connection.loadCommands = () => {};
  assert.throws(() => leader.fence(queue), {
    ...CONFIG,
    message: /no script addStandardJob/,
  });
  queue.connection.loadCommands = loadCommands;
  assert.ok(leader.fence(queue));
  const worker = new (load('bullmq-5').library.Worker)('unknown', null, {
    connection,
    autorun: false,
  });
  t.after(() => worker.close());
  await worker.waitUntilReady();
  assert.throws(() => leader.fence(worker), { ...CONFIG, message: /not a Queue or FlowProducer/ });
});

it('what is fenced keeps its type', async () => {
  const tsc = require.resolve('typescript/bin/tsc');
  const project = path.join(__dirname, '..', 'queues');
  const { stdout } = await promisify(execFile)(process.execPath, [tsc, '-p', project]).catch(
    (it) => it,
  );
  assert.equal(stdout, '');
});
