'use strict';
// group.ask() when a key's task or the listing hangs, or the task has not started by the time of a drain.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { freshName, until } = require('../support/elections.js');
const { drained } = require('../support/groups.js');
const { Site, gate, numbered } = require('../support/keys.js');

const siteOf = (keys, partitions = 1) =>
  new Site({ name: freshName(), url: 'memory:', partitions }, keys);

it('a call is refused while its task ignores an abort', async (t) => {
  const site = siteOf(['k']);
  const released = gate();
  site.before = () => released;
  const a = await site.join(t, 'a', { progressTimeout: 50 });
  const message = /key "k" has not returned after its abort/;
  await assert.rejects(a.ask('k', 'command'), { code: 'UNREACHABLE', message });
  const restarted = gate();
  site.during = (_, leadership) => {
    const timer = setInterval(() => leadership.progress(), 5);
    if (!leadership.signal.aborted) restarted.open();
    return drained(leadership).finally(() => clearInterval(timer));
  };
  released.open();
  await restarted;
  assert.equal((await a.ask('k', 'command')).holder, 'a');
});

it('a stall and the error that follows it are one failed start', async (t) => {
  const site = siteOf(['k']);
  let starts = 0;
  site.before = async (_, leadership) => {
    starts++;
    await drained(leadership);
    throw new Error('socket closed');
  };
  const a = await site.join(t, 'a', { progressTimeout: 50 });
  await assert.rejects(a.ask('k', 'command'), { code: 'UNREACHABLE' });
  assert.ok(starts >= 3, `refused after ${starts} starts`);
});

it('a call waits for no further listing after one has timed out', async (t) => {
  const site = siteOf(['k']);
  const a = await site.join(t, 'a', { refresh: 1000 });
  await site.settled();
  const entered = gate();
  site.list = () => (entered.open(), gate());
  const refresh = () => void a.refreshKeys().catch(() => {});
  refresh();
  await entered;
  refresh();
  for (const key of ['waiting', 'later']) assert.equal((await a.ask(key, 'command')).key, key);
  assert.deepEqual(
    a.problems.map(({ code }) => code),
    ['TIMEOUT'],
  );
});

for (const [where, targets] of [
  ['their own', [0, 1]],
  ["each other's", [1, 0]],
]) {
  it(`handlers start the tasks that they call in ${where} draining partitions`, async (t) => {
    const site = siteOf([], 2);
    const [draining, forwarded] = [gate(), gate()];
    const a = await site.join(t, 'a', { concurrency: 1, startLimit: 600_000 });
    const keys = [0, 1].map((index) => numbered(12).filter((key) => a.partitionOf(key) === index));
    const outer = [keys[0][0], keys[1][0]];
    const inner = targets.map((index) => keys[index].at(-1));
    site.keys = outer;
    await a.refreshKeys();
    await site.settled();
    site.before = () => draining;
    const held = [];
    site.during = async (key, leadership) => {
      await drained(leadership);
      await until(
        () => outer.every((it) => !site.running.has(it)) || !inner.includes(key),
        'the others end',
      );
      held.push(leadership.check());
    };
    site.keys = numbered(12);
    await a.refreshKeys();
    let [entered, left] = [0, 0];
    a.handle('forward', async (key, { leadership }) => {
      entered++;
      await drained(leadership);
      if (++entered === 4) draining.open();
      await until(() => site.starts.length > 2, 'the turn has passed on');
      const { holder } = await a.ask(key, 'command');
      if (++left === 2) forwarded.open();
      await forwarded;
      return holder;
    });
    const answers = Promise.all(outer.map((key, at) => a.ask(key, 'forward', inner[at])));
    await until(() => entered === 2, 'both are running');
    await a.stop();
    assert.deepEqual(await answers, ['a', 'a']);
    assert.deepEqual([held, site.running.size, a.problems], [[true, true, true], 0, []]);
  });
}

it("a draining task's call is refused if its key's task never started", async (t) => {
  const site = siteOf(['first', 'second'], 1);
  const entered = gate();
  let outcome;
  site.before = async (_, leadership) => {
    entered.open();
    await drained(leadership);
    outcome = await a.ask('second', 'command').catch((error) => error);
  };
  const a = await site.join(t, 'a', { concurrency: 1, startLimit: 600_000 });
  await entered;
  await a.stop();
  assert.equal(outcome.code, 'UNREACHABLE');
  assert.match(outcome.message, /key "second" is not running/);
});
