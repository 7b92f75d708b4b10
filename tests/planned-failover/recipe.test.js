'use strict';
// Runs the script for a planned failover, as docs/stores/redis.md prints it, on real sentinels under a working application.

const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const { readFileSync } = require('node:fs');
const { describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { promisify } = require('node:util');
const { Site } = require('./site.js');

const PAGE = readFileSync(`${__dirname}/../../docs/stores/redis.md`, 'utf8');
const SECTION = PAGE.split('### Planned failovers')[1].split('\n## ')[0];
const block = (language) => SECTION.split(`\`\`\`${language}\n`)[1].split('```')[0];
/** By then, a lock that is not renewed has expired. */
const LEASE_MS = 16_000;

const failOver = ({ sentinels }) =>
  promisify(execFile)('sh', ['-c', block('sh'), 'failover.sh', sentinels[0].url, 'main']);

/** Ends the orders, and waits until the queue has no job that could still run. */
async function drain(site, primary) {
  const { acknowledged, ran, ended } = site.reports;
  const count = acknowledged.length;
  await site.until(() => acknowledged.length > count + 40, 'the new primary takes orders');
  for (const child of site.instances) child.kill('SIGUSR2');
  await site.until(() => ended.length === site.instances.length, 'the writers end');
  await site.until(() => ran.includes(acknowledged.at(-1)), 'the last order runs');
  await site.says(primary, 'EXISTS bull:invoices:wait bull:invoices:active', /^:0/);
}

function assertEachOrderRanOnce({ acknowledged, ran }) {
  const lost = acknowledged.filter((order) => !ran.includes(order));
  const repeated = ran.filter((order, index) => ran.indexOf(order) !== index);
  assert.deepEqual({ lost: lost.length, repeated: repeated.length }, { lost: 0, repeated: 0 });
}

describe('the script for a planned failover', { concurrency: 2 }, () => {
  for (const language of ['Node.js', 'Python'])
    it(`loses no order and disturbs no scheduled run, in ${language}`, async (t) => {
      const site = new Site();
      await site.start(t);
      await site.launch(language, block('python'));
      const start = performance.now();
      await failOver(site);
      t.diagnostic(`it took ${((performance.now() - start) / 1000).toFixed(1)} s`);
      await site.says(site.primary, 'INFO replication', /master_link_status:up/);
      await sleep(LEASE_MS);
      const { acknowledged, refused, began, aborted } = site.reports;
      const runs = began.length;
      const primary = await site.promoted();
      await drain(site, primary);
      t.diagnostic(
        `${acknowledged.length} orders were acknowledged, and ${refused.length} refused`,
      );
      assertEachOrderRanOnce(site.reports);
      assert.deepEqual({ runs, aborted }, { runs: 1, aborted: [] });
      assert.match(await primary.command('ZCARD', 'bull:invoices:failed'), /^:0\r/);
      if (language === 'Node.js') assert.deepEqual(refused, []);
      await site.until(() => began.length > runs, 'the scheduled job runs again');
    });

  it('changes nothing and ends its pause if it cannot fail over', async (t) => {
    const site = new Site();
    await site.start(t);
    const { primary, replicas, sentinels } = site;
    async function assertRefused(stderr) {
      await assert.rejects(failOver(site), { code: 1, stderr });
      assert.match(await primary.command('SET', 'probe', 'afterwards'), /^\+OK/);
      assert.match(
        await sentinels[0].command('SENTINEL', 'MASTER', 'main'),
        /config-epoch\r\n\$1\r\n0/,
      );
    }

    replicas[0].process.kill('SIGSTOP');
    await primary.command('SET', 'probe', 'one replica lacks this');
    await assertRefused(/a replica has not caught up.*try again/s);
    replicas[0].process.kill('SIGCONT');

    for (const replica of replicas) await replica.command('CONFIG', 'SET', 'replica-priority', '0');
    await site.says(sentinels[0], 'SENTINEL REPLICAS main', /(priority\r\n\$1\r\n0.*){2}/s);
    await assertRefused(/NOGOODSLAVE/);
  });
});
