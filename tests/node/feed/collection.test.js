'use strict';
// A feed must not keep its stopped election from being collected, which alone frees the election's last descriptors.

const assert = require('node:assert/strict');
const { after, before, it } = require('node:test');
const { run } = require('../support/child.js');
const { freshName } = require('../support/elections.js');
const { startRedis } = require('../support/redis.js');

const LIMIT_MS = 90_000; // loading BullMQ and collecting garbage are slow on a busy machine

let server;
before(async () => (server = await startRedis()));
after(() => server.stop());

// Timers of 5 s or more are put off for good, so that no election is freed by their expiry.
const PROGRAM = `
  const timers = require('node:timers');
  const promises = require('node:timers/promises');
  const [setTimer, sleep] = [timers.setTimeout, promises.setTimeout];
  const putOff = (ms) => (ms >= 5000 ? 2 ** 30 : ms);
  timers.setTimeout = (callback, ms, ...rest) => setTimer(callback, putOff(ms), ...rest);
  promises.setTimeout = (ms, ...rest) => sleep(putOff(ms), ...rest);
  const { Queue } = require('bullmq');
  const { Election } = require('interrex');
  const { feedQueue } = require('interrex/bullmq');

  async function feedAndStop({ name, url, refusesFeed }) {
    const queue = new Queue(name, { connection: { url } });
    // The feed's election ends on an error if it finds another protocol in use.
    const other = { name: name + '.feed.orders', url, protocol: 'quorum' };
    const rival = refusesFeed ? new Election(other) : null;
    await rival?.start().then(() => rival.whenLeader());
    const election = new Election({ name, url }).on('warning', () => {});
    const options = { name: 'orders', restartDelay: 60_000 };
    const feed = feedQueue(queue, election, options, async function* () {});
    await election.start();
    while (!(rival ? feed.status().lastError : feed.status().isOwner)) await sleep(10);
    await Promise.all([election.stop(), rival?.stop()]);
    await queue.close();
    return new WeakRef(election);
  }

  feedAndStop(settings).then(async (reference) => {
    do await sleep(50).then(() => gc());
    while (reference.deref());
    console.log('collected');
  });`;

for (const [title, refusesFeed] of [
  ['that has run', false],
  ['that waits to restart its election', true],
])
  it(`a stopped election is collected with a feed ${title}`, async (t) => {
    const settings = { name: freshName(), url: server.url, refusesFeed };
    const child = run(t, PROGRAM, settings, ['--expose-gc']);
    await child.line('collected', LIMIT_MS);
    assert.equal((await child.ended()).code, 0);
  });

it('a started election keeps a feed that nobody refers to, with its timers', async (t) => {
  const child = run(
    t,
    `const timers = require('node:timers');
     const setTimer = timers.setTimeout;
     timers.setTimeout = (callback, ms, ...rest) => setTimer(callback, Math.min(ms, 1000), ...rest);
     const { Queue } = require('bullmq');
     const { Election } = require('interrex');
     const { feedQueue } = require('interrex/bullmq');
     const election = new Election({ ...settings, timeout: 60_000 });
     election.on('warning', ({ message }) => console.log(message));
     const queue = new Queue(settings.name, { connection: { url: settings.url } });
     feedQueue(queue, election, { name: 'orders', candidate: false }, async function* () {});
     election.start();
     setInterval(gc, 100);`,
    { name: freshName(), url: server.url },
    ['--expose-gc'],
  );
  assert.match(
    await child.line('the feed "orders" does not run:', LIMIT_MS),
    /give it candidate: true/,
  );
});
