'use strict';
// A mistake in an argument is a TypeError with a code, as Node's own calls have it.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { schema } = require('interrex');
const { freshName, leading } = require('../support/elections.js');

const invalid = (what) => ({ name: 'TypeError', code: `ERR_INVALID_${what}` });

it('every TypeError of a call has a code', async (t) => {
  const election = await leading(t, { name: freshName(), url: 'memory:' });
  const leadership = await election.whenLeader();
  for (const ask of [(need) => election.isLeader(need), (need) => leadership.check(need)]) {
    for (const need of ['soon', null, {}]) assert.throws(() => ask(need), invalid('ARG_TYPE'));
    for (const need of [-1, NaN]) assert.throws(() => ask(need), invalid('ARG_VALUE'));
  }
  for (const fn of [undefined, 'text', 7]) {
    assert.throws(() => election.lead(fn), invalid('ARG_TYPE'));
    assert.throws(() => election.tryLead(fn), invalid('ARG_TYPE'));
  }
  const never = () => assert.fail('it must not run');
  for (const signal of [null, 7, {}, new AbortController()]) {
    await assert.rejects(election.whenLeader({ signal }), invalid('ARG_TYPE'));
    await assert.rejects(async () => election.lead(never, { signal }), invalid('ARG_TYPE'));
  }
  for (const options of [null, 7, 'text']) {
    await assert.rejects(election.whenLeader(options), invalid('ARG_TYPE'));
    await assert.rejects(async () => election.lead(never, options), invalid('ARG_TYPE'));
  }
  await assert.rejects(election.transfer(7), invalid('ARG_TYPE'));
  await assert.rejects(election.send(7, 1), invalid('ARG_TYPE'));
  await assert.rejects(election.send('everybody', 1), invalid('ARG_VALUE'));
  const cycle = {};
  cycle.cycle = cycle;
  for (const value of [undefined, () => {}, 7n, cycle]) {
    await assert.rejects(election.send('all', value), invalid('ARG_VALUE'));
    await assert.rejects(election.publish(value), invalid('ARG_VALUE'));
    await assert.rejects(election.setMeta(value), invalid('ARG_VALUE'));
  }
  assert.throws(() => schema(7), { name: 'InterrexError', code: 'CONFIG' });
});
