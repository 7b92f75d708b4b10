'use strict';
// Runs tests/effects/feeds.json through feedQueue, with public API only.

const assert = require('node:assert/strict');
const { after, before, describe, it } = require('node:test');
const { Election } = require('interrex');
const { feedQueue } = require('interrex/bullmq');
const rows = require('../../effects/feeds.json');
const { load } = require('../queues/libraries.js');
const { optionsWithoutRow, runSteps } = require('../support/feed-steps.js');
const { startRedis } = require('../support/redis.js');

const { open } = load('bullmq-6');

describe("the effects of a feed's options", { concurrency: true }, () => {
  let server;
  before(async () => (server = await startRedis()));
  after(() => server.stop());
  for (const [title, steps] of Object.entries(rows))
    it(title, () => runSteps(steps, server, { open }));
});

it('every option of feedQueue has a row', () => {
  const election = new Election({ name: 'billing', url: 'memory:' });
  // The refusal of an unknown option lists the known ones.
  assert.throws(
    () => feedQueue({}, election, { unknown: true }, () => []),
    ({ message }) => {
      const options = /its options are (.+)/.exec(message)[1].split(', ');
      assert.deepEqual(optionsWithoutRow(options, rows), []);
      return true;
    },
  );
});
