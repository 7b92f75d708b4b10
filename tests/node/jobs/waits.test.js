'use strict';
// The library's own waits cost a job no tick, and do not grow with a steady lease.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { run } = require('../support/child.js');
const { freshName, leading, started, until } = require('../support/elections.js');
const { STORES } = require('../support/maintenance.js');

const STEADY = { profile: 'steady', heartbeat: 100, timeout: 600_000, links: 'off' };
const [LEASE, GRACE] = [6000, 4000];

function itOnRedis(title, test) {
  it(title, { timeout: 80_000 }, async (t) => {
    const store = await STORES.redis();
    await test(t, store, { name: freshName(), url: store.url, ...STEADY }).finally(() =>
      t.after(store.stop),
    );
  });
}

describe('the waits of jobs', { concurrency: true }, () => {
  itOnRedis("a dead leader's lease costs no standby its grace", async (t, _, given) => {
    const options = { ...given, timeout: LEASE };
    const child = run(
      t,
      `new (require('interrex').Election)(settings).on('elected', () => console.log('leads')).start();`,
      options,
    );
    await child.line('leads');
    const standbys = [await started(t, options), await started(t, options)];
    child.kill('SIGKILL');
    let runs = 0;
    await Promise.all(standbys.map((it) => it.runOnce('job', 1, () => runs++, { grace: GRACE })));
    assert.equal(runs, 1);
  });

  itOnRedis('a quarantine is reported, and costs no grace', async (t, store, given) => {
    const options = { ...given, timeout: LEASE };
    const former = await leading(t, options);
    // The tick passes while no instance is running.
    const due = Date.now() + 2000;
    const period = periodWithTickAfter(due);
    former.every('scheduled', period, () => {}, { retry: false });
    while ((await former.jobs()).length === 0) await sleep(10);
    await former.stop();
    await store.restart(() => sleep(due + 100 - Date.now()));

    const election = await started(t, options);
    const warnings = [];
    election.on('warning', ({ message }) => warnings.push(message));
    election.every('scheduled', period, () => {}, { grace: GRACE, retry: false });
    assert.notEqual(await election.runOnce('job', 1, () => {}, { grace: GRACE }), null);
    const isDone = ({ outcome }) => outcome === 'done';
    while (warnings.length < 2 && !(await election.jobs()).every(isDone)) await sleep(10);
    assert.match(warnings.join('\n'), /^.*waiting \d s for .*: the store has restarted.*$/);
  });

  itOnRedis('a leader that has just booted runs the ticks that wait', async (t, _, options) => {
    const [old, standby] = [await leading(t, options), await started(t, options)];
    // Under Wine a start can block the event loop for a period, which would cost a tick.
    const fresh = await started(t, options);
    const ticks = [];
    const schedule = (election) =>
      election.every('job', 200, ({ tick }) => void ticks.push(tick), { retry: false });
    [old, standby].forEach(schedule);
    await until(() => ticks.length > 1, 'the job runs');
    await old.transfer(fresh.id);
    const { term } = await fresh.whenLeader();
    await sleep(700);
    schedule(fresh);
    const now = Date.now();
    await until(() => ticks.at(-1) > now, 'the job has caught up');
    assert.deepEqual(
      ticks,
      ticks.map((_, index) => ticks[0] + 200 * index),
    );
    assert.equal(fresh.token?.term, term);
  });

  itOnRedis('a standby takes over for a job long before a lease ends', async (t, _, options) => {
    await leading(t, options);
    await started(t, options);
    const last = await started(t, options);
    assert.notEqual(await last.runOnce('job', 1, () => {}), null);
  });

  for (const fault of ['stall', 'restart']) {
    itOnRedis(`a job's first tick during a ${fault} moves no leader`, async (t, store, options) => {
      const leader = await leading(t, options);
      const standby = await started(t, { ...options, maxMembers: 99 });
      const { term } = leader;
      await standby.jobs();
      let waiting;
      await store[fault](() => {
        waiting = standby.runOnce('job', 1, () => {});
        return sleep(4000);
      });
      await sleep(300);
      await leader.runOnce('job', 1, () => {});
      assert.deepEqual([await waiting, leader.token?.term], [null, term]);
    });
  }
});

/** A period of less than a day, with a tick in the 50 ms after `at`. */
function periodWithTickAfter(at) {
  let count = Math.ceil(at / 86_400_000);
  while (Math.ceil(at / count) * count - at > 50) count++;
  return Math.ceil(at / count);
}
