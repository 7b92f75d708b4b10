'use strict';
// runKeys(): one task per listed key, on the owner of its partition.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { current } = require('interrex');
const { prometheus } = require('interrex/metrics');
const { TestPartitions } = require('interrex/testing');
const { Registry } = require('prom-client');
const { freshName, until } = require('../support/elections.js');
const { drained, spread } = require('../support/groups.js');
const { Site, numbered } = require('../support/keys.js');
const { onMedia } = require('../support/media.js');

const NEVER = new Promise(() => {});
const inMemory = (keys, partitions = 4) =>
  new Site({ name: freshName(), url: 'memory:', partitions }, keys);

onMedia(
  ['memory', 'local', 'redis', 'postgres', 'etcd'],
  (place) => {
    it('each key runs on one member as members and keys come and go', async (t) => {
      const site = new Site({ name: freshName(), url: place.url, partitions: 6 }, numbered(60));
      const a = await site.join(t, 'a');
      await site.settled();
      const b = await site.join(t, 'b');
      await spread([a, b], [3, 3]);
      await site.settled();
      for (const [key, { label }] of site.running) {
        assert.ok((label === 'a' ? a : b).owns(a.partitionOf(key)));
        await until(() => [a, b].every((it) => it.ownerOf(key)?.label === label), 'both know');
      }
      site.keys = numbered(90).slice(30);
      await b.refreshKeys();
      await site.settled();
      await a.stop();
      await a.running;
      await site.settled();
      assert.equal(a.ownerOf('key-40'), null);
      assert.deepEqual([site.doubled, a.problems, b.problems], [[], [], []]);
    });
  },
  2,
);

describe('the listing', { concurrency: true }, () => {
  it('is repeated at its interval, and duplicates count once', async (t) => {
    const site = inMemory([7, '7', 7n, '', 'é']);
    await site.join(t, 'a', { refresh: 10 });
    await until(() => site.running.size === 3, 'three keys run');
    site.keys = new Set(['7', 'new']);
    await until(() => site.running.size === 2 && site.running.has('new'), 'it is applied');
    assert.deepEqual(site.starts.toSorted(), ['', 7, 'new', 'é']);
  });

  it('is repeated when a partition moves, before its keys start', async (t) => {
    const site = inMemory(['stays', 'goes'], 1);
    const a = await site.join(t, 'a');
    await site.settled();
    await site.join(t, 'b');
    site.keys = ['stays', 'comes'];
    await a.stop();
    await site.settled();
    assert.deepEqual(site.starts.toSorted(), ['comes', 'goes', 'stays', 'stays']);
  });

  it('must have succeeded before a member takes partitions from another', async (t) => {
    const site = inMemory(numbered(8), 2);
    const a = await site.join(t, 'a');
    await site.settled();
    let list = () => assert.fail('no database');
    const b = await site.join(t, 'b', { keys: () => list(), refresh: 100 });
    await until(() => b.problems.length > 15, 'it has had time to take its share');
    assert.deepEqual([a.owned().length, site.starts.length], [2, 8]);
    list = () => site.keys;
    await spread([a, b], [1, 1]);
    await site.settled();
  });

  const faults = {
    throws: [() => assert.fail('no database'), /listing of keys failed: no database/],
    hangs: [() => NEVER, /has not returned within 1000 ms/],
    'returns nothing': [() => {}, /returned undefined: it must be an array or Set/],
    'returns text': [() => 'a,b', /returned ['"]a,b/],
    'has a row': [() => ['new', { id: 1 }], /at index 1/],
    'has a fraction': [() => [1.5], /has 1.5 at index 0/],
    'has a hole': [() => new Array(1), /has undefined at index 0/],
    'is too long': [() => new Array(1_000_001), /has 1000001 keys, and the limit is 1000000/],
  };
  for (const [name, [keys, message]] of Object.entries(faults)) {
    it(`that ${name} is reported, and changes nothing`, async (t) => {
      const site = inMemory(numbered(8), 1);
      const a = await site.join(t, 'a', { refresh: 500 });
      const b = await site.join(t, 'b', { refresh: 500 });
      await site.settled();
      site.list = keys;
      await a.refreshKeys();
      await until(() => a.problems.length > 0, 'it is reported');
      assert.match(a.problems[0].message, message);
      assert.deepEqual([site.running.size, site.starts.length], [8, 8]);
      await a.stop();
      await site.settled(); // on the other member, from its last listing
      site.list = () => site.keys;
      site.keys = ['other'];
      await b.refreshKeys();
      await site.settled();
    });
  }
});

describe('a task', { concurrency: true }, () => {
  it('that fails is restarted alone, under a new signal, and counted', async (t) => {
    const site = inMemory(numbered(5), 1);
    const attempts = [];
    site.before = (key, leadership) => {
      if (key !== 'key-2') return;
      attempts.push(leadership);
      assert.deepEqual([current().key, current().partition], ['key-2', 0]);
      throw new RangeError('refused');
    };
    const a = await site.join(t, 'a');
    await until(() => attempts.length > 0, 'it has failed');
    const b = await site.join(t, 'b');
    await until(() => attempts.length > 4, 'it has failed five times');
    assert.ok(attempts.slice(0, -1).every(({ signal }) => signal.aborted));
    assert.deepEqual([a.owned(), b.owned(), site.starts.length], [[0], [], 4]);
    const [{ key, partition, cause }] = a.problems;
    assert.deepEqual([key, partition, cause.message], ['key-2', 0, 'refused']);
    const registry = new Registry();
    prometheus(registry);
    const gauges = async () =>
      (await registry.metrics())
        .split('\n')
        .filter((line) => line.startsWith('interrex_keys_') && line.includes(site.options.name))
        .map((line) => Number(line.split(' ').at(-1)));
    assert.deepEqual(await gauges(), [4, 1]);
    const counts = () => JSON.parse(b[Symbol.for('interrex.state')]()).partitions.members[0].keys;
    await until(() => counts()?.failing === 1, 'the other member knows');
    assert.deepEqual(counts(), { running: 4, failing: 1 });
    site.before = () => {};
    await site.settled();
    assert.deepEqual(await gauges(), [5, 0]);
  });

  it('without progress is aborted and restarted alone', async (t) => {
    const site = inMemory(['silent', 'busy'], 1);
    site.during = (key, leadership) => {
      const timer = setInterval(() => key === 'busy' && leadership.progress(), 10);
      return drained(leadership).finally(() => clearInterval(timer));
    };
    const a = await site.join(t, 'a', { progressTimeout: 1000 });
    await until(() => site.starts.length === 3, 'one is restarted');
    assert.deepEqual([site.starts[2], a.problems[0].code], ['silent', 'TIMEOUT']);
  });

  it('that ignores its removal is aborted after drainLimit, and never runs twice', async (t) => {
    const site = inMemory(['stuck', 'other'], 1);
    let release;
    site.during = (key, leadership) =>
      key === 'stuck' && !release ? new Promise((it) => (release = it)) : drained(leadership);
    site.options.drainLimit = 100;
    const a = await site.join(t, 'a');
    await site.settled();
    const { leadership } = site.running.get('stuck');
    site.keys = ['other'];
    await a.refreshKeys();
    assert.equal(leadership.draining.reason.reason, 'removed');
    await until(() => leadership.signal.aborted && !leadership.check(), 'it is aborted');
    site.keys = ['other', 'stuck'];
    await a.refreshKeys();
    await until(() => /cannot start/.test(a.problems[0]?.message), 'it is reported');
    assert.equal(site.starts.length, 2);
    release();
    await until(() => site.starts.length === 3, 'it starts again');
    assert.deepEqual([site.doubled, a.owned()], [[], [0]]);
  });

  it('that returns early is reported once, and not repeated', async (t) => {
    const site = inMemory(numbered(3));
    site.during = () => {};
    const a = await site.join(t, 'a');
    await until(() => site.starts.length === 3 && a.problems.length > 0, 'all have returned');
    await a.refreshKeys();
    assert.equal(site.starts.length, 3);
    assert.match(a.problems.map(({ message }) => message).join('\n'), /^.*has returned while.*$/);
  });

  it('that returns early counts as failing until its key is removed', async (t) => {
    const site = inMemory(['stays', 'returns']);
    site.during = (key, leadership) => key === 'stays' && drained(leadership);
    const a = await site.join(t, 'a');
    const counts = () => JSON.parse(a[Symbol.for('interrex.state')]()).partitions.members[0]?.keys;
    await until(() => counts()?.failing === 1 && counts().running === 1, 'it is counted');
    site.keys = ['stays'];
    await a.refreshKeys();
    await until(() => counts().failing === 0 && counts().running === 1, 'it is forgotten');
  });

  it('waits for its turn to start, and to restart', async (t) => {
    const site = inMemory(numbered(20));
    const failed = new Set();
    let [starting, most] = [0, 0];
    site.before = async (key) => {
      most = Math.max(most, ++starting);
      await new Promise((resolve) => setTimeout(resolve, 5));
      starting--;
      if (!failed.has(key) && failed.add(key)) throw new Error('refused');
    };
    await site.join(t, 'a', { concurrency: '3' });
    await site.settled();
    assert.equal(most, 3);
  });

  it('that never reports its start holds its turn for startLimit, with one warning', async (t) => {
    const group = new TestPartitions({ partitions: 1 });
    const [started, warnings] = [[], []];
    group.on('warning', ({ message }) => warnings.push(message));
    t.after(() => group.stop());
    await group.assign(0);
    const options = { keys: () => [1, 2, 3], concurrency: 1, startLimit: 20 };
    void group.runKeys(options, (key, leadership) => (started.push(key), drained(leadership)));
    await until(() => started.length === 3, 'all have started');
    assert.match(
      warnings.join('\n'),
      /^the task of key 1 has not reported its start within 20 ms.*$/,
    );
  });

  it('is aborted when its partition is lost, and starts at the next assignment', async (t) => {
    const group = new TestPartitions({ partitions: 1 });
    const runs = [];
    t.after(() => group.stop());
    await group.assign(0);
    void group.runKeys({ keys: () => ['k'] }, (_, it) => (runs.push(it), drained(it)));
    await until(() => runs.length === 1, 'it runs');
    await group.revoke(0, 'expired');
    assert.deepEqual([runs[0].signal.reason.reason, group.ownerOf('k')], ['expired', null]);
    await group.assign(0);
    await until(() => runs[1]?.check(), 'it runs again');
    assert.equal(group.ownerOf('k').id, group.id);
  });
});

for (const method of ['runKeys', 'run']) {
  it(`a member whose runKeys ended with a restart gets no share until ${method}`, async (t) => {
    const site = inMemory(numbered(8), 2);
    const a = await site.join(t, 'a');
    await a.stop();
    await a.start();
    await spread([a], [2]);
    const b = await site.join(t, 'b');
    await until(() => b.owned().length === 2, 'the other member has all');
    await site.settled();
    const hold = (_, leadership) => drained(leadership);
    void (method === 'run' ? a.run(hold) : a.runKeys({ keys: site.list }, hold));
    await spread([a, b], [1, 1]);
  });
}

it('runKeys refuses bad arguments, and a stopped group', async () => {
  const group = new TestPartitions({ partitions: 1 });
  const [keys, task] = [() => [], () => {}];
  const refusals = [
    [[{ keys: ['a'] }, task], /keys is .*: it must be a function/],
    [[{ keys, concurrency: 0 }, task], /concurrency is 0/],
    [[{ keys, refresh: '10s' }, task], /refresh is .10s./],
    [[{ keys, interval: 1 }, task], /no option .interval./],
    [[{ keys }], /takes a function/],
    [[task], /must be an object/],
  ];
  for (const [given, message] of refusals)
    assert.throws(() => group.runKeys(...given), { name: 'TypeError', message });
  await assert.rejects(group.runKeys({ keys }, task), { code: 'STOPPED' });
  await assert.rejects(group.refreshKeys(), { code: 'STOPPED' });
});
