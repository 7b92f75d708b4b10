'use strict';
// A publish or a fenced add belongs to the leadership that began the work, even if the member leads again.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { TestElection } = require('interrex/testing');
const { freshName, leading, started, until } = require('../support/elections.js');
const { drained, joined } = require('../support/groups.js');
const { onMedium } = require('../support/media.js');
const { load } = require('../queues/libraries.js');

const NOT_LEADER = { code: 'NOT_LEADER' };
const place = (more) => ({ name: freshName(), url: 'memory:', drainLimit: 20, ...more });

/** Work that is running is left behind, after drainLimit. */
async function leadAgain(election) {
  await election.resign();
  return election.whenLeader();
}

function latch() {
  let open;
  const opened = new Promise((resolve) => (open = resolve));
  return Object.assign(opened, { open });
}

/** Starts work, and has it write only once the member leads again. Resolves with 'written' or the error's code. */
async function lateWrite(begin, again, write) {
  const [begun, resumed, outcome] = [latch(), latch(), latch()];
  begin(async () => {
    begun.open();
    await resumed;
    outcome.open(await write().then(WRITTEN, ({ code }) => code));
  });
  await begun;
  await again();
  resumed.open();
  return outcome;
}

const WRITTEN = () => 'written';
const once = (fn) => {
  let result;
  return () => (result ??= fn());
};
const WORK = {
  lead: (election, fn) => election.lead(once(fn), { keep: true }),
  'lead with progressTimeout': (election, fn) =>
    election.lead(once(fn), { keep: true, progressTimeout: 600_000 }),
  tryLead: (election, fn) => election.tryLead(fn),
  runOnce: (election, fn) => election.runOnce('job', 1, fn),
};

describe('publish', { concurrency: true }, () => {
  it('of a leadership works until its end, and never afterwards', async (t) => {
    const election = await leading(t, place({ drainLimit: 20_000 }));
    const first = await election.whenLeader();
    assert.equal((await first.publish('first')).version.term, first.term);
    const draining = election.tryLead(() => drained(first).then(() => first.publish('last')));
    const second = await leadAgain(election);
    assert.equal((await draining).value.version.term, first.term);
    await assert.rejects(first.publish('late'), NOT_LEADER);
    assert.equal(election.value, 'last');
    await second.publish('second');
    assert.equal(election.value, 'second');
    await assert.rejects(second.publish(undefined), TypeError);
  });

  for (const [name, work] of Object.entries(WORK)) {
    it(`inside ${name} is refused in a later term`, async (t) => {
      const election = await leading(t, place());
      const outcome = await lateWrite(
        (fn) => work(election, fn),
        () => leadAgain(election).then(() => election.publish('new')),
        () => election.publish('old'),
      );
      assert.deepEqual([outcome, election.value], ['NOT_LEADER', 'new']);
    });
  }

  it("inside a partition's handler cannot take the checkpoint back", async (t) => {
    const group = await joined(t, place({ partitions: 1 }));
    const other = async () => {
      await group.setEligible(false);
      await group.setEligible(true);
      await group.election(0).whenLeader();
      await group.election(0).publish(122);
    };
    const outcome = await lateWrite(
      (fn) => group.run(once(fn)),
      other,
      () => group.election(0).publish(19),
    );
    assert.deepEqual([outcome, group.election(0).value], ['NOT_LEADER', 122]);
  });

  it("to another election is not bound by the caller's work", async (t) => {
    const [election, other] = [await leading(t, place()), await leading(t, place())];
    const outcome = await lateWrite(
      (fn) => election.tryLead(fn),
      () => leadAgain(election),
      () => other.publish('value'),
    );
    assert.deepEqual([outcome, other.value], ['written', 'value']);
  });

  it('from a callback that outlives its work uses the present leadership', async (t) => {
    const election = await leading(t, place());
    const outcome = await lateWrite(
      (fn) => election.tryLead(() => void setImmediate(fn)),
      () => leadAgain(election),
      () => election.publish('value'),
    );
    assert.deepEqual([outcome, election.value], ['written', 'value']);
  });

  it('from a listener uses the present leadership, although work has caused the event', async (t) => {
    const election = await leading(t, place());
    const published = latch();
    election.once('elected', () => published.open(election.publish('value')));
    await election.tryLead(() => leadAgain(election).then(() => published));
    assert.equal(election.value, 'value');
  });

  it("inside a lock is the election's, and the lock itself has no value", async (t) => {
    const election = await leading(t, place());
    await election.withLock('key', async (lock) => {
      await assert.rejects(lock.publish('lock'), { code: 'UNSUPPORTED' });
      await election.publish('election');
    });
    assert.equal(election.value, 'election');
  });

  it('behaves the same on a TestElection', async (t) => {
    const election = new TestElection();
    t.after(() => election.stop());
    const first = await election.elect();
    await first.publish('first');
    const outcome = await lateWrite(
      (fn) => election.tryLead(fn),
      () => election.depose().then(() => election.elect()),
      () => election.publish('old'),
    );
    await assert.rejects(first.publish('old'), NOT_LEADER);
    assert.deepEqual([outcome, election.value], ['NOT_LEADER', 'first']);
  });
});

onMedium('redis', (redis) => {
  async function producer(t, options = place({ url: redis.url })) {
    const election = await leading(t, options);
    const connection = { host: '127.0.0.1', port: redis.server.port };
    const queue = election.fence(load('bullmq-6').open(freshName('queue'), connection));
    t.after(() => queue.close());
    await queue.waitUntilReady();
    return { election, queue };
  }

  it('a fenced add is refused inside work of an earlier term, and not after that work', async (t) => {
    const { election, queue } = await producer(t);
    const inside = (fn) => election.tryLead(fn);
    const after = (fn) => election.tryLead(() => void setImmediate(fn));
    const add = () => queue.add('event', {});
    const addBulk = () => queue.addBulk([{ name: 'event', data: {} }]);
    const outcomes = [];
    for (const begin of [inside, after])
      for (const write of [add, addBulk])
        outcomes.push(await lateWrite(begin, () => leadAgain(election), write));
    assert.deepEqual(outcomes, ['NOT_LEADER', 'NOT_LEADER', 'written', 'written']);
    assert.equal(await queue.getWaitingCount(), 2);
  });

  it('a fenced add succeeds in work that a preemption has aborted and waits for', async (t) => {
    const at = place({ url: redis.url, profile: 'fast', heartbeat: 100, timeout: 1500 });
    const { election, queue } = await producer(t, at);
    await election.tryLead(async ({ signal }) => {
      await started(t, { ...at, priority: 1, preempt: true });
      await until(() => signal.aborted, 'it is aborted');
      await queue.add('event', {});
    });
    assert.equal(await queue.getWaitingCount(), 1);
  });

  it('publishes and fenced adds count as progress, and are refused once the call is aborted', async (t) => {
    const { election, queue } = await producer(t);
    const writes = [() => election.publish('value'), () => queue.add('event', {})];
    const progressTimeout = 1500;
    const outcomes = writes.map(async (write) => {
      let calls = 0;
      const work = async (leadership) => {
        if (++calls > 1) return 'restarted';
        const end = performance.now() + 1.2 * progressTimeout;
        await until(() => write().then(() => performance.now() > end), 'it outlasts the timeout');
        const wasAborted = leadership.signal.aborted;
        await drained(leadership);
        seen.push(wasAborted, await write().then(WRITTEN, ({ code }) => code));
      };
      const seen = [];
      return [await election.lead(work, { keep: true, progressTimeout }), ...seen];
    });
    for (const outcome of await Promise.all(outcomes))
      assert.deepEqual(outcome, ['restarted', false, 'NOT_LEADER']);
  });
});
