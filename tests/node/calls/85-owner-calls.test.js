'use strict';
// group.ask(): a call runs once, on the owner of its key, while the key's task does.

const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const { describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { promisify } = require('node:util');
const { TestPartitions } = require('interrex/testing');
const { block, freshName, leading, until } = require('../support/elections.js');
const { drained, joined, spread } = require('../support/groups.js');
const { Site, gate, numbered } = require('../support/keys.js');
const { onMedia } = require('../support/media.js');

const COMMAND = `${__dirname}/../../../build/interrex`;
/** Two per key. Without a limit, a slow store falls ever further behind. */
const OPEN_MAX = 24;
const siteAt = (url, keys, partitions = 4) =>
  new Site({ name: freshName(), url, partitions }, keys);

onMedia(
  ['memory', 'local', 'redis', 'postgres', 'etcd'],
  (place) => {
    it('a rolling deploy fails no call, and each finds its task running', async (t) => {
      const site = siteAt(place.url, numbered(12), 6);
      const ran = [];
      site.command = async (label, number, { key }) => {
        ran.push(number);
        const before = site.running.get(key);
        await sleep(15);
        return before?.label === label && !before.leadership.draining.aborted ? number : 'no task';
      };
      const members = [await site.join(t, 'a'), await site.join(t, 'b')];
      const calls = [];
      let open = 0;
      const timer = setInterval(() => {
        if (open === OPEN_MAX) return;
        open++;
        const number = calls.length;
        const call = members[number % members.length].ask(`key-${number % 12}`, 'command', number);
        calls.push(call.catch(({ message }) => message).finally(() => open--));
      }, 11);
      t.after(() => clearInterval(timer));
      for (const label of ['c', 'd']) {
        members.push(await site.join(t, label));
        await spread(members, [2, 2, 2]);
        await members.shift().stop();
        await spread(members, [3, 3]);
      }
      clearInterval(timer);
      const numbers = [...calls.keys()];
      assert.deepEqual(await Promise.all(calls), numbers);
      assert.deepEqual(
        ran.toSorted((one, other) => one - other),
        numbers,
      );
    });
  },
  2,
);

describe('a call to an owner', { concurrency: true }, () => {
  it("waits for its key's start, which goes before the others", async (t) => {
    const site = siteAt('memory:', [1, 2, 3, 4], 1);
    const first = gate();
    site.before = (key) => key === 1 && first;
    const a = await site.join(t, 'a', { concurrency: 1 });
    const b = await site.join(t, 'b');
    const answer = b.ask('4', 'command');
    assert.deepEqual(await b.ask('unlisted', 'command'), { label: 'a', key: 'unlisted' });
    await assert.rejects(a.ask(1, 'command', null, { timeout: 50 }), { code: 'TIMEOUT' });
    first.open();
    assert.deepEqual(await answer, { label: 'a', key: 4, holder: 'a' });
    assert.deepEqual(site.starts.slice(0, 2), [1, 4]);
  });

  it('waits for a listing in progress, which may add its key', async (t) => {
    const site = siteAt('memory:', ['old'], 1);
    const a = await site.join(t, 'a');
    await site.settled();
    const listed = gate();
    site.list = () => listed;
    const refreshed = a.refreshKeys();
    const answer = a.ask('new', 'command');
    await a.ask('old', 'command');
    listed.open(['old', 'new']);
    assert.equal((await answer).holder, 'a');
    await refreshed;
  });

  it('waits for progress(), although its task has written', async (t) => {
    const site = siteAt('memory:', ['k'], 1);
    const [written, connected] = [gate(), gate()];
    site.before = (_, leadership) => leadership.publish(1).then(() => (written.open(), connected));
    const a = await site.join(t, 'a');
    await written;
    const answer = a.ask('k', 'command');
    await a.ask('unlisted', 'command');
    connected.open();
    assert.equal((await answer).holder, 'a');
  });

  it('goes to the next owner if its task never starts here', async (t) => {
    const site = siteAt('memory:', ['k'], 1);
    site.before = (_, leadership) => drained(leadership);
    const a = await site.join(t, 'a');
    const b = await site.join(t, 'b');
    const answer = b.ask('k', 'command');
    await b.ask('unlisted', 'command');
    const stopped = a.stop();
    site.before = () => {};
    assert.equal((await answer).holder, 'b');
    await stopped;
  });

  it('is refused while its task keeps failing to start, or no listing has succeeded', async (t) => {
    const site = siteAt('memory:', ['bad', 'good'], 1);
    const refused = (call, message) => assert.rejects(call, { code: 'UNREACHABLE', message });
    site.list = () => assert.fail('no database');
    site.before = (key) => assert.equal(key, 'good', 'ECONNREFUSED');
    const a = await site.join(t, 'a');
    await refused(a.ask('good', 'command'), /keys failed: no database; it was not started$/);
    site.list = () => new Map(site.keys.map((key) => [key, {}])).keys();
    await a.refreshKeys();
    await refused(a.ask('bad', 'command'), /key "bad" keeps failing: ECONNREFUSED/);
    assert.equal((await a.ask('good', 'command')).holder, 'a');
    site.before = () => {};
    await site.settled();
    assert.equal((await a.ask('bad', 'command')).holder, 'a');
  });

  it('is refused during a long delay of a task that starts and then fails', async (t) => {
    const site = siteAt('memory:', ['flaps'], 1);
    site.during = () => assert.fail('dropped');
    const a = await site.join(t, 'a', { startLimit: 50 });
    await until(() => a.problems.length > 0, 'it has failed');
    const outcome = () => a.ask('flaps', 'command').catch(({ message }) => message);
    await until(async () => /keeps failing: dropped/.test(await outcome()), 'it is refused');
  });

  it('gives a handler the key as listed while its member stops', async (t) => {
    const site = siteAt('memory:', [1, 2], 1);
    const a = await site.join(t, 'a');
    await site.settled();
    a.handle('outer', () => (void a.stop(), a.ask('2', 'command')));
    assert.deepEqual(await a.ask(1, 'outer'), { label: 'a', key: 2, holder: 'a' });
  });

  it('delays the drain of a removed key', async (t) => {
    const site = siteAt('memory:', ['k'], 1);
    const [entered, finished] = [gate(), gate()];
    site.command = () => (entered.open(), finished);
    const a = await site.join(t, 'a');
    const answer = a.ask('k', 'command');
    await entered;
    site.keys = [];
    await a.refreshKeys();
    assert.equal(site.running.get('k').leadership.draining.aborted, false);
    finished.open('done');
    assert.equal(await answer, 'done');
    await site.settled();
  });

  it('can call its own partition and another while its member stops', async (t) => {
    const site = siteAt('memory:', numbered(8), 2);
    const members = [await site.join(t, 'a'), await site.join(t, 'b')];
    const [a, b] = members;
    await spread(members, [1, 1]);
    const [own, other] = members.map((it) => site.keys.find((key) => it.owns(it.partitionOf(key))));
    const [entered, stopping] = [gate(), gate()];
    a.handle('outer', async () => {
      entered.open();
      await stopping;
      return [(await a.ask(own, 'command')).holder, (await a.ask(other, 'command')).holder];
    });
    const answer = b.ask(own, 'outer');
    await entered;
    const stopped = a.stop();
    await until(() => b.members().some(({ candidate }) => !candidate), 'it has stood down');
    stopping.open();
    assert.deepEqual(await answer, ['a', 'b']);
    await stopped;
  });

  for (const [name, stopping] of [
    ['one member', 1],
    ['two members', 2],
  ]) {
    it(`finds its task when handlers on ${name} call each other during a drain`, async (t) => {
      const site = siteAt('memory:', numbered(12), 2);
      site.options.drainLimit = 600_000;
      const members = [await site.join(t, 'a')];
      if (stopping === 2) members.push(await site.join(t, 'b'));
      await spread(members, stopping === 2 ? [1, 1] : [2]);
      await site.settled();
      const caller = await joined(t, { ...site.options, candidate: false });
      const keysOf = (partition) => site.keys.filter((it) => caller.partitionOf(it) === partition);
      const [[a1, a2], [b1, b2]] = [keysOf(0), keysOf(1)];
      const [draining, forwarded] = [gate(), gate()];
      let [entered, left] = [0, 0];
      for (const member of members) {
        member.handle('forward', async (keys) => {
          entered++;
          await draining;
          const answers = await Promise.all(keys.map((key) => member.ask(key, 'command')));
          if (++left === 2) forwarded.open();
          await forwarded;
          return answers.every(({ label, holder }) => label === holder);
        });
      }
      const answers = [caller.ask(a1, 'forward', [a2, b2]), caller.ask(b1, 'forward', [a2, b2])];
      await until(() => entered === 2, 'both are running');
      const drains = members.map((member) => member.setEligible(false));
      await until(() => caller.members().every(({ candidate }) => !candidate), 'they stand down');
      draining.open();
      assert.deepEqual(await Promise.all(answers), [true, true]);
      await Promise.all(drains);
    });
  }

  it('finds the task of a new key before its owner has heard of it', async (t) => {
    const site = siteAt('memory:', ['old'], 1);
    const a = await site.join(t, 'a');
    await a.ask('unlisted', 'command');
    let listings = 0;
    site.list = () => (listings++, ['old', 'new']);
    assert.equal((await a.ask('new', 'command')).holder, 'a');
    assert.equal((await a.ask('old', 'command')).holder, 'a');
    assert.equal(listings, 1);
  });

  it('lists afresh if an older listing removes the task that it waits for', async (t) => {
    const site = siteAt('memory:', ['k', 'other'], 1);
    site.before = (key, leadership) => key === 'k' && drained(leadership);
    const a = await site.join(t, 'a');
    await a.ask('unlisted', 'command');
    const [entered, listed] = [gate(), gate()];
    site.list = () => (entered.open(), listed);
    const unknown = a.ask('unlisted', 'command');
    await entered;
    [site.list, site.before] = [() => site.keys, () => {}];
    const answer = a.ask('k', 'command');
    await a.ask('other', 'command');
    listed.open(['other']);
    await unknown;
    assert.equal((await answer).holder, 'a');
    assert.equal(site.running.get('k').leadership.draining.aborted, false);
  });

  it('does not repeat a failed listing ahead of its back-off', async (t) => {
    const site = siteAt('memory:', ['old'], 1);
    const a = await site.join(t, 'a');
    await a.ask('unlisted', 'command');
    let listings = 0;
    site.list = () => void listings++;
    a.on('error', () => {});
    for (const key of numbered(20)) assert.equal((await a.ask(key, 'command')).holder, undefined);
    assert.ok(listings >= 1 && listings < 10, `${listings} listings`);
  });

  it('goes to the next owner if its key was added during a drain', async (t) => {
    const site = siteAt('memory:', [], 2);
    site.options.drainLimit = 600_000;
    const a = await site.join(t, 'a');
    await spread([a], [2]);
    const keysOf = (partition) => numbered(12).filter((it) => a.partitionOf(it) === partition);
    const [[old, added], [other]] = [keysOf(0), keysOf(1)];
    site.keys = [old, other];
    const [draining, finished] = [gate(), gate()];
    const open = [];
    a.handle('slow', (_, { leadership }) => (open.push(leadership), finished));
    a.handle('forward', async (_, { leadership }) => {
      open.push(leadership);
      await draining;
      return Promise.all([a.ask(added, 'command'), a.ask(old, 'command').finally(finished.open)]);
    });
    const calls = [a.ask(other, 'forward'), a.ask(old, 'slow')];
    await until(() => open.length === 2, 'both are running');
    await site.join(t, 'b');
    await a.refreshKeys();
    const moved = a.setEligible(false);
    await Promise.all(open.map(drained));
    site.keys = [old, other, added];
    draining.open();
    const [[ofAdded, ofOld]] = await Promise.all([...calls, moved]);
    assert.deepEqual([ofAdded.holder, ofOld.holder], ['b', 'a']);
  });

  it('has an unknown outcome if the partition is lost under it', async (t) => {
    const group = new TestPartitions({ partitions: ['eu'] });
    t.after(() => group.stop());
    const entered = gate();
    group.handle('hang', (_, context) => (entered.open(context), new Promise(() => {})));
    await group.start();
    const failed = assert.rejects(group.ask('k', 'hang'), { code: 'OUTCOME_UNKNOWN' });
    await group.assign('eu');
    const { key, partition, from, signal } = await entered;
    await group.revoke('eu', 'expired');
    await failed;
    assert.deepEqual([key, partition, from, signal.aborted], ['k', 'eu', group.id, true]);
  });

  it('fails quickly where it cannot run', async (t) => {
    const a = await siteAt('memory:', []).join(t, 'a');
    await assert.rejects(a.ask('k', 'other'), { code: 'NO_HANDLER', message: /on the owner/ });
    await assert.rejects(a.ask('k'.repeat(70_000), 'command'), { code: 'TOO_LARGE' });
    for (const key of [undefined, 1.5, {}, 'a\0b'])
      await assert.rejects(a.ask(key, 'command'), { name: 'TypeError', message: /the key is/ });
    assert.equal((await a.ask('', 'command')).key, '');
    await a.stop();
    await assert.rejects(a.ask('k', 'command'), { code: 'STOPPED' });
  });
});

onMedia(['redis'], (place) => {
  const command = (name, verb, ...words) =>
    promisify(execFile)(COMMAND, [verb, '--name', name, '--url', place.url, ...words]).then(
      ({ stdout }) => stdout,
    );

  it('an observer and the command reach an owner, and name it', async (t) => {
    const site = siteAt(place.url, numbered(8), ['eu', 'us']);
    const { name } = site.options;
    const members = [await site.join(t, 'a'), await site.join(t, 'b')];
    await spread(members, [1, 1]);
    const observer = await joined(t, { ...site.options, candidate: false });
    const key = site.keys.find((it) => members[1].owns(observer.partitionOf(it)));
    const [partition, expected] = [observer.partitionOf(key), { label: 'b', key, holder: 'b' }];
    assert.deepEqual(await observer.ask(key, 'command'), expected);
    assert.deepEqual(JSON.parse(await command(name, 'ask', '--key', key, 'command')), expected);
    await until(() => observer.ownerOf(key)?.label === 'b', 'the cards say so');
    const [text, json] = await Promise.all([
      command(name, 'status', '--key', key),
      command(name, 'status', '--key', key, '--json'),
    ]);
    assert.equal(text, `b owns the key, in partition ${partition}\n`);
    assert.deepEqual(JSON.parse(json), { partition, owner: { id: members[1].id, label: 'b' } });
    const count = site.keys.filter((it) => observer.partitionOf(it) === partition).length;
    const line = `b\tkeys: ${count} running, 0 failing\n`;
    await until(async () => (await command(name, 'status')).includes(line), line);
    await assert.rejects(command(name, 'ask', 'command'), { code: 64, stderr: /give the --key/ });
  });

  it('the command refuses a key for an ordinary election', async (t) => {
    const name = freshName();
    await leading(t, { name, url: place.url, heartbeat: 100, timeout: 2000 });
    for (const words of [['status'], ['ask', 'command']])
      await assert.rejects(command(name, ...words, '--key', 'k'), {
        code: 64,
        stderr: /needs a group/,
      });
  });
});

it('a group that has stopped refuses a call, also before it has heard of its revocations', async (t) => {
  const group = await joined(t, {
    name: freshName(),
    url: 'memory:',
    partitions: 1,
    drainLimit: 20,
  });
  group.handle('command', () => 1);
  assert.equal(await group.ask('key', 'command'), 1);
  const stopped = group.stop();
  for (let left = 2000; left > 0 && group.connected; left--) block(10);
  // An answer would follow the last event that is read, so the call would never end.
  await assert.rejects(group.ask('key', 'command'), {
    code: 'STOPPED',
    message: /cannot make a call/,
  });
  await stopped;
});
