'use strict';
// tryLead: runs a function as leader work if this member leads now; it never waits, runs twice, or resigns.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const {
  LIMIT_MS,
  acquainted,
  block,
  freshName,
  leading,
  open,
  started,
  until,
} = require('../support/elections.js');
const { onEveryMedium, onMedium } = require('../support/media.js');

onEveryMedium((place) => {
  it('gives what the function gives, and keeps leadership', async (t) => {
    const election = await leading(t, { name: freshName(), url: place.url });
    const leadership = await election.whenLeader();
    const outcome = await election.tryLead(async (held) => {
      assert.equal(held, leadership);
      return 7;
    });
    assert.deepEqual(outcome, { value: 7 });
    assert.deepEqual(await election.tryLead(() => undefined), { value: undefined });
    await assert.rejects(
      election.tryLead(() => Promise.reject(new Error('no'))),
      /no/,
    );
    await assert.rejects(
      election.tryLead(() => {
        throw new Error('thrown');
      }),
      /thrown/,
    );
    assert.equal(election.isLeader(), true);
    assert.equal(election.term, leadership.term);
  });

  it('gives null where this member does not lead, without a call', async (t) => {
    const name = freshName();
    const leader = await leading(t, { name, url: place.url });
    const follower = await started(t, { name, url: place.url });
    const never = () => assert.fail('it must not run');
    assert.equal(await follower.tryLead(never), null);
    assert.equal(await open(t, { name, url: place.url }).tryLead(never), null);
    await acquainted(leader, follower);
    const resigned = leader.resign();
    assert.equal(await leader.tryLead(never), null); // draining: nothing new
    await resigned;
    await follower.stop();
    assert.equal(await follower.tryLead(never), null);
  });

  it('a graceful end waits for it', async (t) => {
    const election = await leading(t, { name: freshName(), url: place.url });
    let finish;
    let held;
    const outcome = election.tryLead((leadership) => {
      held = leadership;
      return { then: (resolve) => (finish = resolve) };
    });
    assert.ok(held, 'it is called at once');
    const stopped = election.stop();
    await until(() => finish && election.role === 'draining', 'it drains');
    assert.equal(held.draining.aborted, true);
    assert.equal(held.check(), true);
    finish('done');
    assert.deepEqual(await outcome, { value: 'done' });
    await stopped;
  });

  it('a loss aborts its leadership; what it gives counts all the same, and it does not run again', async (t) => {
    const election = await leading(t, { name: freshName(), url: place.url, stallLimit: 200 });
    let calls = 0;
    const outcome = await election.tryLead(async ({ signal }) => {
      calls += 1;
      block(1000);
      await until(() => signal.aborted, 'it is told');
      return signal.reason.reason;
    });
    assert.deepEqual(outcome, { value: 'host-stalled' });
    await election.whenLeader();
    assert.equal(calls, 1);
  });

  it('runs before the elected event was taken, under the leadership that the event then brings', async (t) => {
    const election = open(t, { name: freshName(), url: place.url });
    const announced = new Promise((resolve) => election.once('elected', resolve));
    election.start();
    for (const end = Date.now() + LIMIT_MS; !election.isLeader() && Date.now() < end;) block(1);
    const { value: held } = await election.tryLead((leadership) => leadership);
    assert.equal(await announced, held);
    assert.equal(await election.whenLeader(), held);
  });

  it('a leadership that is given up before its elected event was taken is draining and over like any other', async (t) => {
    const election = open(t, { name: freshName(), url: place.url, drainLimit: 200 });
    election.start();
    for (const end = Date.now() + LIMIT_MS; !election.isLeader() && Date.now() < end;) block(1);
    let held;
    const outcome = election.tryLead((leadership) => {
      held = leadership;
      const stopped = election.stop();
      assert.equal(leadership.draining.aborted, true);
      return { then: (resolve) => stopped.then(resolve) }; // longer than drainLimit allows
    });
    await election.stop();
    assert.equal(held.signal.aborted, true);
    assert.equal(held.signal.reason.reason, 'stopped');
    await outcome;
  });
});

onMedium('memory', (place) => {
  it('refuses what is no function, and what would run only after leadership', async (t) => {
    const election = await leading(t, { name: freshName(), url: place.url });
    for (const fn of [undefined, 'text', async function* () {}]) {
      assert.throws(() => election.tryLead(fn), {
        name: 'TypeError',
        code: 'ERR_INVALID_ARG_TYPE',
      });
    }
    await assert.rejects(
      election.tryLead(() => ({ [Symbol.asyncIterator]() {} })),
      { code: 'ERR_INVALID_RETURN_VALUE' },
    );
    await election.stop();
  });
});
