'use strict';
// Ticks whose time has passed: a backlog, missed ones, and one that is run by hand.

const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const { it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { promisify } = require('node:util');
const { Registry } = require('prom-client');
const cron = require('node-cron');
const { current } = require('interrex');
const { prometheus } = require('interrex/metrics');
const { runCoordinator } = require('interrex/node-cron');
const { run } = require('../support/child.js');
const { freshName, leading, started, until } = require('../support/elections.js');
const { STORES } = require('../support/maintenance.js');

const COMMAND = `${__dirname}/../../../build/interrex`;
const YEAR = 365 * 86_400_000;

function itOnRedis(title, test) {
  it(`redis: ${title}`, async (t) => {
    const store = await STORES.redis();
    const options = { name: freshName(), url: store.url, timeout: 600_000, links: 'off' };
    await test(t, options).finally(() => t.after(store.stop));
  });
}

itOnRedis(
  'a backlog runs one tick after another, or with skip only its newest',
  async (t, options) => {
    const leader = await leading(t, options);
    const standby = await started(t, options);
    const seen = { allow: [], skip: [] };
    const calls = Object.entries(seen).flatMap(([overlap, steps]) => {
      const work = async ({ tick }) => {
        steps.push(tick / YEAR);
        await sleep(30);
        steps.push('end');
      };
      return [50, 51, 52].map((year) => standby.runOnce(overlap, year * YEAR, work, { overlap }));
    });
    await leader.stop();
    await Promise.all(calls);
    assert.deepEqual(seen, { allow: [50, 'end', 51, 'end', 52, 'end'], skip: [52, 'end'] });
  },
);

itOnRedis('missed ticks are listed and counted, and can be run by hand', async (t, options) => {
  const election = await leading(t, options);
  const jobs = (...words) =>
    promisify(execFile)(COMMAND, ['jobs', '--name', options.name, '--url', options.url, ...words]);
  for (const tick of [10, 50]) await election.runOnce('gaps', tick, () => {}, { next: tick + 10 });
  const { misses, recent } = JSON.parse((await jobs('--json')).stdout);
  const { tick, outcome, ticks, cause } = recent[1];
  assert.deepEqual([misses, tick, outcome, ticks, cause], [3, 20, 'missed', 3, 'not-requested']);
  const registry = new Registry();
  prometheus(registry);
  assert.match(await registry.metrics(), /interrex_job_missed_ticks\{.*"gaps".*\} 3/);

  const years = [];
  election.every('job', YEAR, (it) => years.push(it.tick / YEAR), { retry: false });
  await election.runNow('job', { tick: new Date(50 * YEAR) });
  await jobs('--run', 'job', '--tick', new Date(51 * YEAR).toISOString());
  await jobs('--run', 'job', '--tick', String(52 * YEAR));
  await until(() => years.length === 3, 'all have run');
  assert.deepEqual(years, [50, 51, 52]);
  await assert.rejects(election.runNow('job', { tick: 500 * YEAR }), { code: 'CONFIG' });
  await assert.rejects(election.runNow('job', { tick: 1.5 }), /tick.*Unix milliseconds/);
  await assert.rejects(jobs('--run', 'job', '--tick', '2020-01-01T00:00Z'), /none of its ticks/);
  await assert.rejects(jobs('--run', 'job', '--tick', '2h'), /--tick is "2h"/);
  await assert.rejects(jobs('--tick', '1'), /--tick needs --run/);
});

itOnRedis('a task of node-cron runs a past tick', async (t, options) => {
  const leader = await leading(t, options);
  const standby = await started(t, options);
  const ticks = [];
  const task = cron.schedule('0 0 1 1 *', () => ticks.push(current().tick), {
    name: 'job',
    distributed: true,
    runCoordinator: runCoordinator(leader),
  });
  t.after(() => task.destroy());
  await until(async () => (await standby.jobs()).length, 'it is listed');
  const tick = new Date(2020, 0, 1);
  await assert.rejects(standby.runNow('job', tick), /must be { tick: date }/);
  await assert.rejects(standby.runNow('job', { tick: tick / 1000 }), /milliseconds, not seconds/);
  await assert.rejects(standby.runNow('job', { tick: 500 * YEAR }), { code: 'CONFIG' });
  await standby.runNow('job', { tick });
  await until(() => ticks.length, 'it has run');
  assert.deepEqual(ticks, [tick.getTime()]);
});

it('a job whose election is never started is reported', async (t) => {
  const child = run(
    t,
    `const { timers } = require('node:test').mock;
    timers.enable({ apis: ['setTimeout'] });
    new (require('interrex').Election)(settings)
      .on('warning', ({ message }) => /"job".*call start/.test(message) && console.log('warned'))
      .every('job', 1000, () => {}, { retry: false });
    timers.tick(10_000);`,
    { name: freshName(), url: 'memory:' },
  );
  await child.line('warned');
});
