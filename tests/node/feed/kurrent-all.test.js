'use strict';
// kurrentStream on `$all` with the real client, against an imitated server.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { setTimeout } = require('node:timers/promises');
const { compileFunction } = require('node:vm');
const { feedQueue } = require('interrex/bullmq');
const { kurrentStream } = require('interrex/sources');
const { eventTypeFilter, startKurrent, streamNameFilter } = require('../queues/kurrent.js');
const { load } = require('../queues/libraries.js');
const { started, until } = require('../support/elections.js');
const { drive, recipe, upTo } = require('../support/feeds.js');
const { startRedis } = require('../support/redis.js');

const PLACED = eventTypeFilter({ prefixes: ['Placed'] });
const toJobs = ({ type, data }) => [{ name: type, data }];
const numbers = (items) => items.flatMap(({ jobs }) => jobs.map(({ data }) => data));

async function setUp(t, filter) {
  const { store, client } = await startKurrent(t);
  const source = kurrentStream(client, { stream: '$all', filter }, toJobs);
  return { log: store.all, client, follow: (after) => drive(t, source, after) };
}

describe('kurrentStream on $all', { concurrency: 4, timeout: 120_000 }, () => {
  for (const filter of [PLACED, streamNameFilter({ regex: '^placed-' })])
    it(`a restart does not scan again what a filter on ${filter.filterOn} dropped`, async (t) => {
      const { log, follow } = await setUp(t, filter);
      log.append([1]);
      log.append(upTo(319), 'Seen');
      const items = await follow().read();
      assert.deepEqual(numbers(items), [1]);
      log.append([2]);
      assert.deepEqual(numbers(await follow(items.at(-1).position).read()), [2]);
      assert.deepEqual(log.starts, [0, log.events[317].at]);
    });

  it('no checkpoint overtakes an event that waits for a slow reader', async (t) => {
    const { log, follow } = await setUp(t, PLACED);
    log.window = 6;
    for (const number of upTo(40)) {
      log.append([number]);
      log.append(upTo(5), 'Seen');
    }
    const run = follow();
    const items = await run.read(1);
    await setTimeout(1100); // the client's buffer fills, and a checkpoint becomes due
    items.push(...(await run.read()));
    assert.deepEqual(numbers(items), upTo(40));
    const commits = items.map(({ position }) => Number(/\d+/.exec(position)));
    assert.deepEqual(
      commits,
      [...new Set(commits)].sort((a, b) => a - b),
    );
    assert.deepEqual(items[1].jobs, []);
    assert.deepEqual(numbers(await follow(items[1].position).read()), upTo(40, 2));
  });

  it('it follows an empty log, without jobs for links and system events', async (t) => {
    const { log, follow } = await setUp(t);
    const run = follow();
    assert.deepEqual(await run.read(), [{ position: 'start', jobs: [] }]);
    log.append([1]);
    log.link();
    log.append([2]);
    log.append([0], 'Result', undefined, undefined, '$projections-totals-result');
    log.append([0, 0], '$epoch-information');
    const items = [...(await run.read(2)), ...(await run.read())];
    assert.deepEqual(numbers(items), [1, 2]);
    await run.end();
    await until(() => log.subscriptions.size === 0, 'it unsubscribes');
    assert.deepEqual(numbers(await follow(items.at(-1).position).read()), []);
    assert.deepEqual(numbers(await follow('start').read()), [1, 2]);
    assert.deepEqual(numbers(await follow('C:100/P:100').read()), [2]);
  });

  for (const [adds, message] of [
    [[], /ends before/],
    [[4, 5, 6], /another event/],
  ])
    it(`an older backup with ${adds.length} new events stops it`, async (t) => {
      const { log, follow } = await setUp(t, PLACED);
      log.append([1, 2, 3]);
      const running = follow();
      const { position } = (await running.read(3))[2];
      log.restore(1);
      log.append(adds);
      for (const run of [running, follow(position)])
        await assert.rejects(run.read(1), { message, mayBeHidden: true });
    });

  it('so does one that has grown past the position with records of other sizes', async (t) => {
    const { log, follow } = await setUp(t, PLACED);
    log.append([1, 2, 3]);
    const { position } = (await follow().read(3))[2];
    log.restore(1);
    log.resize();
    log.append([4, 5, 6]);
    const stop = { message: /replaced or has gone back.*inside a record/, mayBeHidden: true };
    await assert.rejects(follow(position).read(1), stop);
  });

  it("a scavenge of the position's event stops nothing", async (t) => {
    const { log, follow } = await setUp(t, PLACED);
    log.append([1, 2]);
    const [{ position }] = await follow().read(1);
    log.events.shift();
    assert.deepEqual(numbers(await follow(position).read()), [2]);
  });

  for (const [message, end] of [
    [/subscription.*ended/, (call) => call.end()],
    [/subscription.*dropped/, (call) => call.emit('error', { code: 14, details: 'dropped' })],
  ])
    it(`it fails with ${message}`, async (t) => {
      const { log, follow } = await setUp(t, PLACED);
      const run = follow();
      await run.read();
      end([...log.subscriptions.keys()][0]);
      await assert.rejects(run.read(1), message);
    });

  it('it refuses what it cannot use', async (t) => {
    const { client, follow } = await setUp(t);
    const source = (stream, filter) => () => kurrentStream(client, { stream, filter }, toJobs);
    assert.throws(source('orders', PLACED), /only the stream "\$all"/);
    for (const filter of [null, 'Order', { prefixes: ['Order'] }])
      assert.throws(source('$all', filter), /eventTypeFilter/);
    assert.throws(source('$all', { ...PLACED, checkpointReached() {} }), /stores the checkpoints/);
    await assert.rejects(follow(4711).read(), /C:4711\/P:4711/);
  });

  it("the manual's example adds its jobs, and its remedy keeps the events after a restore", async (t) => {
    const { log, client } = await setUp(t);
    const server = await startRedis();
    const election = await started(t, { name: 'shop', url: server.url, links: 'off' });
    election.on('warning', () => {});
    const queue = load('bullmq-6').open('jobs', { url: server.url });
    t.after(() => queue.close().then(() => server.stop()));
    log.append([0], 'Seen', new Date(Date.now() - 60_000));
    log.append(upTo(9), 'OrderPlaced', new Date(Date.now() - 60_000));
    const names = { client, election, eventTypeFilter, feedQueue, kurrentStream, queue };
    const text = recipe("KurrentDB's", 'ts').replace('feedQueue(', 'return feedQueue(');
    const feed = compileFunction(text, Object.keys(names))(...Object.values(names));
    await until(() => feed.status().lag === 0, 'it has caught up');
    log.restore(6);
    log.append([10, 11], 'OrderPlaced', new Date(Date.now() + 60_000));
    const remedy = () => /--seek '?([^\s']+)/.exec(feed.status().lastError?.remedy);
    await feed.seek((await until(remedy, 'it stops'))[1]);
    await until(async () => (await queue.count()) >= 11, 'it continues');
    assert.deepEqual(numbers([{ jobs: await queue.getWaiting() }]), upTo(11));
  });
});
