'use strict';
// What the coordinator learns from node-cron's registry: a task's schedule, its result and noOverlap.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const cron = require('node-cron');
const { current } = require('interrex');
const { runCoordinator } = require('interrex/node-cron');
const { freshName, leading, started, together, until } = require('../support/elections.js');

const EVERY_SECOND = '* * * * * *';
const logger = { info() {}, warn() {}, error() {}, debug() {} };
const place = (more) => ({ name: freshName(), url: 'memory:', ...more });
const recordOf = async (election) => (await election.jobs())[0] ?? {};
const warningsOf = ({ log }, code) =>
  log.filter(([event, it]) => event === 'warning' && it.code === code).map(([, it]) => it.message);

function schedule(t, election, pattern, work, options, build = cron) {
  const coordinated = { name: 'invoices', distributed: true, logger, ...options };
  const task = build.schedule(pattern, work, {
    ...coordinated,
    runCoordinator: runCoordinator(election),
  });
  t.after(() => task.destroy());
  return task;
}

describe('a task of node-cron', { concurrency: true }, () => {
  for (const [kind, load] of [
    ['CommonJS', () => cron],
    ['an ES module', () => import('node-cron')],
  ]) {
    it(`as ${kind} is listed before its first run, and is not due once stopped`, async (t) => {
      const election = await leading(t, place());
      const task = schedule(t, election, '0 3 29 2 *', () => {}, { timezone: 'UTC' }, await load());
      await until(async () => (await recordOf(election)).job, 'it is listed');
      const { tick, next, schedule: text } = await recordOf(election);
      assert.deepEqual([tick, next, text], [null, task.getNextRun().getTime(), '0 3 29 2 * UTC']);
      task.stop();
      await until(async () => (await recordOf(election)).next === null, 'it is withdrawn');
    });
  }

  it('on a leader that has just booted runs the ticks that a standby waits with', async (t) => {
    const same = place({ timeout: 600_000 });
    const [old, fresh] = [await leading(t, same), await started(t, same)];
    const ticks = [];
    const note = () => void ticks.push(current().tick);
    schedule(t, old, EVERY_SECOND, note);
    await until(() => ticks.length > 0, 'it runs');
    await old.transfer(fresh.id);
    await until(() => Date.now() > ticks.at(-1) + 2200, 'two ticks wait');
    const count = ticks.length + 3;
    schedule(t, fresh, EVERY_SECOND, note);
    await until(() => ticks.length >= count, 'it has caught up');
    assert.deepEqual(
      ticks,
      ticks.map((_, index) => ticks[0] + 1000 * index),
    );
  });

  it('gets its own tick from current(), and its error is recorded', async (t) => {
    const election = await leading(t, place());
    const seen = [];
    schedule(t, election, EVERY_SECOND, async ({ date }) => {
      await null;
      seen.push([current().tick - date.getTime(), current().leadership.check()]);
      throw new Error('broken');
    });
    await until(() => seen.length >= 2, 'it ran twice');
    assert.deepEqual(seen.slice(0, 2), Array(2).fill([0, true]));
    await until(async () => (await recordOf(election)).outcome === 'failed', 'it is recorded');
  });

  it('gets its name in the ledger from current()', async (t) => {
    const election = await leading(t, place());
    const job = await new Promise((resolve) => {
      schedule(t, election, EVERY_SECOND, () => resolve(current().job));
    });
    assert.equal(job, (await recordOf(election)).job);
  });

  it('with noOverlap never runs beside a former leader, and its skips are not missed ticks', async (t) => {
    const same = place({ drainLimit: 20 });
    const [leader, standby] = await together(t, same, same);
    const runs = [];
    let finish;
    const long = () => new Promise((resolve) => runs.push('leader') && (finish = resolve));
    schedule(t, leader, EVERY_SECOND, long, { noOverlap: true });
    schedule(t, standby, EVERY_SECOND, () => runs.push('standby'), { noOverlap: true });
    await until(async () => (await recordOf(leader)).skips > 0, 'the leader skips');
    await leader.setEligible(false);
    await standby.whenLeader();
    const { skips } = await recordOf(standby);
    await until(async () => (await recordOf(standby)).skips > skips, 'the successor skips');
    assert.deepEqual(runs, ['leader']);
    finish();
    await until(() => runs.includes('standby'), 'the successor runs it');
    const missed = [leader, standby].flatMap((election) => warningsOf(election, 'MISSED'));
    assert.deepEqual(
      missed.filter((message) => !message.includes('was interrupted')),
      [],
    );
  });

  it('has the ticks reported that no instance asked for', async (t) => {
    const same = place();
    const leader = await leading(t, same);
    const ticks = [];
    const work = ({ date }) => ticks.push(date.getTime());
    const task = schedule(t, leader, EVERY_SECOND, work);
    await until(() => ticks.length > 0, 'it ran');
    await leader.stop();
    task.destroy();
    const lost = ticks.at(-1) + 1000;
    await until(() => Date.now() > lost, 'a tick has passed');
    const successor = await leading(t, same);
    schedule(t, successor, EVERY_SECOND, work);
    const [message] = await until(
      () => warningsOf(successor, 'MISSED')[0] && warningsOf(successor, 'MISSED'),
      'it is reported',
    );
    assert.ok(
      message.includes(`${new Date(lost).toISOString().slice(0, 19)}Z was missed`),
      message,
    );
  });

  it('runs the ticks that a leader with a slower clock had not reached', async (t) => {
    const same = place();
    const slow = await leading(t, same);
    const last = Math.floor(Date.now() / 1000) * 1000 - 4000;
    const scheduler = { [Symbol.for('interrex.scheduler')]: { schedule: EVERY_SECOND } };
    await slow.runOnce('invoices', last, () => {}, { next: last + 1000, ...scheduler });
    const successor = await started(t, same);
    const seen = [];
    const work = ({ date }) => seen.push([date - last, current().tick - last]);
    schedule(t, successor, EVERY_SECOND, work);
    await slow.stop();
    await until(() => seen.length >= 6, 'it has caught up');
    assert.deepEqual(
      seen.slice(0, 6),
      [1000, 2000, 3000, 4000, 5000, 6000].map((offset) => [offset, offset]),
    );
    assert.deepEqual(warningsOf(successor, 'MISSED'), []);
  });

  it('that is scheduled twice is reported once', async (t) => {
    const election = await leading(t, place());
    let runs = 0;
    for (let n = 0; n < 2; n++) schedule(t, election, EVERY_SECOND, () => runs++);
    await until(() => runs >= 4, 'both ran twice');
    const warnings = warningsOf(election, 'CONFIG');
    assert.equal(warnings.length, 1);
    assert.match(warnings[0], /several node-cron tasks are named "invoices"/);
  });
});
