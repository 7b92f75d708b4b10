'use strict';
// A refresh of the keys does not outlast its group.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { setImmediate, setTimeout } = require('node:timers/promises');
const { Partitions } = require('interrex');
const { freshName, until } = require('../support/elections.js');

it('a stop ends a refresh that waits for its listing', async (t) => {
  const group = new Partitions({ name: freshName(), url: 'memory:', partitions: 1 });
  t.after(() => group.stop());
  await group.start();
  let isListing = false;
  group.runKeys({ keys: () => new Promise(() => (isListing = true)) }, assert.fail);
  await until(() => isListing, 'it lists');
  const refreshed = group.refreshKeys().then(() => 'ended');
  await setTimeout(200); // it has sent its message by then
  await group.stop();
  assert.equal(await Promise.race([refreshed, setImmediate('waiting')]), 'ended');
});
