'use strict';
// The test doubles with real timers: partitions, calls, ticks and supervised work.

const assert = require('node:assert/strict');
const { once } = require('node:events');
const path = require('node:path');
const { it } = require('node:test');
const { crc32 } = require('node:zlib');
const { TestElection, TestPartitions } = require('interrex/testing');
const { runFile } = require('../support/child.js');

it('a test assigns partitions, withdraws eligibility and makes calls', async (t) => {
  const program = path.join(__dirname, '..', 'support', 'doubles-transcript.js');
  const keys = ['123456789', 'zürich', '7'].map((key) => ['eu', 'us', 'asia'][crc32(key) % 3]);
  const expected = [
    ...[`keys ${keys}`, 'owned 0', 'handler us from 0', 'handler eu from 0', 'owned eu,us'],
    ...['revoked us stopped', 'handler us from 1', 'revoked us cut-off', 'handler us from 1'],
    ...['revoked eu stopped', 'ERR_INVALID_ARG_VALUE ERR_INVALID_ARG_VALUE'],
    ...['revoked us stopped', 'owned 0 STATE'],
    ...['leads false', 'defeated resigned', 'STATE', 'leads true', 'defeated stopped'],
    ...[
      'standby 2,false',
      'leader 4,true',
      'HANDLER_FAILED NO_HANDLER',
      'OUTCOME_UNKNOWN true',
      'STOPPED',
    ],
  ];
  const { code, lines, errors } = await runFile(t, program).ended();
  assert.deepEqual({ code, lines, errors }, { code: 0, lines: expected, errors: '' });
});

it('a test election binds a publish to its leadership, and restarts stalled work', async () => {
  const warnings = [];
  await using election = new TestElection().on('warning', ({ code }) => warnings.push(code));
  const first = await election.elect();
  await first.publish('first');
  await election.depose();
  await election.elect();
  await assert.rejects(first.publish('late'), { code: 'NOT_LEADER' });
  let calls = 0;
  const work = ({ draining }) => (++calls > 1 ? election.value : once(draining, 'abort'));
  assert.equal(await election.lead(work, { progressTimeout: 50 }), 'first');
  assert.deepEqual(warnings, ['TIMEOUT']);
});

it('a resignation ends at the drain limit, and a tick then outlasts its grace', async () => {
  await using election = new TestElection({ drainLimit: 1 }).on('warning', () => {});
  await election.elect();
  election.tryLead(() => new Promise(() => {}));
  await election.resign();
  const tick = election.runOnce('job', 1, () => 1, { grace: 1 });
  await assert.rejects(tick, { code: 'TIMEOUT' });
});

it('a partition that is not assigned keeps its ticks', async (t) => {
  const group = new TestPartitions({ partitions: 1 });
  t.after(() => group.stop());
  const ran = [];
  const run = (tick) => group.election(0).runOnce('job', tick, () => ran.push(tick));
  await group.start();
  for (const tick of [2, 1]) await run(tick);
  await group.assign(0);
  await run(3);
  assert.deepEqual(ran, [1, 2, 3]);
});
