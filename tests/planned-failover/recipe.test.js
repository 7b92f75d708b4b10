'use strict';
// Follows the steps of a planned failover, as docs/stores/redis.md prints them, on real sentinels under a working application.

const assert = require('node:assert/strict');
const { exec } = require('node:child_process');
const { randomBytes } = require('node:crypto');
const { readFileSync } = require('node:fs');
const { describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { promisify } = require('node:util');
const { Site } = require('./site.js');
const { oneOf } = require('../node/support/share.js');

const PAGE = readFileSync(`${__dirname}/../../docs/stores/redis.md`, 'utf8');
const SECTION = PAGE.split('### Planned failovers')[1].split('\n## ')[0];
const PYTHON_CLIENT = SECTION.split('```python\n')[1].split('```')[0];
const [LIST_REPLICAS, STOP, FAIL_OVER, NAME_PRIMARY, START] = SECTION.match(
  /(?<=`)(redis-cli|systemctl) [^`]+/g,
);
/** By then, a lock that is not renewed has expired. */
const LEASE_MS = 16_000;

/** Runs a command of the page. The test is the primary's supervisor, and stops it with the same signal as systemd. */
async function run(command, { primary }, sentinel) {
  if (command === 'systemctl start redis-server') return primary.run();
  if (command === 'systemctl stop redis-server') {
    primary.process.kill('SIGTERM');
    return primary.gone;
  }
  assert.match(command, /^redis-cli -u "\$(PRIMARY|SENTINEL)" /);
  const env = { ...process.env, PRIMARY: primary.url, SENTINEL: sentinel?.url };
  const { stdout } = await promisify(exec)(command.replace('mymaster', 'main'), { env });
  return stdout;
}

/** The replicas that pass the check of step 1. */
async function readyReplicas(site) {
  const info = await run(LIST_REPLICAS, site);
  return site.replicas.filter(({ port }) =>
    new RegExp(`port=${port},state=online,offset=[1-9]\\d*,lag=[01]\\b`).test(info),
  );
}

const allReady = (site) =>
  site.until(async () => (await readyReplicas(site)).length === 2, 'both replicas are ready');

/** Resolves to the new primary. */
async function failOver(site) {
  const { sentinels, replicas } = site;
  await allReady(site);
  await run(STOP, site);
  assert.equal(await run(FAIL_OVER, site, sentinels[0]), 'OK\n');
  let promoted;
  await site.until(async () => {
    const answers = await Promise.all(sentinels.map((each) => run(NAME_PRIMARY, site, each)));
    promoted = replicas.find(({ port }) =>
      answers.every((text) => text.includes(`\nport\n${port}\n`)),
    );
    return promoted;
  }, 'every sentinel names the new primary');
  await run(START, site);
  return promoted;
}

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

describe('the steps of a planned failover', { concurrency: 3 }, () => {
  for (const language of oneOf(['Node.js', 'Python']))
    it(`lose no order and disturb no scheduled run, in ${language}`, async (t) => {
      const site = new Site();
      await site.startServers(t);
      await site.startSentinels();
      await site.launch(language, PYTHON_CLIENT);
      const start = performance.now();
      const primary = await failOver(site);
      t.diagnostic(`they took ${((performance.now() - start) / 1000).toFixed(1)} s`);
      const follows = new RegExp(`master_port:${primary.port}\r\nmaster_link_status:up`);
      await Promise.all([site.says(site.primary, 'INFO replication', follows), sleep(LEASE_MS)]);
      const { acknowledged, refused, began, aborted } = site.reports;
      const runs = began.length;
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

  it('begin with a check that shows a stalled or syncing replica', async (t) => {
    const site = new Site();
    await site.startServers(t);
    const { primary, replicas } = site;
    const [faulty, healthy] = replicas;
    async function assertShown(state) {
      await site.says(primary, 'INFO replication', new RegExp(`port=${faulty.port},${state}`));
      assert.ok(!(await readyReplicas(site)).includes(faulty), await run(LIST_REPLICAS, site));
    }
    // Values that do not compress make a snapshot large enough for Redis to answer while it loads one.
    for (let n = 0; n < 20; n++)
      await primary.command('SET', `key-${n}`, randomBytes(2048).toString('hex'));
    await allReady(site);

    faulty.process.kill('SIGSTOP');
    await assertShown('state=online,offset=\\d+,lag=[2-9]');
    faulty.process.kill('SIGCONT');
    await allReady(site);

    await faulty.command('REPLICAOF', 'NO', 'ONE');
    await faulty.command('SET', 'own', 'this write rules out a partial sync');
    await faulty.command('CONFIG', 'SET', 'key-load-delay', '1000000');
    await faulty.command('CONFIG', 'SET', 'loading-process-events-interval-bytes', '1024');
    await primary.command('CONFIG', 'SET', 'repl-diskless-sync-delay', '600');
    await faulty.command('REPLICAOF', '127.0.0.1', `${primary.port}`);
    await assertShown('state=wait_bgsave');

    // A replica that is loading the snapshot is already online and has no lag, so only its offset shows it.
    await primary.command('CONFIG', 'SET', 'repl-diskless-sync-delay', '0');
    await site.says(faulty, 'INFO persistence', /\nloading:1/);
    await assertShown('state=online,offset=0,lag=[01]\\b');
    await site.until(async () => (await readyReplicas(site)).includes(healthy), 'the other passes');
  });
});
