'use strict';
// poll() on real elections. tests/supervisor/cases.json has its timing, and poll-operations.test.js its record and alarm.

const assert = require('node:assert/strict');
const { once } = require('node:events');
const { describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { getHeapStatistics, setFlagsFromString } = require('node:v8');
const { runInNewContext } = require('node:vm');
const { Election, current } = require('interrex');
const { TestElection } = require('interrex/testing');
const { freshName, leading, started, together, until } = require('../support/elections.js');

const HOUR = 3_600_000;
const QUICK = { restartDelay: 1, maxRestartDelay: 1 };
const place = (more) => ({ name: freshName(), url: 'memory:', drainLimit: 600_000, ...more });
const errorsOf = ({ log }) => log.flatMap(([event, it]) => (event === 'error' ? [it] : []));

function gate() {
  let open;
  return Object.assign(new Promise((resolve) => (open = resolve)), { open });
}

function testElection(t, options) {
  const election = new TestElection(options);
  t.after(() => election.stop());
  return election;
}

async function pair(t) {
  const at = place();
  const members = await together(t, at, at);
  return members;
}

describe('poll()', { concurrency: true }, () => {
  it('refuses bad arguments, and a second poll of one name', () => {
    const election = new Election(place());
    const refused = (message, ...given) =>
      assert.throws(() => election.poll(...given), { code: /^ERR_INVALID/, message });
    for (const interval of [0, -1, NaN, Infinity, 2 ** 31, '1s', '* * * * *', null])
      refused(/^the interval is /, 'due', interval, assert.fail);
    refused(/^the poll's name is 1000/, 1000, assert.fail);
    refused(/takes a function/, 'due', 1000);
    refused(/generator/, 'due', 1000, async function* () {});
    refused(/no option "overlap"/, 'due', 1000, assert.fail, { overlap: 'skip' });
    refused(/^resignAfter is 0/, 'due', 1000, assert.fail, { resignAfter: 0 });
    const poll = election.poll('due', '1000', assert.fail, { progressTimeout: '5000' });
    refused(/already has a poll named "due"/, 'due', 1000, assert.fail);
    poll.stop();
  });

  it('runs on the leader alone, and at once on its successor', async (t) => {
    const members = await pair(t);
    const passes = [];
    for (const [index, member] of members.entries())
      member.poll('due', HOUR, (it) => passes.push([index, current().leadership === it]));
    await until(() => passes.length === 1, 'the first pass');
    await members[0].stop(); // the pause does not hold up the drain
    await until(() => passes.length === 2, "the successor's pass");
    assert.deepEqual(passes, [
      [0, true],
      [1, true],
    ]);
  });

  it('lets a pass finish before the handover, and begins no other', async (t) => {
    const [first, second] = await pair(t);
    const [steps, query] = [[], gate()];
    first.poll('due', 1, async () => {
      steps.push('begun');
      await query;
      await first.publish('marked');
      steps.push('ended');
    });
    second.poll('due', HOUR, () => steps.push('successor'));
    await until(() => steps.length === 1, 'the pass');
    const stopped = first.stop();
    await sleep(100);
    query.open();
    await stopped;
    await until(() => steps.length === 3, "the successor's pass");
    assert.deepEqual(steps, ['begun', 'ended', 'successor']);
  });

  it('refuses the add of a pass from an earlier term, and waits for that pass', async (t) => {
    const election = testElection(t);
    const [added, query] = [[], gate()];
    const view = election.fence({ add: async (name) => added.push(name) });
    let passes = 0;
    election.poll('due', HOUR, async () => {
      if (passes++ > 0) return view.add('fresh');
      await query;
      await view.add('stale').catch(({ code }) => added.push(code));
    });
    await election.elect();
    await election.depose();
    await election.elect();
    assert.equal(passes, 1);
    query.open();
    await until(() => added.length === 2, 'the second pass');
    assert.deepEqual(added, ['NOT_LEADER', 'fresh']);
  });

  it('moves to a member on which it works', async (t) => {
    const [broken, healthy] = await pair(t);
    const cause = new RangeError('no database');
    const worked = gate();
    broken.poll('due', 1, () => Promise.reject(cause), QUICK);
    healthy.poll('due', 1, worked.open);
    await worked;
    const errors = errorsOf(broken);
    assert.deepEqual(
      errors.map((it) => [it.code, it.cause]),
      Array(5).fill(['HANDLER_FAILED', cause]),
    );
    assert.match(errors[4].message, /^poll "due" failed \(attempt 5\), resigning .*no database/);
  });

  it('settles where it fails everywhere, until it is stopped', async (t) => {
    const members = await pair(t);
    const fail = () => Promise.reject(new Error('a bad row'));
    const polls = members.map((it) => it.poll('due', 5, fail, QUICK));
    const kept = () => errorsOf(members[0]).filter((it) => /already handed/.test(it.message));
    await until(() => kept().length > 10, 'it keeps trying');
    assert.deepEqual(
      members.map((it) => it.metrics().elected),
      [2, 1],
    );
    polls.forEach((it) => it.stop());
    const before = kept().length;
    await sleep(100);
    assert.ok(kept().length <= before + 1);
  });

  it('hands over when the job ends that was running at its last failure', async (t) => {
    const [broken, healthy] = await pair(t);
    const [begun, done, worked] = [gate(), gate(), gate()];
    const job = broken.runOnce('export', 1, () => (begun.open(), done));
    await begun;
    broken.poll('due', HOUR, () => Promise.reject(new Error('no database')), { resignAfter: 1 });
    healthy.poll('due', HOUR, worked.open);
    await until(() => errorsOf(broken).length > 0, 'it fails');
    assert.ok(broken.isLeader());
    done.open();
    await job;
    await until(() => healthy.isLeader(), 'it hands over');
    await worked;
  });

  it('hands over again to a member that has joined since', async (t) => {
    const at = place();
    const broken = await leading(t, at);
    broken.poll('due', 1, () => Promise.reject(new Error('no database')), QUICK);
    for (const which of ['a healthy member', 'its replacement']) {
      const healthy = await started(t, at);
      let hasWorked = false;
      healthy.poll('due', HOUR, () => (hasWorked = true));
      await until(() => hasWorked, `the pass of ${which}`);
      await healthy.stop();
      await until(() => broken.isLeader(), 'the return of the leadership');
    }
  });

  it('moves away from a pass that hangs', async (t) => {
    const [hung, healthy] = await pair(t);
    const [worked, never] = [gate(), gate()];
    hung.poll('due', 1, () => never, { progressTimeout: 50 });
    healthy.poll('due', 1, worked.open);
    await worked;
    assert.equal(errorsOf(hung)[0].code, 'TIMEOUT');
    never.open();
  });

  it('waits for the pass of a stopped poll of its name', async (t) => {
    const election = await leading(t, place());
    const [steps, query] = [[], gate()];
    const old = election.poll('due', 1, async () => steps.push('begun') && steps.push(await query));
    await until(() => steps.length === 1, 'the pass');
    old.stop();
    election.poll('due', HOUR, () => steps.push('skipped')).stop();
    election.poll('due', HOUR, () => steps.push('new'));
    await sleep(50);
    query.open('ended');
    await until(() => steps.length === 3, 'the new pass');
    assert.deepEqual(steps, ['begun', 'ended', 'new']);
  });

  it('continues after a restart of its election, and calls onError', async (t) => {
    const failed = [];
    const election = await leading(t, place({ onError: (_, work) => failed.push(work) }));
    election.poll('due', HOUR, () => assert.fail());
    await until(() => failed.length === 1, 'the first pass');
    await election.stop();
    await election.start();
    await until(() => failed.length === 2, 'the next pass');
    assert.deepEqual(failed[1], { kind: 'leader', name: 'due' });
  });

  it('makes one pass on demand in a test', async (t) => {
    const election = testElection(t);
    let [passes, error] = [0, null];
    election.poll('due', HOUR, async () => {
      await sleep(5);
      if (++passes && error) throw error;
    });
    await election.runNow('due');
    assert.equal(passes, 0);
    await election.elect();
    await election.runNow('due');
    assert.equal(passes, 2);
    error = new RangeError('no table');
    const reported = once(election, 'error');
    await assert.rejects(election.runNow('due'), error);
    await reported;
    error = null;
    await election.runNow('due');
    assert.equal(passes, 4);
  });
});

it('a poll keeps nothing of its passes', async (t) => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc');
  const election = testElection(t);
  election.poll('due', HOUR, ({ signal }) => signal.addEventListener('abort', () => {}));
  await election.elect();
  const heapAfter = async (passes) => {
    for (let n = 0; n < passes; n++) await election.runNow('due');
    // The test runner tracks each promise, and forgets it only in a turn after its collection.
    for (let round = 0; round < 3; round++) {
      await sleep(10);
      collect();
    }
    return getHeapStatistics().used_heap_size;
  };
  const before = await heapAfter(1000);
  assert.ok((await heapAfter(5000)) - before < 1_000_000);
});
