'use strict';
// Concurrent writers' events go through the faults of faults.js, from each source to the queue, with clean-up on. Each event must
// get its job, in order, unless the fault destroyed it and the feed stopped to say so.
//
// INTERREX_TESTS=all runs 20,000 events for each source and language. There `interrex check` must also name a feed that stalls,
// and its list must clear after each fault. Otherwise the languages share a feed, the slow faults are left out,
// and the retention passes between two faults instead of in real time.

const { describe, it } = require('node:test');
const FAULTS = require('./faults.js');
const { Site } = require('./site.js');

const isFull = process.env.INTERREX_TESTS === 'all';
const [EVENTS, RETENTION] = isFull ? [20_000, 40_000] : [1000, 3_600_000];
const LANGUAGES = ['Node.js', 'Python'];
const TEAMS = isFull ? LANGUAGES.map((it) => [it, it, it]) : [LANGUAGES];

describe(`${EVENTS} events`, { concurrency: 2 }, () => {
  for (const languages of TEAMS)
    for (const source of ['outbox', 'stream'])
      it(`from the ${source}, in ${[...new Set(languages)].join(' and ')}`, async (t) => {
        const faults = FAULTS.filter(
          ({ only = source, isSlow }) => only === source && (isFull || !isSlow),
        );
        const site = new Site();
        const write = () => site.write(Math.ceil(EVENTS / (2 * faults.length + 1)));
        await site.start(t, { source, languages, retention: RETENTION, isMonitored: isFull });
        await write();
        await site.settled();
        for (const { title, run } of faults) {
          const began = performance.now();
          site.warnings = [];
          try {
            await run(site, write, isFull);
            await site.settled();
          } finally {
            t.diagnostic(`${title}: ${((performance.now() - began) / 1000).toFixed(1)} s`);
          }
          await site.source.cleanUp(isFull ? 0 : RETENTION);
        }
        t.diagnostic(
          `${site.written} events, ${site.destroyed.size} trimmed unread, ${site.stops} stops`,
        );
        t.diagnostic(`at most ${(site.longestPauseMs / 1000).toFixed(1)} s without work`);
        const kinds = new Set(site.monitor?.stalls.named.flat().map(({ kind }) => kind));
        if (kinds.size > 0) t.diagnostic(`problems during stalls: ${[...kinds].join(', ')}`);
      });
});
