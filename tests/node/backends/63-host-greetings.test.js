'use strict';
// What a member of host: sends to a voter that does not answer.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { Election } = require('interrex');
const { until } = require('../support/elections.js');

it('an attempt to reach a silent voter takes few packets', async (t) => {
  let sent = 0;
  let sentAtFailure;
  const election = new Election({
    name: 'greetings',
    url: 'host:a,b?self=a',
    heartbeat: 1000,
    timeout: 10_000,
    transport: { send: () => void sent++ },
  });
  t.after(() => election.stop());
  election.on('error', () => (sentAtFailure ??= sent));
  election.start().catch(() => {});
  await until(() => sentAtFailure !== undefined, 'the missing majority is reported');
  // Five greetings per attempt on each of two channels, and a next attempt may have begun.
  assert.ok(sentAtFailure >= 2 && sentAtFailure <= 20, `${sentAtFailure} packets`);
});
