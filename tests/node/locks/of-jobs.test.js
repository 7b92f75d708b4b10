'use strict';
// The lock that a job's run holds, as that run and other callers meet it.

const assert = require('node:assert/strict');
const { once } = require('node:events');
const { it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { Partitions } = require('interrex');
const { TestElection } = require('interrex/testing');
const { freshName, started, until } = require('../support/elections.js');
const { onMedia } = require('../support/media.js');
const { startProxy } = require('../support/proxy.js');
const { oneOf } = require('../support/share.js');

/** @import { Election } from 'interrex' */

const PATIENT = { heartbeat: 100, timeout: 60_000 };
const ALONE = /** @type {const} */ ({ overlap: 'wait' });
const ENDLESS = { wait: Infinity };
const LOCKS_MAX = 10_000;
const never = () => assert.fail('it must not run');
const inMemory = (more = {}) => ({ name: freshName(), url: 'memory:', ...PATIENT, ...more });

function gate() {
  let open = () => {};
  /** @type {Promise<void>} */
  const opened = new Promise((resolve) => (open = resolve));
  return { open, opened };
}

/** @param {Election} election */
function adviceOf(election) {
  /** @type {string[]} */
  const said = [];
  election.on('warning', ({ message }) => /Rename the lock/.test(message) && said.push(message));
  return said;
}

/** @param {Election} election */
async function takesItsOwn(election) {
  const run = async () => (await election.withLock('report', (lock) => lock.check()))?.value;
  assert.deepEqual(await election.runOnce('report', 1, run, ALONE), { value: true });
}

onMedia(oneOf(['redis', 'postgres', 'local'], 'redis'), (place) => {
  const options = () => ({ name: freshName(), url: place.url, ...PATIENT });

  it("a run takes its name's lock with that key's token, and the job keeps it", async (t) => {
    const shared = options();
    const election = await started(t, shared);
    const other = await started(t, { ...shared, candidate: false });
    const said = adviceOf(election);
    const term = async (member = election, how = {}) =>
      Number((await member.withLock('report', (lock) => lock.term, how))?.value);
    const before = await term();
    const run = async () => {
      const during = await term(election, ENDLESS);
      const lock = await election.lock('report');
      assert.ok(lock?.check());
      await lock?.release();
      assert.equal(lock?.signal.aborted, true);
      assert.equal(await other.withLock('report', never), null);
      assert.equal(await term(), during);
      return during;
    };
    const during = Number((await election.runOnce('report', 1, run, ALONE))?.value);
    assert.ok(before < during && during < (await term(other, ENDLESS)));
    assert.deepEqual(said, []);
  });

  it('a lock that outlasts the run stays held until its release', async (t) => {
    const shared = options();
    const election = await started(t, shared);
    const other = await started(t, { ...shared, candidate: false });
    const lock = (await election.runOnce('report', 1, () => election.lock('report'), ALONE))?.value;
    assert.equal(await other.withLock('report', never, { wait: 400 }), null);
    assert.ok(lock?.check());
    await lock?.release();
    assert.deepEqual(await other.withLock('report', () => 1, ENDLESS), { value: 1 });
  });

  it('each member that a job refuses says so once', async (t) => {
    const shared = options();
    const members = [await started(t, shared)];
    await members[0].whenLeader();
    members.push(await started(t, shared));
    const said = members.map(adviceOf);
    const { open, opened } = gate();
    for (const member of members) member.every('report', 100, () => opened, { retry: false });
    await until(async () => (await members[1].jobs())[0]?.outcome === 'running');
    for (const member of [...members, ...members])
      assert.equal(await member.withLock('report', never), null);
    open();
    await until(() => said.every((lines) => lines.length > 0));
    for (const lines of said) assert.match(lines.join('\n'), /^[^\n]*report$/);
  });
});

it('concurrent parts of a run take turns, before a caller from outside', async (t) => {
  const election = await started(t, inMemory());
  const said = adviceOf(election);
  const [began, queued] = [gate(), gate()];
  /** @type {string[]} */
  const steps = [];
  const part = (/** @type {string} */ name, how = {}) =>
    election.withLock(
      'report',
      () => (steps.push(name), sleep(5).then(() => steps.push(name))),
      how,
    );
  const run = async () => {
    began.open();
    await queued.opened;
    await Promise.all([part('a', ENDLESS), part('refused'), part('b', ENDLESS)]);
  };
  const ran = election.runOnce('report', 1, run, ALONE);
  await began.opened;
  const outside = part('outside', ENDLESS);
  queued.open();
  await Promise.all([ran, outside]);
  assert.deepEqual(steps, ['a', 'a', 'b', 'b', 'outside', 'outside']);
  assert.equal(said.length, 1);
});

it("a test election's run takes its name's lock", async (t) => {
  const election = new TestElection();
  t.after(() => election.stop());
  await election.elect();
  await takesItsOwn(election);
});

it("a partition's run takes its name's lock", async (t) => {
  const group = new Partitions({ name: freshName(), url: 'memory:', partitions: 1 });
  t.after(() => group.stop());
  await group.start();
  await group.election(0).whenLeader();
  await takesItsOwn(group.election(0));
});

/** @param {Election} election */
async function losesItWhenAbandoned(election) {
  election.on('warning', () => {});
  let isLost = false;
  const hang = () =>
    election.withLock('report', async ({ signal }) => {
      await once(signal, 'abort');
      isLost = true;
      await new Promise(() => {});
    });
  // Long enough to take the lock on a busy machine. After it, the run would be an ordinary caller.
  const options = { ...ALONE, retry: true, timeLimit: 2000 };
  await assert.rejects(election.runOnce('report', 0, hang, options), { code: 'CANCELLED' });
  await until(() => isLost, 'its lock is lost');
  await takesItsOwn(election);
}

it('an abandoned run loses the lock, so that the next run gets it', async (t) => {
  await losesItWhenAbandoned(await started(t, inMemory({ drainLimit: 50 })));
});

onMedia(['redis'], (place) => {
  it('an abandoned run loses the lock also if it ends before the store has recorded that', async (t) => {
    const { port } = await startProxy(t, Number(new URL(place.url).port), 25);
    const url = `redis://127.0.0.1:${port}`;
    await losesItWhenAbandoned(
      await started(t, { name: freshName(), url, ...PATIENT, drainLimit: 50 }),
    );
  });

  it('a waiting call of an abandoned run takes the lock as any other caller does', async (t) => {
    const { port } = await startProxy(t, Number(new URL(place.url).port), 25);
    const url = `redis://127.0.0.1:${port}`;
    const election = await started(t, { name: freshName(), url, ...PATIENT, drainLimit: 50 });
    election.on('warning', () => {});
    const terms = [];
    const hold = async ({ token }) => {
      if (terms.push(token.term) === 1) await new Promise(() => {});
    };
    const hang = () => Promise.all([0, 1].map(() => election.withLock('report', hold, ENDLESS)));
    const options = { ...ALONE, timeLimit: 2000 };
    await assert.rejects(election.runOnce('report', 0, hang, options), { code: 'CANCELLED' });
    await until(() => terms.length === 2, 'the second call holds the lock');
    assert.ok(terms[1] > terms[0], `under the terms ${terms}`);
  });

  it("jobs and the application do not use up each other's locks", async (t) => {
    const election = await started(t, {
      name: freshName(),
      url: place.url,
      heartbeat: 30_000,
      timeout: 300_000,
    });
    const { open, opened } = gate();
    t.after(open);
    const hold = (/** @type {number} */ n) => election.withLock(`key:${n}`, () => opened);
    const calls = Array.from({ length: LOCKS_MAX - 1 }, (_, n) => hold(n));
    const all = gate();
    let running = 0;
    const work = () => (++running > LOCKS_MAX && all.open(), opened);
    const runs = Array.from({ length: LOCKS_MAX + 1 }, (_, n) =>
      election.runOnce(`job:${n}`, 1, () => election.withLock(`job:${n}`, work), ALONE),
    );
    await Promise.race([all.opened, Promise.all(runs)]);
    calls.push(hold(LOCKS_MAX));
    await assert.rejects(election.withLock('one too many', never), { code: 'FULL' });
    open();
    assert.ok((await Promise.all([...calls, ...runs])).every(Boolean));
  });
});
