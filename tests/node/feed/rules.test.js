'use strict';
// Runs tests/feed/cases.json, whose README explains the steps.

const { after, before, describe, it } = require('node:test');
const { FeedStop } = require('../../../bindings/node/feed/stop.js');
const cases = require('../../feed/cases.json');
const { load } = require('../queues/libraries.js');
const { runSteps } = require('../support/feed-steps.js');
const { startRedis } = require('../support/redis.js');

const { open, work } = load('bullmq-6');
const defaults = { restartDelay: 20, maxRestartDelay: 200 };

describe('the rules of a feed', { concurrency: 8 }, () => {
  let server;
  before(async () => (server = await startRedis()));
  after(() => server.stop());
  // The last ones take longest.
  for (const [title, steps] of Object.entries(cases).reverse())
    it(title, () => runSteps(steps, server, { open, work, defaults, FeedStop }));
});
