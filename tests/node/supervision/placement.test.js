'use strict';
// The leadership goes to a member that can do the work, on real stores and default timing. tests/sim/test_placement.c has the rules.

const assert = require('node:assert/strict');
const { after, before, describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { Election } = require('interrex');
const { acquainted, freshName, until } = require('../support/elections.js');
const { startPostgres } = require('../support/postgres.js');
const { startRedis } = require('../support/redis.js');

const stores = {};
before(async () => {
  [stores.Redis, stores.PostgreSQL] = await Promise.all([
    startRedis(),
    startPostgres({ fsync: false }),
  ]);
});
after(() => Promise.all(Object.values(stores).map((it) => it.stop())));

const nothing = () => {};
const FULL_META = 'm'.repeat(3070);

/** Starts one member for each program, in this order. `said` has their errors and warnings. */
async function members(t, options, ...programs) {
  const [name, all] = [freshName(), []];
  for (const program of programs) {
    const election = new Election({ name, url: stores.Redis.url, links: 'off', ...options });
    t.after(() => election.stop());
    election.said = [];
    for (const event of ['error', 'warning']) election.on(event, (it) => election.said.push(it));
    program(election);
    await election.start();
    if (all.push(election) === 1) await until(() => election.metrics().elected, 'the first leads');
  }
  return all;
}

/** The default timing takes longer than `until` waits. */
async function within(seconds, predicate, what) {
  for (const end = Date.now() + seconds * 1000; !predicate(); await sleep(100))
    assert.ok(Date.now() < end, `it did not happen: ${what}`);
}

const polls =
  (...names) =>
  (election) =>
    names.forEach((name) => election.poll(name, 200, nothing));
const moves = (all) => all.reduce((sum, it) => sum + it.metrics().elected, -1);
const leads = (election) => within(40, () => election.metrics().elected > 0, 'it takes over');

describe('placement', { concurrency: true }, () => {
  for (const store of ['Redis', 'PostgreSQL']) {
    it(`${store}: a release that adds a poll takes over from an old instance`, async (t) => {
      const all = await members(t, { url: stores[store].url }, polls('mail'), polls('mail', 'sms'));
      await leads(all[1]);
      assert.equal(all[1].successions().at(-1).reason, 'lacked-job');
      assert.deepEqual([moves(all), all[1].said], [1, []]);
    });

    it(`${store}: different jobs take turns, and each tick runs once to its end`, async (t) => {
      const done = { 6000: [], 9000: [] };
      const job = (period, lasts) => (election) =>
        election.every(
          `every ${period}`,
          period,
          async ({ tick, signal }) => done[period].push(await sleep(lasts, tick, { signal })),
          { retry: false },
        );
      const all = await members(t, { url: stores[store].url }, job(6000, 10), job(9000, 6000));
      await within(90, () => done[6000].length >= 5 && done[9000].length >= 3, 'both run');
      for (const [period, ticks] of Object.entries(done))
        assert.deepEqual(
          ticks,
          ticks.map((_, index) => ticks[0] + index * period),
        );
      for (const { said } of all)
        assert.deepEqual(
          said
            .filter(({ code }) => code !== 'SKIPPED')
            .map(({ message }) => /take turns/.test(message)),
          [true],
        );
    });
  }

  it('a process that only logs who leads gives way, whatever the size of its meta', async (t) => {
    const logs = (election) => election.on('leader', nothing);
    for (const first of [logs, nothing])
      await leads((await members(t, { meta: FULL_META }, first, polls('mail')))[1]);
  });

  it('more polls than a row can list hide no difference', async (t) => {
    const many = Array.from({ length: 70 }, (_, index) => `poll ${index}`);
    const [[, more], [, other]] = await Promise.all([
      members(t, { meta: FULL_META }, polls(...many), polls(...many, 'new')),
      members(t, {}, polls(...many), polls(...many.slice(1), 'renamed')),
    ]);
    await leads(more);
    await within(40, () => /other supervised work/.test(other.jobConflict), 'it is reported');
  });

  it('a leader keeps a job that the standby with a poll lacks', async (t) => {
    const nightly = (election) => election.every('nightly', 86_400_000, nothing, { retry: false });
    const all = await members(t, {}, nightly, polls('mail'));
    await within(40, () => all[1].jobConflict, 'it is reported');
    assert.match(all[1].jobConflict, /\(mail\).*would stop jobs that only the leader has/);
    assert.equal(moves(all), 0);
  });

  it('twelve failing polls move the leadership once for each member, and never to a web process', async (t) => {
    let isDown = false;
    const worker = (election) => {
      for (let n = 0; n < 12; n++)
        election.poll(`poll ${n}`, 100, () => assert.ok(!isDown), { maxRestartDelay: 500 });
    };
    const all = await members(t, {}, worker, (it) => it.on('leader', nothing), worker, worker);
    await acquainted(...all);
    await sleep(17_000); // the leader has read the web process's list by then
    isDown = true;
    const hasStayed = () => all[0].said.some(({ message }) => /a short while ago/.test(message));
    await within(40, hasStayed, 'the first waits');
    assert.deepEqual([moves(all), all[1].metrics().elected], [3, 0]);
  });

  it('a failing poll moves between two runs of a job that lags', async (t) => {
    const interrupted = [];
    const program = (pass) => (election) => {
      election.poll('due', 100, pass);
      const run = ({ signal }) => sleep(1100, null, { signal }).catch((it) => interrupted.push(it));
      election.every('lagging', 1000, run, { retry: true });
    };
    let isBroken = false;
    const all = await members(
      t,
      {},
      program(() => assert.ok(!isBroken)),
      program(nothing),
    );
    await acquainted(...all);
    await sleep(2500);
    isBroken = true;
    await within(80, () => all[1].isLeader(), 'it moves');
    assert.deepEqual(interrupted, []);
  });
});
