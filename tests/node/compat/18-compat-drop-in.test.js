'use strict';
// What programs written for the package node-raft-redis rely on.

const assert = require('node:assert/strict');
const { after, before, it } = require('node:test');
const { candidateOn, cluster } = require('../support/candidates.js');
const { startRedis } = require('../support/redis.js');

let server;
before(async () => (server = await startRedis()));
after(() => server.stop());

it('getInstances() and getLeader() see every start() and setMeta() that has resolved', async (t) => {
  const { kind, leader, followers } = await cluster(t, server, 2);
  const [follower] = followers;
  for (const round of [1, 2, 3]) {
    await leader.setMeta({ round });
    assert.deepEqual((await follower.getLeader()).meta, { round });
    const newcomer = candidateOn(t, server, { kind, meta: round });
    await newcomer.start();
    const instances = await follower.getInstances();
    assert.equal(instances.find(({ id }) => id === newcomer.id)?.meta, round);
  }
});

it('a kind of null is the empty kind', async (t) => {
  const [first, second] = [null, ''].map((kind) => candidateOn(t, server, { kind }));
  await Promise.all([first.start(), second.start()]);
  assert.equal((await second.getInstances()).length, 2);
});
