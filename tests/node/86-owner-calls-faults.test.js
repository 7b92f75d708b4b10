'use strict';
// group.ask() when a key's task or the listing hangs, or the task has not started by the time of a drain.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { freshName } = require('./support/elections.js');
const { drained } = require('./support/groups.js');
const { Site, gate } = require('./support/keys.js');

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
