'use strict';
// Large calls and answers to a member that reads slowly, which Redis disconnects if it falls too far behind.

const assert = require('node:assert/strict');
const { once } = require('node:events');
const net = require('node:net');
const { after, before, it } = require('node:test');
const { freshName, leading, started } = require('../support/elections.js');
const { startRedis } = require('../support/redis.js');

const TIMING = { heartbeat: 10_000, timeout: 60_000 };
const LARGE = 'x'.repeat(60_000);
const CALLS = 300;

let server;
before(async () => {
  server = await startRedis();
  // A lower limit than the default needs fewer calls to reach.
  await server.command('CONFIG', 'SET', 'client-output-buffer-limit', 'pubsub 5mb 0 0');
});
after(() => server.stop());

async function slowUrl(t) {
  const proxy = net.createServer((near) => {
    const far = net.connect(server.port, '127.0.0.1');
    for (const socket of [near, far])
      socket
        .setNoDelay()
        .unref()
        .on('error', () => {});
    near.pipe(far);
    far.on('close', () => near.destroy());
    far.on('data', (data) => {
      near.write(data);
      far.pause();
      setTimeout(() => far.resume(), 5);
    });
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.after(() => proxy.close());
  return `redis://127.0.0.1:${proxy.address().port}`;
}

it('several callers of large calls do not depose a slow leader', async (t) => {
  const options = { ...TIMING, name: freshName() };
  const leader = await leading(t, { ...options, url: await slowUrl(t) });
  const callers = await Promise.all(
    [1, 2, 3].map(() => started(t, { ...options, url: server.url })),
  );
  leader.handle('measure', (text) => text.length);

  const calls = Array.from({ length: CALLS }, (_, i) => callers[i % 3].ask('measure', LARGE));
  assert.deepEqual(await Promise.all(calls), Array(CALLS).fill(LARGE.length));
  assert.ok(leader.isLeader());
  assert.equal(leader.metrics().reconnects, 0);
});

it('large answers reach a slow caller, also from a leader that stops', async (t) => {
  const options = { ...TIMING, name: freshName(), drainLimit: 60_000 };
  const leader = await leading(t, { ...options, url: server.url });
  const caller = await started(t, { ...options, url: await slowUrl(t) });
  let runs = 0;
  let stopped;
  leader.handle('read', () => {
    if (++runs === CALLS) setImmediate(() => (stopped = leader.stop()));
    return LARGE;
  });

  const answers = await Promise.all(Array.from({ length: CALLS }, () => caller.ask('read')));
  assert.ok(answers.every((answer) => answer === LARGE));
  assert.equal(caller.metrics().reconnects, 0);
  await stopped;
});
