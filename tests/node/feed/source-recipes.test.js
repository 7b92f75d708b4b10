'use strict';
// The feeds guide's sources for a paged API and for callbacks, against an HTTP server.

const assert = require('node:assert/strict');
const { createHash } = require('node:crypto');
const { EventEmitter, on, once } = require('node:events');
const http = require('node:http');
const { createInterface } = require('node:readline');
const { it } = require('node:test');
const { setTimeout } = require('node:timers/promises');
const { compileFunction } = require('node:vm');
const { feedQueue } = require('interrex/bullmq');
const { Redis } = require('ioredis');
const { load } = require('../queues/libraries.js');
const { started, until } = require('../support/elections.js');
const { recipe, upTo } = require('../support/feeds.js');
const { startRedis } = require('../support/redis.js');

const run = (text, names) => compileFunction(text, Object.keys(names))(...Object.values(names));

async function setUp(t, answer) {
  const server = await startRedis();
  const election = await started(t, { name: 'shop', url: server.url, links: 'off' });
  election.on('warning', () => {});
  const queue = load('bullmq-6').open('jobs', { url: server.url });
  const redis = new Redis(server.url);
  const web = http.createServer((request, response) =>
    answer(new URL(request.url, api).searchParams, response),
  );
  await once(web.listen(0, '127.0.0.1'), 'listening');
  const api = `http://127.0.0.1:${web.address().port}`;
  t.after(async () => {
    web.close().closeAllConnections();
    redis.disconnect();
    await queue.close();
    await server.stop();
  });
  async function hasJobs(count) {
    await until(async () => (await queue.count()) >= count, `it adds ${count} jobs`);
    assert.deepEqual(
      (await queue.getWaiting()).map(({ data }) => data.id),
      upTo(count),
    );
  }
  return { api, election, hasJobs, queue, redis };
}

/** The API has five orders in pages of two, and cursors of 2,000 bytes. A pause lasts until the test ends it. */
async function pagedApi(t) {
  const state = { count: 5, refusals: [], pauses: [] };
  const given = await setUp(t, (query, response) => {
    if (state.refusals.length) return response.writeHead(...state.refusals.shift()).end();
    const from = Number(query.get('cursor').split('+')[0]);
    const to = Math.min(from + 2, state.count);
    const orders = upTo(to, from + 1).map((id) => ({ id, createdAt: new Date() }));
    response.end(
      JSON.stringify({ orders, next: `${to}`.padEnd(2000, '+'), hasMore: to < state.count }),
    );
  });
  const pause = (ms, _, { signal }) =>
    new Promise((end, reject) => {
      state.pauses.push({ ms, end });
      signal.addEventListener('abort', () => reject(signal.reason));
    });
  const text = recipe('A paged API', 'js', 'feeds').replace('feedQueue(', 'return feedQueue(');
  const start = (change = (same) => same) =>
    run(change(text), { ...given, createHash, feedQueue, setTimeout: pause });
  async function pauses(ms) {
    const next = await until(() => state.pauses.shift(), 'it pauses');
    assert.equal(next.ms, ms);
    return next;
  }
  return { ...given, pauses, start, state };
}

it('a paged API gives each order one job, through rate limits, an error and a restart', async (t) => {
  const { hasJobs, pauses, redis, start, state } = await pagedApi(t);
  state.refusals.push([429, { 'retry-after': '7' }], [429]);
  const feed = start();
  (await pauses(7000)).end();
  (await pauses(60_000)).end();
  const poll = await pauses(300_000);
  await hasJobs(5);
  await until(() => feed.status().events === 3, 'each page is one item');
  state.count = 6;
  state.refusals.push([500]);
  poll.end();
  (await pauses(300_000)).end();
  await pauses(300_000); // this poll found nothing
  await hasJobs(6);
  await feed.stop();
  state.count = 9;
  const second = start();
  await hasJobs(9);
  await redis.del(await second.position());
  await second.stop();
  const third = start();
  await until(() => /is gone/.test(third.status().lastError?.message), 'it misses its cursor');
  await hasJobs(9);
});

it('a pause of five minutes counts as a hang only without the progressTimeout', async (t) => {
  const { pauses, start } = await pagedApi(t);
  const feed = start();
  await pauses(300_000);
  const bare = start((text) => text.replace(/'orders', progressTimeout: [^}]+/, "'bare'"));
  await pauses(300_000);
  await until(() => feed.status().lag === 0 && bare.status().lag === 0, 'they have caught up');
  const now = performance.now.bind(performance);
  t.mock.method(performance, 'now', () => now() + 300_000);
  await until(() => bare.status().isHung, 'the other feed counts as hung');
  await setTimeout(1500); // each feed has its own timer
  assert.deepEqual([feed.status().isHung, feed.status().lastError], [false, null]);
});

it('a subscription with callbacks continues after its end and its failure, and is closed', async (t) => {
  const open = new Set();
  let count = 3000;
  const { api, election, hasJobs, queue } = await setUp(t, (query, response) => {
    open.add(response.once('close', () => open.delete(response)));
    const lines = upTo(count, Number(query.get('after')) + 1).map((id) => `{"id":${id}}\n`);
    response.write(lines.join('')); // Wine fails a write of thousands of pieces
  });
  let pauses = 0;
  function subscribe(after = 0) {
    let lines;
    const fail = (error) =>
      subscription.listenerCount('error') && subscription.emit('error', error);
    const request = http.get(`${api}/?after=${after}`, (input) => {
      lines = createInterface({ input })
        .on('line', (line) => subscription.emit('event', JSON.parse(line)))
        .on('close', () => subscription.emit('close'))
        .on('error', fail);
      input.on('error', fail);
    });
    request.on('error', fail);
    const subscription = Object.assign(new EventEmitter(), {
      pause: () => ++pauses && lines.pause(),
      resume: () => lines.resume(),
      close: () => request.destroy(),
    });
    return subscription;
  }
  const orders = run(`return ${recipe('A subscription', 'js', 'feeds')}`, { on, subscribe });
  const feed = feedQueue(queue, election, { name: 'orders' }, orders);
  await hasJobs(count);
  assert.ok(pauses > 0);
  for (const end of ['end', 'destroy']) {
    count++;
    for (const response of open) response[end]();
    await hasJobs(count);
  }
  await feed.stop();
  await until(() => open.size === 0, 'it closes the subscription');
});
