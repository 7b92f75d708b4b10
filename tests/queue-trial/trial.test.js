'use strict';
// Two producers add through fenced views, in every way of calls.js, during the faults of faults.js. judge.js then compares what
// they were told with what the queues hold. A seed fixes the order of the faults and the calls, but not their timing.
//
// INTERREX_TESTS=all runs every library with three seeds. INTERREX_SEED is the first seed, and INTERREX_SEEDS their number.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { Random } = require('../api-trial/random.js');
const { COPIES } = require('../node/queues/libraries.js');
const { upTo } = require('../node/support/feeds.js');
const { planFaults } = require('./faults.js');
const { judge } = require('./judge.js');
const { Site } = require('./site.js');

const isFull = process.env.INTERREX_TESTS === 'all';
const first = Number(process.env.INTERREX_SEED ?? 1);
const SEEDS = upTo(first + Number(process.env.INTERREX_SEEDS ?? (isFull ? 3 : 1)) - 1, first);
const SETUPS = [
  { copy: 'bullmq-6', store: 'PostgreSQL' },
  ...(isFull ? COPIES : ['bullmq-6']).map((copy) => ({ copy, store: 'Redis' })),
];

describe('fenced views under faults', { concurrency: 2 }, () => {
  for (const seed of SEEDS)
    for (const setup of SETUPS)
      it(`${setup.copy} on ${setup.store}, seed ${seed}`, async (t) => {
        const site = new Site(t, setup, new Random(`calls ${seed}`));
        await site.start();
        for (const { title, run } of planFaults(site, new Random(`faults ${seed}`))) {
          const began = performance.now();
          try {
            await run();
            await site.recovered();
          } finally {
            t.diagnostic(`${title}: ${((performance.now() - began) / 1000).toFixed(1)} s`);
          }
        }
        const record = await site.finish();
        const fenced = record.calls.filter(({ outcome }) => outcome?.code === 'FENCED');
        t.diagnostic(
          `${record.calls.length} calls, ${fenced.length} fenced, ${record.queues.flat().length} jobs`,
        );
        const findings = Object.entries(judge(record)).filter(([, all]) => all.length > 0);
        assert.deepEqual(Object.fromEntries(findings.map(([k, all]) => [k, all.slice(0, 5)])), {});
        for (const { language } of site.producers)
          assert.ok(
            fenced.some((call) => call.language === language),
            `no add in ${language} met the fence, so the trial shows nothing`,
          );
      });
});
