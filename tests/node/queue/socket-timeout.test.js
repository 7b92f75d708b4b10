'use strict';
// ioredis 5 keeps the timer of `socketTimeout` when a connection closes under a command. On a queue that is fenced or has a feed,
// that timer must not end the next connection, whose adds in flight would be sent twice.

const assert = require('node:assert/strict');
const { after, before, it } = require('node:test');
const { freshName, leading, until } = require('../support/elections.js');
const { startProxy } = require('../support/proxy.js');
const { startRedis } = require('../support/redis.js');
const { load } = require('../queues/libraries.js');

const socketTimeout = 1_234_567;

let server;
before(async () => (server = await startRedis()));
after(() => server.stop());

/** Returns a function that lists the pending timers of `socketTimeout`. */
function watchTimers(t) {
  const started = t.mock.method(globalThis, 'setTimeout');
  const cleared = t.mock.method(globalThis, 'clearTimeout');
  return () =>
    started.mock.calls
      .filter((call) => call.arguments[1] === socketTimeout)
      .map((call) => call.result.unref())
      .filter((timer) => !cleared.mock.calls.some((call) => call.arguments[0] === timer));
}

const USES = {
  view: (election, queue) => election.fence(queue),
  feed: (election, queue, { subpath }) =>
    require(subpath).feedQueue(queue, election, { name: 'orders' }, async function* () {}),
};

for (const copy of ['bullmq-6', 'bullmq-5', 'bull']) {
  for (const [name, use] of Object.entries(USES)) {
    it(`${copy} with a ${name}: the timer of a connection that was reset ends with it`, async (t) => {
      const pendingTimers = watchTimers(t);
      const proxy = await startProxy(t, server.port);
      const election = await leading(t, { name: freshName(), url: 'memory:', timeout: 60_000 });
      await election.setEligible(false); // a standby adds to the plain queue too
      const library = load(copy);
      const connection = { host: '127.0.0.1', port: proxy.port, retryStrategy: () => 20 };
      const queue = library.open(freshName('queue'), { ...connection, socketTimeout });
      queue.on('error', () => {});
      use(election, queue, library);
      try {
        await queue.add('first', {});
        proxy.silence();
        const adding = queue.add('second', {});
        await until(() => pendingTimers().length > 0, 'the add is in flight');
        const [stale] = pendingTimers();
        proxy.restore();
        await adding;
        assert.ok(!pendingTimers().includes(stale));

        proxy.silence();
        const next = queue.add('third', {});
        await until(() => pendingTimers().length > 0, 'the new connection has a timer of its own');
        proxy.restore();
        await next;
      } finally {
        await queue.close();
      }
    });
  }
}
