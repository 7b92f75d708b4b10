'use strict';
// ioredis's ?keyPrefix= keeps no elections apart, so it needs a namespace.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { Election } = require('interrex');
const { freshName, leading, started, until } = require('../support/elections.js');
const { startRedis } = require('../support/redis.js');

it('is refused without a namespace, in every kind of Redis URL, unless it is empty', (t) => {
  for (const place of [
    'redis://127.0.0.1:1?',
    'rediss://127.0.0.1:1?family=4&',
    'redis+sentinel://127.0.0.1:1/primary?',
    'redis+cluster://127.0.0.1:1?',
    'redis+quorum://127.0.0.1:1,127.0.0.1:2,127.0.0.1:3?',
  ]) {
    assert.throws(() => new Election({ name: 'a', url: `${place}keyPrefix=staging:` }), {
      code: 'CONFIG',
      message: /namespace is missing.*keyPrefix.*"interrex" keeps/,
    });
    const election = new Election({ name: 'a', url: `${place}keyPrefix=` });
    t.after(() => election.stop());
  }
});

it("gives each namespace its own leader, and 'interrex' keeps the election", async (t) => {
  const server = await startRedis();
  const options = { name: freshName(), links: 'off' };
  const at = (namespace) => ({ ...options, url: `${server.url}?keyPrefix=a:`, namespace });
  const first = await leading(t, { ...options, url: server.url });
  const staging = await leading(t, at('staging'));
  const upgraded = await started(t, at('interrex'));
  t.after(() => server.stop());
  await until(() => upgraded.leader?.id === first.id, 'it follows the first');
  assert.ok(first.isLeader() && staging.isLeader());
  assert.ok(await upgraded.withLock('key', () => {}));
});
