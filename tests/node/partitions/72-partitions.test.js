'use strict';
// Partitions in one process: options, handlers, and a partition's election.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { crc32 } = require('node:zlib');
const { Partitions } = require('interrex');
const { freshName, leading, next, until } = require('../support/elections.js');
const { joined, open, spread } = require('../support/groups.js');

const place = (partitions, more) => ({ name: freshName(), url: 'memory:', partitions, ...more });

it('refuses bad options by name', () => {
  const lists = [0, -1, 1.5, 4097, 2 ** 32 + 1, undefined, 'eu', [], ['a', 'a'], [''], ['a', 1]];
  const bad = {
    partitions: [...lists, ['a\0b'], ['x'.repeat(128)], new Array(2)],
    weight: [0, -1, 1.5, 1001, 2 ** 32 + 1, null],
    ...{ hidden: [true], ephemeral: [true], priority: [1], preempt: [true], wieght: [1] },
  };
  for (const [option, values] of Object.entries(bad)) {
    for (const value of values) {
      const refusal = { code: 'CONFIG', option, message: new RegExp(`^${option} `) };
      assert.throws(() => new Partitions(place(4, { [option]: value })), refusal, `${value}`);
    }
  }
  assert.throws(() => new Partitions(place(['a', 'a'])), /has "a" twice/);
  const host = { url: 'host:a?self=a', transport: { send() {} } };
  assert.throws(() => new Partitions(place(4, host)), { code: 'UNSUPPORTED', message: /host:/ });
  assert.deepEqual(new Partitions(place('3', { weight: '2' })).partitions, [0, 1, 2]);
});

it('maps keys by CRC-32, and knows its partitions', () => {
  const group = new Partitions(place(4093));
  assert.equal(group.partitionOf('123456789'), 0xcbf43926 % 4093);
  for (const key of ['', 'tenant-7', 'zürich 🙂', Buffer.from([0, 255, 7]).subarray(1)])
    assert.equal(group.partitionOf(key), crc32(key) % 4093);
  for (const key of [-42, -42n]) assert.equal(group.partitionOf(key), crc32('-42') % 4093);
  for (const key of [1.5, 2 ** 53, null, {}])
    assert.throws(() => group.partitionOf(key), TypeError);
  for (const partition of [4093, -1, '0', 0.5])
    assert.throws(() => group.owns(partition), /TypeError.*the numbers 0 to 4092/);
  const named = new Partitions(place(['eu', 'us']));
  assert.equal(named.partitionOf('123456789'), 'eu');
  assert.throws(() => named.election(0), /its partitions are "eu", "us"/);
});

describe('a group', { concurrency: true }, () => {
  it('follows weights, and leaves surplus members idle', async (t) => {
    const at = place(8);
    const groups = [await joined(t, { ...at, weight: 3 }), await joined(t, at)];
    await spread(groups, [6, 2]);
    assert.equal(groups[0].owned().length, 6);
    const few = place(['eu', 'us']);
    const many = await Promise.all([1, 2, 3].map(() => joined(t, few)));
    await spread(many, [1, 1, 0]);
    await many.find((group) => group.owns('eu')).stop();
    await spread(many, [1, 1, 0]);
  });

  it('rejects a member with other partitions', async (t) => {
    const at = place(4);
    const group = await joined(t, at);
    const other = open(t, { ...at, partitions: 5 });
    const [starting, running] = [other.start(), other.run(assert.fail)];
    await assert.rejects(running, { code: 'MISMATCH' });
    await assert.rejects(starting, { code: 'MISMATCH' });
    await spread([group], [4]);
    await group.stop();
    await other.start();
    await spread([other], [5]);
  });

  it('reports a partition that cannot join, and takes it once it can', async (t) => {
    const at = place(2);
    const squatter = await leading(t, { name: `${at.name}/1`, url: at.url, protocol: 'quorum' });
    const group = await joined(t, at);
    await until(() => group.problems.length > 0, 'it is reported');
    await squatter.stop();
    await spread([group], [2]);
    const problems = group.problems.map(({ code, partition }) => ({ code, partition }));
    assert.deepEqual(problems, [{ code: 'MISMATCH', partition: 1 }]);
  });

  it('restarts a handler that throws, and not one that returns', async (t) => {
    const calls = [0, 0, 0];
    const group = await joined(t, place(3), async (_, partition, leadership) => {
      if (++calls[partition] < 3 && partition === 0) throw new RangeError('boom');
      if (partition !== 1) await sleep(60_000, null, { signal: leadership.draining });
    });
    await until(() => calls[0] === 3, 'the third call');
    await group.stop();
    await group.running;
    assert.deepEqual(calls, [3, 1, 1]);
    const problems = group.problems.map((it) => `${it.partition} ${it.cause ?? it.code}`).sort();
    assert.deepEqual(problems, ['0 RangeError: boom', '0 RangeError: boom', '1 STATE']);
    assert.match(group.problems.find((it) => !it.cause).message, /returned while .* still owned/);
  });

  it('takes a partition from a handler that ignores its drain, and never overlaps it', async (t) => {
    const calls = [];
    const group = await joined(t, place(1, { drainLimit: 100 }), (_, __, leadership) =>
      calls.length > 0
        ? calls.push({ leadership })
        : new Promise((finish) => calls.push({ leadership, finish })),
    );
    await until(() => calls.length === 1, 'the first call');
    await group.setEligible(false);
    assert.equal(calls[0].leadership.signal.aborted, true);
    await group.setEligible(true);
    const [warning] = await next(group, 'warning');
    assert.match(warning.message, /partition 0 is idle/);
    assert.equal(calls.length, 1);
    calls[0].finish();
    await until(() => calls[1]?.leadership.check(), 'the second call');
  });

  it('keeps one election per partition across assignments', async (t) => {
    const group = open(t, place(['eu']));
    const election = group.election('eu');
    const events = [];
    group.on('assigned', (it) => events.push(`+${it.partition} ${it.leadership.term}`));
    group.on('revoked', (it) => events.push(`-${it.partition} ${it.term}`));
    await assert.rejects(election.whenLeader(), { code: 'STOPPED' });
    await assert.rejects(group.run(assert.fail), { code: 'STOPPED' });
    await group.start();
    const terms = [];
    for (const tick of [1, 2]) {
      const led = election.lead(({ term }) => terms.push(term), { keep: true });
      await group.setEligible(true);
      await led;
      assert.deepEqual(await election.runOnce('job', tick, () => tick), { value: tick });
      assert.equal(await election.runOnce('job', 1, assert.fail), null);
      const aside = group.setEligible(false);
      assert.deepEqual(group.owned(), []);
      await aside;
      assert.equal(await election.runOnce('job', tick, assert.fail), null);
    }
    assert.deepEqual(
      events,
      terms.flatMap((term) => [`+eu ${term}`, `-eu ${term}`]),
    );
    assert.equal(group.election('eu'), election);
    await until(() => group.members()[0].candidate === false, 'it is listed as no candidate');
    for (const call of ['start', 'stop']) await assert.rejects(election[call](), { code: 'STATE' });
    await assert.rejects(election.whenLeader({ signal: AbortSignal.timeout(1) }), /Timeout/);
    const waiting = assert.rejects(election.whenLeader(), { code: 'STOPPED' });
    await group[Symbol.asyncDispose]();
    await waiting;
  });

  it('may be started and stopped in any order', async (t) => {
    const group = open(t, place(4, { startTimeout: 10_000 }));
    for (let round = 0; round < 3; round++) {
      const abandoned = group.start();
      group.stop();
      group.start();
      group.stop();
      assert.equal(group.start(), group.start());
      await (round === 0 ? assert.rejects(abandoned, { code: 'STOPPED' }) : abandoned);
      await spread([group], [4]);
    }
    assert.deepEqual(group.problems, []);
  });

  it('keeps its partitions past the stall limit while the event loop runs', async (t) => {
    const group = await joined(t, place(4, { stallLimit: 1500 }));
    const revoked = [];
    group.on('revoked', (it) => revoked.push(it));
    await sleep(2500);
    assert.deepEqual([revoked, group.owned()], [[], [0, 1, 2, 3]]);
  });
});
