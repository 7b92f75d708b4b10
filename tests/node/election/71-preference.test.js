'use strict';
// Who should lead: priority, preempt, successor, setPriority() and setEligible().

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { Election } = require('interrex');
const { acquainted, freshName, leading, next, open } = require('../support/elections.js');
const { started, until } = require('../support/elections.js');

const place = (more) => ({ name: freshName(), url: 'memory:', ...more });

describe('preference', { concurrency: true }, () => {
  it('elects by priority, then the newest', async (t) => {
    const at = place({ successor: 'newest' });
    const first = await leading(t, at);
    const others = [];
    for (const priority of ['5', 0, 0]) others.push(await started(t, { ...at, priority }));
    await acquainted(first, ...others);
    let leader = first;
    for (const expected of [others[0], others[2], others[1]]) {
      await leader.stop();
      leader = await until(() => others.find((it) => it.isLeader()), 'somebody leads');
      assert.equal(others.indexOf(leader), others.indexOf(expected));
    }
  });

  it('hands over, after draining, to a member whose priority was raised', async (t) => {
    const at = place({ preempt: true, timeout: 600, meta: { zone: 'a' } });
    const leader = await leading(t, at);
    const other = await started(t, at);
    const work = leader.tryLead(async ({ draining }) => {
      await next(leader, 'role');
      return [draining.reason.reason, other.isLeader()];
    });
    await other.setPriority(1);
    assert.deepEqual((await work).value, ['transferred', false]);
    await other.whenLeader();
    assert.deepEqual(other.leader.meta, { zone: 'a' });
  });

  it('setEligible(false) drains, and keeps a member out until it is undone', async (t) => {
    const at = place();
    const member = await leading(t, at);
    const other = await started(t, at);
    const leadership = await member.whenLeader();
    let finish;
    member.tryLead(() => new Promise((resolve) => (finish = resolve)));
    const aside = member.setEligible(false).then(() => leadership.signal.aborted);
    assert.equal(member.isLeader(), false);
    assert.equal(leadership.draining.reason.reason, 'resigned');
    await until(() => other.members()[0]?.candidate === false, 'it is listed as no candidate');
    assert.equal(leadership.check(), true);
    finish();
    assert.equal(await aside, true);
    await other.whenLeader();
    const again = member.whenLeader();
    await other.stop();
    await member.setMeta('a round trip later');
    assert.equal(member.isLeader(), false);
    await member.setEligible(true);
    assert.ok((await again).term > leadership.term);
  });

  it('a leadership ends even if setEligible(false) is undone at once', async (t) => {
    const member = await leading(t, place());
    const first = await member.whenLeader();
    await Promise.all([member.setEligible(false), member.setEligible(true)]);
    const second = await member.whenLeader();
    assert.deepEqual([first.check(), second.draining.aborted], [false, false]);
  });

  it('eligibility may be set before a start', async (t) => {
    const at = place();
    const member = open(t, at);
    await member.setEligible('false');
    await member.setPriority(9);
    await member.start();
    await leading(t, at);
    assert.equal(member.isLeader(), false);
  });

  it('refuses bad values', async (t) => {
    const bad = { priority: [1.5, 1_000_001, 'high'], preempt: [1], successor: ['latest'] };
    for (const [option, values] of Object.entries(bad))
      for (const value of values)
        assert.throws(() => new Election(place({ [option]: value })), { code: 'CONFIG', option });
    const member = open(t, place());
    for (const value of [1.5, 2 ** 32, NaN, undefined])
      await assert.rejects(member.setPriority(value), /TypeError.*an integer from -1000000/);
    await assert.rejects(member.setEligible(), /TypeError.*true or false/);
    const observer = open(t, place({ candidate: false }));
    await assert.rejects(observer.setEligible(true), { code: 'STATE' });
  });
});
