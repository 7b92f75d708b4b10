'use strict';
// A group lets go of the elections of partitions that have moved, unless the application still needs them.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { setFlagsFromString } = require('node:v8');
const { runInNewContext } = require('node:vm');
const { freshName, until } = require('../support/elections.js');
const { joined } = require('../support/groups.js');

setFlagsFromString('--expose-gc');
const gc = runInNewContext('gc');

it('frees an election that was only looked at, and keeps one that is held, heard or awaited', async (t) => {
  const group = await joined(t, { name: freshName(), url: 'memory:', partitions: 4 });
  await until(() => group.owned().length === 4);
  const lookedAt = new WeakRef(group.election(0));
  const held = group.election(1);
  let heard = false;
  group.election(2).once('elected', () => (heard = true));
  await group.setEligible(false);
  const awaited = group.election(3).whenLeader();

  for (let tries = 0; lookedAt.deref() !== undefined; tries++) {
    assert.ok(tries < 200, 'it was never collected');
    await sleep(10);
    gc();
  }
  await group.setEligible(true);
  assert.equal((await awaited).check(), true);
  await until(() => heard && held.isLeader() && group.owns(0));
  assert.equal(group.election(1), held);
});
