'use strict';
// Feeds of both languages follow a Redis Stream through seeded trims, deletions, restores, failovers and changes of owner.
// INTERREX_SEEDS=7 or INTERREX_SEEDS=1-500 selects other seeds.

const { describe, it } = require('node:test');
const { Redis } = require('ioredis');
const { Trial, startInstance } = require('../../sources/property/trial.js');
const { upTo } = require('../support/feeds.js');
const { startRedis } = require('../support/redis.js');

const share = process.env.INTERREX_TESTS === 'all' ? '1-300' : '1-5';
const [first, last = first] = (process.env.INTERREX_SEEDS ?? share).split('-').map(Number);

describe('every entry has one job, or the feed says why not', { concurrency: true }, () => {
  for (const language of ['node', 'python'])
    it(language, { concurrency: 12 }, async (t) => {
      const server = await startRedis();
      const redis = new Redis(server.url);
      const instance = startInstance(language, server.url);
      t.after(() => Promise.all([instance.stop(), redis.quit()]).then(() => server.stop()));
      const run = (seed) => t.test(`seed ${seed}`, () => new Trial(seed, redis, instance).run());
      await Promise.all(upTo(last, first).map(run));
    });
});
