'use strict';
// The connection to the medium: a store that goes and comes, and what is known meanwhile.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { freshName, leading, open, started, until } = require('../support/elections.js');
const { onEveryMedium } = require('../support/media.js');
const { startRedis } = require('../support/redis.js');

onEveryMedium((place) => {
  it('being connected is told at the start and at the end', async (t) => {
    const election = open(t, { name: freshName(), url: place.url });
    const told = [];
    election.on('connected', (connected) => told.push(connected));
    assert.equal(election.connected, false);
    await election.start();
    assert.equal(election.connected, true);
    assert.deepEqual(told, [true]);
    await election.stop();
    assert.equal(election.connected, false);
    assert.deepEqual(told, [true, false]);
  });
});

it('an outage is told once, as is its end, and nobody is known to lead meanwhile', async (t) => {
  const redis = await startRedis();
  t.after(() => redis.stop());
  const name = freshName();
  const leader = await leading(t, { name, url: redis.url });
  // Another heartbeat: a connection of its own.
  const follower = await started(t, { name, url: redis.url, heartbeat: 110 });
  await until(() => follower.leader?.id === leader.id, 'it knows the leader');
  const told = [];
  follower.on('connected', (connected) => told.push(connected));
  follower.log.length = 0;
  await redis.kill();
  await until(() => follower.leader === null, 'nobody is known to lead');
  assert.equal(follower.term, 0);
  assert.equal(follower.connected, false);
  assert.deepEqual(told, [false]);
  await until(() => follower.log.some(([event]) => event === 'leader'), 'and it is told');
  assert.deepEqual(
    follower.log.filter(([event]) => event === 'leader'),
    [['leader', null]],
  );
  assert.ok(follower.members().every(({ role }) => role === 'follower'));
  for (const { id, lastSeenMs } of follower.members())
    assert.ok(id === follower.id ? lastSeenMs === 0 : lastSeenMs > 1000);
  const codes = follower.log.filter(([event]) => event === 'error').map(([, { code }]) => code);
  assert.ok(codes.length > 0);
  assert.equal(new Set(codes).size, codes.length, codes.join());
  assert.ok(!follower.log.some(([event]) => event === 'warning'));
  await redis.run();
  await until(() => follower.connected && follower.leader !== null, 'a leader is known again');
  assert.deepEqual(told, [false, true]);
});
