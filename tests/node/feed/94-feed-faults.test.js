'use strict';
// Two feeds through kills, freezes, deploys, lost replies and restarts, while workers complete and remove the jobs. The queue
// numbers its jobs as they are added. So each event was added once, and in order, if job n has event n and no job follows.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { Redis, load } = require('../queues/libraries.js');
const { runFile } = require('../support/child.js');
const { until } = require('../support/elections.js');
const { startProxy } = require('../support/proxy.js');
const { startRedis } = require('../support/redis.js');

const FEEDS = ['bullmq-6', 'bull'];
const [ROUNDS, EVENTS] = process.env.INTERREX_TESTS === 'all' ? [200, 100_000] : [7, 700];
const BURSTS = 10;

it(`two feeds add each of ${EVENTS} events once and in order through ${ROUNDS} faults`, async (t) => {
  const server = await startRedis({ persists: 'always' });
  const connection = {
    host: '127.0.0.1',
    port: server.port,
    maxRetriesPerRequest: null,
    enableReadyCheck: false,
    retryStrategy: () => 50,
  };
  const redis = new Redis({ ...connection, enableReadyCheck: true }).on('error', () => {});
  const misplaced = [];
  const seen = FEEDS.map(() => new Set());
  const workers = FEEDS.map((name, index) => {
    const settings = { lockDuration: 3000, stalledInterval: 1000, maxStalledCount: 1000 };
    const work = async ({ id, data }) => {
      seen[index].add(id);
      if (data.fields[1] !== id) misplaced.push([name, id, data]);
    };
    const options = { concurrency: 50, ...(name === 'bull' ? { settings } : settings) };
    return load(name)
      .work(name, connection, work, options)
      .on('error', () => {});
  });
  t.after(async () => {
    await Promise.allSettled(workers.map((worker) => worker.close(true)));
    redis.disconnect();
    await server.stop();
  });

  const instances = new Map();
  let launched = 0;
  async function launch() {
    const proxy = await startProxy(t, server.port, launched++ % 3 === 2 ? 25 : 0); // a third are 50 ms away
    const child = runFile(t, 'tests/node/queues/feeder.js', { PORT: proxy.port });
    instances.set(`${child.pid}`, { ...child, proxy });
    await child.line('started', 120_000);
  }
  async function replace(instance, signal) {
    instances.delete(`${instance.pid}`);
    instance.kill(signal);
    await Promise.all([instance.ended(), launch()]);
  }
  const ownerOf = async (name) =>
    instances.get(await redis.hget(`interrex:{shop.feed.${name}}`, 'label'));
  const countOf = async (name) => Number(await redis.get(`bull:${name}:id`));
  let appended = 0;
  async function append() {
    for (let burst = 0; burst < BURSTS; burst++, await sleep(15)) {
      const commands = redis.pipeline();
      // With its own id, an entry that is resent is refused.
      for (let left = EVENTS / ROUNDS / BURSTS; left > 0; left--)
        commands.xadd('orders', `${++appended}-0`, 'n', appended);
      await commands.exec();
    }
  }

  const kill = (owner) => replace(owner, 'SIGKILL');
  const deploy = (owner) => replace(owner, 'SIGTERM');
  const restart = () => server.kill().then(() => server.run());
  async function freeze(owner, name) {
    owner.kill('SIGSTOP');
    await until(async () => ![owner, undefined].includes(await ownerOf(name)), 'the feed moves');
    owner.kill('SIGCONT');
  }
  /** At the next write of jobs, so that it is that reply which is lost. */
  async function loseReply({ proxy }) {
    proxy.dropRepliesFrom('\r\nwrite ');
    await sleep(400);
    proxy.restore();
  }
  const both =
    (...faults) =>
    (...victim) =>
      Promise.all(faults.map((fault) => fault(...victim)));
  const faults = [
    loseReply,
    kill,
    freeze,
    deploy,
    restart,
    both(loseReply, deploy),
    both(freeze, restart),
  ];

  await Promise.all([launch(), launch(), launch()]);
  for (let round = 0; round < ROUNDS; round++) {
    const name = FEEDS[round % FEEDS.length];
    const owner = await until(() => ownerOf(name), `${name} has an owner`);
    const fault = () => faults[round % faults.length](owner, name);
    await Promise.all([append(), sleep((round * 37) % 100).then(fault)]);
    assert.equal(await redis.xlen('orders'), appended);
    const story = () =>
      `round ${round} ends: ${[...instances.values()].map(({ lines }) => lines.slice(-5))}`;
    for (const feed of FEEDS) await until(async () => (await countOf(feed)) >= appended, story);
  }
  for (const ids of seen)
    while (ids.size < EVENTS) {
      const { size } = ids;
      await until(() => ids.size > size, `a job runs after ${size}`);
    }
  assert.deepEqual(misplaced.slice(0, 5), []);
  assert.deepEqual(await Promise.all(FEEDS.map(countOf)), [EVENTS, EVENTS]);
});
