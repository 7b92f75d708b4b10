'use strict';
// kurrentStream with the real client, against an imitated server.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { compileFunction } = require('node:vm');
const { feedQueue } = require('interrex/bullmq');
const { kurrentStream } = require('interrex/sources');
const { CREATED, STREAM, startKurrent } = require('../queues/kurrent.js');
const { load } = require('../queues/libraries.js');
const { started, until } = require('../support/elections.js');
const { drive, recipe, upTo } = require('../support/feeds.js');
const { kurrentRecipe } = require('../support/recipes-0.5.js');
const { startRedis } = require('../support/redis.js');

const toJobs = ({ type, data }) => [{ name: type, data }];
const numbers = (items) => items.flatMap(({ jobs }) => jobs.map(({ data }) => data));

async function setUp(t) {
  const { store, client } = await startKurrent(t);
  const follow = (after) => drive(t, kurrentStream(client, { stream: STREAM }, toJobs), after);
  return { store, client, follow };
}

/** After the events 0 to 2 were read, the server keeps `keeps` of them, changes its state and gets `adds`. */
const CASES = {
  'truncation of read events': { state: { truncateBefore: 3 }, adds: [3, 4], reads: [3, 4] },
  'truncation that empties the stream': { state: { truncateBefore: 3 }, reads: [] },
  'truncation of an unread event': {
    state: { truncateBefore: 4 },
    adds: [3, 4],
    stop: /revisions 3 to 3/,
    reads: [4],
  },
  'truncation of all unread events': {
    state: { truncateBefore: 5 },
    adds: [3, 4],
    stop: /revisions 3 to 4/,
    reads: [],
  },
  'a soft delete': { state: { truncateBefore: 2 ** 63 }, stop: /was deleted/, reads: [] },
  'a tombstone': { state: { isTombstoned: true }, stop: /deleted for good/ },
  'a reset projection': {
    state: { truncateBefore: 3, epoch: 2 },
    adds: [0, 1, 2],
    stop: /projection was reset/,
    reads: [0, 1, 2],
  },
  'an older backup': { keeps: 1, stop: /from revision 2 to 0/, reads: [0] },
  'an older backup that has grown': {
    keeps: 1,
    adds: [3, 4, 5],
    stop: /another event/,
    reads: [0, 3, 4, 5],
  },
};

describe('kurrentStream', { concurrency: 4, timeout: 120_000 }, () => {
  it('a silent server is named, and an abort does not wait for it', async (t) => {
    const { store, follow } = await setUp(t);
    store.isSilent = true;
    const run = follow();
    await Promise.all([assert.rejects(run.read(), { name: 'AbortError' }), run.end()]);
    await assert.rejects(follow().read(), /KurrentDB stream "\$ce-order"/);
  });

  for (const [name, { keeps = 3, state, adds = [], stop, reads }] of Object.entries(CASES))
    it(`${name} ${stop ? 'stops it' : 'stops nothing'}`, async (t) => {
      const { store, follow } = await setUp(t);
      store.append([0, 1, 2]);
      const running = follow();
      const { position } = (await running.read(3))[2];
      store.events.length = keeps;
      Object.assign(store, state).append(adds);
      for (const run of [running, follow(position)]) {
        if (stop) await assert.rejects(run.read(1), { message: stop, resumeAt: null });
        if (reads) assert.deepEqual(numbers(await (stop ? follow() : run).read()), reads);
      }
    });

  for (const hasLinks of [true, false])
    it(`it follows a new stream of ${hasLinks ? 'links' : 'events'}, without jobs for system events`, async (t) => {
      const { store, follow } = await setUp(t);
      store.hasLinks = hasLinks;
      const run = follow();
      assert.deepEqual(await run.read(), [{ position: 'empty', jobs: [] }]);
      store.append([0], '$metadata');
      store.append([0], hasLinks ? null : '$streamDeleted');
      store.append(upTo(600));
      const items = await run.read(602);
      assert.deepEqual([numbers(items), items[2].at], [upTo(600), CREATED]);
      await until(() => store.subscriptions.size === 1, 'it subscribes');
      await run.end();
      await until(() => store.subscriptions.size === 0, 'it unsubscribes');
    });

  it('it misses nothing when its subscription ends, and reports one that fails', async (t) => {
    const { store, follow } = await setUp(t);
    const run = follow();
    await run.read();
    const subscription = () => until(() => [...store.subscriptions][0], 'it subscribes');
    (await subscription()).end();
    store.subscriptions.clear();
    store.append([1]);
    assert.deepEqual(numbers(await run.read(1)), [1]);
    const failed = assert.rejects(run.read(1), /subscription.*dropped/);
    (await subscription()).emit('error', { code: 14, details: 'dropped' });
    await failed;
  });

  it("the manual's example takes a feed over from the recipe of 0.5", async (t) => {
    const { store, client } = await setUp(t);
    const server = await startRedis();
    const election = await started(t, { name: 'shop', url: server.url, links: 'off' });
    const queue = load('bullmq-6').open('jobs', { url: server.url });
    t.after(() => queue.close().then(() => server.stop()));
    store.append([1, 2]);
    const old = feedQueue(queue, election, { name: 'orders' }, kurrentRecipe(client));
    await until(async () => (await queue.count()) >= 2, 'the recipe adds its jobs');
    await old.stop();
    store.append([3, 4]);
    const names = { client, election, feedQueue, kurrentStream, queue };
    compileFunction(recipe('KurrentDB', 'ts'), Object.keys(names))(...Object.values(names));
    await until(async () => (await queue.count()) >= 4, 'the source adds the rest');
    assert.deepEqual(numbers([{ jobs: await queue.getWaiting() }]), upTo(4));
  });

  it('after a restore, the remedy passes the delivered events and keeps the new ones', async (t) => {
    const { store, client } = await setUp(t);
    const server = await startRedis();
    const election = await started(t, { name: 'shop', url: server.url, links: 'off' });
    const queue = load('bullmq-6').open('jobs', { url: server.url });
    t.after(() => queue.close().then(() => server.stop()));
    store.append(upTo(9), 'Placed', new Date(Date.now() - 60_000));
    const source = kurrentStream(client, { stream: STREAM }, toJobs);
    const feed = feedQueue(
      queue,
      election.on('warning', () => {}),
      { name: 'orders' },
      source,
    );
    await until(() => feed.status().lag === 0, 'it has caught up');
    store.events.length = 6;
    store.append(upTo(14, 10), 'Placed', new Date(Date.now() + 60_000));
    const [, target] = await until(
      () => /--seek (\S+)/.exec(feed.status().lastError?.remedy),
      'it stops',
    );
    await feed.seek(target);
    await until(async () => (await queue.count()) >= 14, 'it continues');
    assert.deepEqual(numbers([{ jobs: await queue.getWaiting() }]), upTo(14));
  });

  it('it continues from the recipe of 0.5, and from a typed revision', async (t) => {
    const { store, client, follow } = await setUp(t);
    store.append([0, 1, 2]);
    const old = drive(t, kurrentRecipe(client));
    const [{ position }] = await old.read(1);
    await old.end();
    for (const after of [position, 0, '0'])
      assert.deepEqual(numbers(await follow(after).read()), [1, 2]);
    const [last] = await follow(2n).read();
    assert.deepEqual([last.jobs, await follow(last.position).read()], [[], []]);
    await assert.rejects(follow('end').read(), /a revision such as/);
    assert.throws(() => kurrentStream({}, { stream: STREAM }, toJobs), /KurrentDBClient/);
    assert.throws(() => kurrentStream(client, { stream: '' }, toJobs), /name of a stream/);
  });
});
