'use strict';
// The outbox guide's programs share a feed on PostgreSQL alone, while each fault strikes the owner in each language.
//
// INTERREX_TESTS=all adds direct connections and the stricter isolation levels.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { FAULTS, handOver } = require('./faults.js');
const { Site } = require('./site.js');

const SETUPS = [
  { pgbouncer: true, isolation: 'read committed' },
  { pgbouncer: false, isolation: 'read committed' },
  { pgbouncer: false, isolation: 'repeatable read' },
  { pgbouncer: true, isolation: 'serializable' },
].slice(0, process.env.INTERREX_TESTS === 'all' ? undefined : 1);

for (const setup of SETUPS) {
  const way = setup.pgbouncer ? 'behind PgBouncer' : 'directly';
  it(`each row gets one job, in order: ${way}, at ${setup.isolation}`, async (t) => {
    const site = new Site();
    await site.start(t, setup);
    const owed = { 'Node.js': new Set(Object.keys(FAULTS)), Python: new Set(Object.keys(FAULTS)) };
    while (Object.values(owed).some(({ size }) => size > 0)) {
      const [fault] = owed[site.owner.language];
      if (!fault) {
        await handOver(site);
        continue;
      }
      const began = performance.now();
      const { language } = await FAULTS[fault](site);
      await site.goesOn();
      owed[language].delete(fault);
      t.diagnostic(`${language} ${fault}: ${((performance.now() - began) / 1000).toFixed(1)} s`);
    }
    const { rows, ...jobs } = await site.finish();
    t.diagnostic(`${rows.length} rows`);
    assert.deepEqual(jobs, { added: rows, ran: rows, kept: [], withIds: [] });
  });
}
