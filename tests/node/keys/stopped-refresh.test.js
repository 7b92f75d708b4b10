'use strict';
// A refresh of the keys does not outlast its group.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { setImmediate } = require('node:timers/promises');
const { Partitions } = require('interrex');
const { freshName, until } = require('../support/elections.js');

it('a stop ends a refresh that waits for its listing', async (t) => {
  const options = { name: freshName(), url: 'memory:', partitions: 2 };
  const [group, other] = [new Partitions(options), new Partitions(options)];
  t.after(() => Promise.all([group.stop(), other.stop()]));
  await Promise.all([group.start(), other.start()]);
  let [isListing, otherListings] = [false, 0];
  group.runKeys({ keys: () => new Promise(() => (isListing = true)) }, assert.fail);
  other.runKeys({ keys: () => (otherListings++, []) }, assert.fail);
  await other.refreshKeys();
  await until(() => isListing, 'it lists');
  const before = otherListings;
  const refreshed = group.refreshKeys().then(() => 'ended');
  await until(() => otherListings > before, 'its message has arrived');
  await group.stop();
  assert.equal(await Promise.race([refreshed, setImmediate('waiting')]), 'ended');
});
