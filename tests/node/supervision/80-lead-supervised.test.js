'use strict';
// lead() when its work stalls or is preempted.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { Election, Partitions } = require('interrex');
const { freshName, leading, started, together, until } = require('../support/elections.js');
const { drained } = require('../support/groups.js');

const place = (more) => ({ name: freshName(), url: 'memory:', ...more });
const warningsOf = ({ log }) => log.flatMap(([event, it]) => (event === 'warning' ? [it] : []));
const LONG = 600_000;

describe('progressTimeout', { concurrency: true }, () => {
  it('must be a positive time', () => {
    const election = new Election(place());
    const group = new Partitions(place({ partitions: 1 }));
    for (const progressTimeout of [0, -1, NaN, Infinity, 2 ** 31, 'soon', true, {}]) {
      const refusal = { code: /^ERR_/, message: /^progressTimeout / };
      assert.throws(() => election.lead(assert.fail, { progressTimeout }), refusal);
      assert.throws(() => group.run(assert.fail, { progressTimeout }), refusal);
    }
  });

  it('restarts a stalled function in the same term, and reports its errors', async (t) => {
    const election = await leading(t, place());
    const whole = await election.whenLeader();
    const terms = [];
    const work = async (leadership) => {
      if (terms.push(leadership.term) > 1) return 'done';
      await drained(leadership);
      const nested = election.tryLead(() => election.publish('late'));
      throw new RangeError(await nested.catch(({ code }) => code));
    };
    // The function does not wait for anything, so it returns before the second deadline.
    assert.equal(await election.lead(work, { progressTimeout: '200', keep: true }), 'done');
    assert.deepEqual(terms, [whole.term, whole.term]);
    assert.deepEqual([whole.draining.aborted, election.value], [false, null]);
    const [timeout, late, ...rest] = warningsOf(election);
    assert.deepEqual(
      [timeout.code, `${late.cause}`, rest],
      ['TIMEOUT', 'RangeError: NOT_LEADER', []],
    );
    assert.match(timeout.message, /made no progress for 200 ms/);
  });

  it('resigns when the function does not return, and runs it again when it has', async (t) => {
    const at = place();
    const [election, other] = await together(t, at, at);
    let finish;
    const work = () => (finish ? 'second' : new Promise((resolve) => (finish = resolve)));
    const led = election.lead(work, { progressTimeout: 50 });
    await until(() => other.isLeader(), 'the other member leads');
    finish('first');
    await other.stop();
    assert.equal(await led, 'second');
  });

  it("passes on the function's own error, and the abort of the signal option", async (t) => {
    const election = await leading(t, place());
    const failing = () => Promise.reject(new RangeError('boom'));
    await assert.rejects(election.lead(failing, { progressTimeout: LONG }), RangeError);
    const controller = new AbortController();
    const work = (leadership) => (controller.abort('enough'), drained(leadership));
    const options = { progressTimeout: LONG, signal: controller.signal };
    await assert.rejects(election.lead(work, options), (reason) => reason === 'enough');
    assert.deepEqual([election.metrics().defeatedBy.resigned, warningsOf(election)], [2, []]);
  });

  it('leaves stop() as it is', async (t) => {
    const election = await leading(t, place());
    const work = (leadership) => (election.stop(), drained(leadership).then(() => 'drained'));
    assert.equal(await election.lead(work, { progressTimeout: LONG }), 'drained');
  });
});

describe('lead() under preemption', { concurrency: true }, () => {
  const STOPS = {
    'returns at draining': (_, leadership) => drained(leadership),
    'throws at draining': (_, { draining }) => sleep(LONG, null, { signal: draining }),
    'polls isLeader()': (election) => until(() => !election.isLeader(), 'it drains'),
  };
  const preempted = async (t, work, options) => {
    const at = place();
    const fallback = await leading(t, at);
    const led = fallback.lead((leadership) => work(fallback, leadership), options);
    const preferred = await started(t, { ...at, priority: 10, preempt: true });
    await preferred.whenLeader();
    await preferred.stop();
    return led;
  };

  for (const [name, stop] of Object.entries(STOPS)) {
    for (const progressTimeout of [undefined, LONG]) {
      it(`runs a function again that ${name}, with progressTimeout ${progressTimeout}`, async (t) => {
        let calls = 0;
        const work = (...call) => (++calls > 1 ? 'again' : stop(...call));
        assert.equal(await preempted(t, work, { progressTimeout }), 'again');
      });
    }
  }

  it('does not repeat a function that has finished without knowing of the drain', async (t) => {
    let calls = 0;
    const work = (election) =>
      new Promise((resolve) => election.on('role', () => resolve(++calls)));
    assert.equal(await preempted(t, work), 1);
  });
});
