'use strict';
// What becomes of a run that is under way when its leader begins to drain.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { freshName, leading, started, until } = require('../support/elections.js');

/** Stops the leader during a run of `fn`, and resolves with whether the standby has repeated the tick. */
async function isRepeated(t, fn, { stopsAfterMs = 0 } = {}) {
  const place = { name: freshName(), url: 'memory:' };
  const leader = await leading(t, place);
  const standby = await started(t, place);
  const { promise: stopping, resolve: stop } = Promise.withResolvers();
  const stopped = stopping.then(() => leader.stop());
  const run = (it) => (setTimeout(stop, stopsAfterMs), fn({ run: it, leader, standby, stopping }));
  leader.runOnce('job', 1, run, { retry: true }).catch(() => {});
  const repeat = await standby.runOnce('job', 1, () => {}, { retry: true });
  await stopped;
  return repeat !== null;
}

describe('a run that returns during a drain', () => {
  for (const [what, [repeats, act]] of Object.entries({
    'has read draining': [true, ({ run }) => run.leadership.draining],
    'got false from isLeader()': [true, ({ leader }) => leader.isLeader()],
    'was skipped by tryLead()': [true, ({ leader }) => leader.tryLead(() => {})],
    'has only used its token': [false, ({ run }) => run.leadership.token],
    'has used a lock': [false, ({ leader }) => leader.withLock('key', () => {})],
    'has logged its leadership': [false, ({ run }) => JSON.stringify(run.leadership)],
  })) {
    it(`and ${what} is ${repeats ? 'repeated' : 'done'}`, async (t) => {
      const fn = async (given) => (await given.stopping, await sleep(10), act(given));
      assert.equal(await isRepeated(t, fn), repeats);
    });
  }
});

it('a run that fails just before a drain is repeated, and one that fails earlier is not', async (t) => {
  const fails = () => Promise.reject(new Error('the child got the signal first'));
  assert.equal(await isRepeated(t, fails, { stopsAfterMs: 10 }), true);
  assert.equal(await isRepeated(t, fails, { stopsAfterMs: 1000 }), false);
});

describe('locks during a drain', () => {
  it('are granted to a run, also those that it has asked for already', async (t) => {
    const results = [];
    const fn = async ({ leader }) => {
      const asked = leader.withLock('first', () => 1, { wait: 60_000 });
      void leader.stop();
      results.push(await asked, await leader.withLock('second', () => 2));
    };
    assert.equal(await isRepeated(t, fn), false);
    assert.deepEqual(results, [{ value: 1 }, { value: 2 }]);
  });

  it('end a wait from before the stop, and its run is repeated', async (t) => {
    const codes = [];
    const fn = async ({ leader, standby }) => {
      await using _held = await standby.lock('taken');
      await leader.lock('taken', { wait: Infinity }).catch(({ code }) => codes.push(code));
    };
    assert.equal(await isRepeated(t, fn, { stopsAfterMs: 500 }), true);
    assert.deepEqual(codes, ['STOPPED']);
  });

  it('are awaited by the stop, and refused after it', async (t) => {
    const leader = await leading(t, { name: freshName(), url: 'memory:' });
    const { promise: granted, resolve: grant } = Promise.withResolvers();
    void leader.tryLead(() => granted);
    let isStopped = false;
    const stopped = leader.stop().then(() => (isStopped = true));
    const lock = await leader.lock('key');
    grant();
    await until(() => leader.role === 'stopped', 'the leader work has drained');
    await assert.rejects(leader.lock('other'), { code: 'STOPPED' });
    assert.equal(isStopped, false);
    await lock.release();
    await stopped;
  });
});
