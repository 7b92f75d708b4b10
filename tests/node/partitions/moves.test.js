'use strict';
// Rebalancing and preemption abort work at the drain limit, and keep the lease until it has returned.

const assert = require('node:assert/strict');
const { once } = require('node:events');
const { describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { freshName, leading, started, until } = require('../support/elections.js');
const { drained, joined, spread } = require('../support/groups.js');

const TIMING = { profile: 'fast', links: 'off', heartbeat: 100, timeout: 1500, drainLimit: 50 };
const place = (more) => ({ name: freshName(), url: 'memory:', ...TIMING, ...more });

/** Work that ignores its abort until `finish()`, and then publishes. */
function slowWork(t) {
  const work = { begun: [] };
  const finished = new Promise((resolve) => (work.finish = resolve));
  t.after(work.finish);
  work.run = async (leadership) => {
    work.begun.push(leadership);
    await finished;
    await leadership.publish('done');
    await drained(leadership);
  };
  work.aborted = async () => {
    const find = () => work.begun.find((it) => it.signal.aborted);
    await until(find, () => 'work is aborted');
    return find();
  };
  return work;
}

const KEYS = ['a', 'd']; // one in each of two partitions
const inEach = (group, work) => Promise.all([0, 1].map((p) => work(group.election(p), p)));
const IN_A_PARTITION = {
  'a handler': (group, run) => group.run((_, leadership) => run(leadership)),
  'a handler with progressTimeout': (group, run) =>
    group.run((_, leadership) => run(leadership), { progressTimeout: 600_000 }),
  "a key's task": (group, run) => group.runKeys({ keys: () => KEYS }, (_, own) => run(own)),
  'a job': (group, run) =>
    inEach(group, (election) => election.runOnce('job', 1, (it) => run(it.leadership))),
  tryLead: (group, run) => inEach(group, (election) => election.tryLead(run)),
};

/** The first member works on both partitions, and the second has made it abort one. */
async function scaleUp(t, begin) {
  const at = place({ partitions: 2 });
  const work = slowWork(t);
  const first = await joined(t, at);
  await spread([first], [2]);
  begin(first, work.run).catch(() => {});
  await until(
    () => work.begun.length === 2,
    () => 'both have begun',
  );
  const second = await joined(t, at);
  second.owned();
  return { first, second, work, leadership: await work.aborted() };
}

describe('rebalancing', { concurrency: true }, () => {
  for (const [kind, begin] of Object.entries(IN_A_PARTITION)) {
    it(`waits for ${kind}, whose last publish the next owner sees`, async (t) => {
      const { first, second, work, leadership } = await scaleUp(t, begin);
      assert.deepEqual([leadership.check(), leadership.remaining()], [false, 0]);
      const moving = first.election(first.owns(0) ? 1 : 0);
      await sleep(300);
      assert.deepEqual([moving.role, moving.token], ['draining', leadership.token]);
      assert.deepEqual(second.owned(), []);
      work.finish();
      await spread([second], [1]);
      assert.equal(second.election(second.owned()[0]).value, 'done');
      // A job that has read its signal may have returned early, and is reported for that.
      const codes = [...first.problems, ...second.problems].map(({ code }) => code);
      assert.deepEqual(kind === 'a job' ? codes.filter((code) => code !== 'MISSED') : codes, []);
      await assert.rejects(leadership.publish('late'), { code: 'NOT_LEADER' });
    });
  }

  const ENDS = { stop: (it) => it.stop(), withdrawal: (it) => it.setEligible(false) };
  for (const [how, end] of Object.entries(ENDS)) {
    for (const kind of ['a handler', "a key's task"]) {
      it(`waits no more for ${kind} after a ${how}`, async (t) => {
        const { first, second, leadership } = await scaleUp(t, IN_A_PARTITION[kind]);
        await end(first);
        await spread([second], [2]);
        assert.deepEqual(first.problems, []); // the end of the whole wait is a warning
        await assert.rejects(leadership.publish('late'), { code: 'NOT_LEADER' });
      });
    }
  }

  it('repeats a job that returned because of its abort', async (t) => {
    const job = (group, fn) => inEach(group, (it) => it.runOnce('job', 1, fn, { retry: true }));
    const { second } = await scaleUp(t, (group, run) =>
      job(group, async ({ leadership }) => {
        run(leadership).catch(() => {});
        await once(leadership.signal, 'abort');
      }),
    );
    await spread([second], [1]);
    const election = second.election(second.owned()[0]);
    const repeated = await election.runOnce('job', 1, () => 'again', { retry: true });
    assert.deepEqual(repeated, { value: 'again' });
  });
});

describe('preemption', { concurrency: true }, () => {
  async function preempt(t) {
    const at = place();
    const work = slowWork(t);
    const leader = await leading(t, at);
    leader.tryLead(work.run).catch(() => {});
    const favourite = await started(t, { ...at, priority: 1, preempt: true });
    return { leader, favourite, work, leadership: await work.aborted() };
  }

  it('waits for aborted work', async (t) => {
    const { leader, favourite, work, leadership } = await preempt(t);
    await sleep(300);
    assert.deepEqual([leadership.check(), leader.role], [false, 'draining']);
    assert.equal(favourite.isLeader(), false);
    work.finish();
    await favourite.whenLeader();
    assert.equal(favourite.value, 'done');
  });

  it('gives aborted work the drain limit of a stop', async (t) => {
    const at = place({ drainLimit: 3000 });
    const work = slowWork(t);
    const leader = await leading(t, at);
    leader.tryLead(work.run).catch(() => {});
    const favourite = await started(t, { ...at, priority: 1, preempt: true });
    await work.aborted();
    const stopped = leader.stop();
    await sleep(200);
    work.finish();
    await stopped;
    await favourite.whenLeader();
    assert.equal(favourite.value, 'done');
  });

  it('waits no more after a stop', async (t) => {
    const { leader, favourite } = await preempt(t);
    const warnings = [];
    await leader.on('warning', (it) => warnings.push(it)).stop();
    await favourite.whenLeader();
    assert.deepEqual(warnings, []);
  });
});
