'use strict';
// withLock(): real processes on real stores. What the functions did is counted outside the library.

const assert = require('node:assert/strict');
const { once } = require('node:events');
const fs = require('node:fs');
const net = require('node:net');
const os = require('node:os');
const path = require('node:path');
const { describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const Redis = require('ioredis');
const { current } = require('interrex');
const { redis } = require('interrex/fence');
const { TestElection } = require('interrex/testing');
const { run } = require('./support/child.js');
const { freshName, isStopped, open, started, until } = require('./support/elections.js');
const { onMedia, onMedium } = require('./support/media.js');
const { startNode, startRedis } = require('./support/redis.js');

const never = () => assert.fail('it must not run');
const PATIENT = { heartbeat: 100, timeout: 60_000 };

// Three callers in each process add their term to a file, with a pause between reading and writing.
const COUNTER = `
  const fs = require('node:fs');
  const election = new (require('interrex').Election)(settings.election);
  const add = async ({ term }) => {
    const terms = fs.readFileSync(settings.file, 'utf8');
    await new Promise((resolve) => setTimeout(resolve, 2));
    fs.writeFileSync(settings.file, terms + term + '\\n');
  };
  const caller = async () => {
    for (let n = 0; n < settings.rounds; n++) await election.withLock('count', add, { wait: Infinity });
  };
  election.start().then(() => Promise.all([1, 2, 3].map(caller))).then(() => election.stop());`;

const HOLDER = `
  const election = new (require('interrex').Election)(settings);
  election.start().then(() => election.withLock('key', () => new Promise(() => console.log('holds'))));`;

// It passes the fence, checks, and stops itself before it writes.
const FROZEN = `
  const { Election, current } = require('interrex');
  const { redis } = require('interrex/fence');
  const client = new (require('ioredis'))(settings.resource);
  const write = (value) =>
    redis.run(client, { ...settings.write, token: current().leadership.token, args: [value] });
  const election = new Election(settings.election);
  election.start().then(() => election.withLock('key', async (lock) => {
    await write('old');
    console.log('wrote');
    process.kill(process.pid, 'SIGSTOP');
    console.log('check', lock.check());
    console.log('write', await write('stale').catch((error) => error.code));
    if (!lock.signal.aborted) await require('node:events').once(lock.signal, 'abort');
    return lock.signal.reason.code;
  })).then(({ value }) => console.log('result', value));`;

async function count(t, url, rounds, timing = PATIENT) {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'interrex-locks-'));
  t.after(() => fs.rmSync(directory, { recursive: true }));
  const file = path.join(directory, 'terms');
  fs.writeFileSync(file, '');
  const election = { name: freshName(), url, ...timing };
  const children = [1, 2, 3].map(() => run(t, COUNTER, { election, file, rounds }));
  for (const child of children) {
    const { code, errors } = await child.ended();
    assert.equal(code, 0, errors);
  }
  const terms = fs.readFileSync(file, 'utf8').trim().split('\n').map(Number);
  assert.equal(terms.length, 9 * rounds);
  assert.deepEqual(
    terms.filter((term, at) => term <= terms[at - 1]),
    [],
  );
  return election.name;
}

/** The store's records of this election's locks. */
async function leftIn({ server }, medium, name) {
  const list = {
    redis: () => server.command('KEYS', '*'),
    postgres: () => server.say('SELECT name FROM interrex_ledger'),
    etcd: () => server.say('get', '--prefix', '--keys-only', ''),
  };
  return (await list[medium]()).split('\n').filter((line) => line.includes(`${name}.lock.`));
}

/** Holds a key until `release()`. */
async function hold(election, key) {
  const held = {};
  await new Promise((resolve, reject) => {
    const work = (lock) =>
      new Promise((release) => resolve(Object.assign(held, { lock, release })));
    held.result = election.withLock(key, work);
    held.result.catch(reject);
  });
  return held;
}

onMedia(['redis', 'postgres'], (place, medium) => {
  const options = () => ({ name: freshName(), url: place.url, ...PATIENT });

  it('callers in three processes lose no update, and leave nothing in the store', async (t) => {
    assert.deepEqual(await leftIn(place, medium, await count(t, place.url, 10)), []);
  });

  it('a taken key gives null to others, leaders or not, and other keys are free', async (t) => {
    const same = options();
    const [first, second] = [await started(t, same), await started(t, same)];
    const held = await hold(second, 'export:42');
    assert.notDeepEqual(await leftIn(place, medium, same.name), []);
    for (const election of [first, second]) {
      assert.equal(await election.withLock('export:42', never), null);
      assert.equal(await election.withLock('export:42', never, { wait: 30 }), null);
      assert.deepEqual(await election.withLock('zürich {1}', () => 1), { value: 1 });
    }
    held.release('done');
    assert.deepEqual(await held.result, { value: 'done' });
    assert.deepEqual([held.lock.check(), held.lock.signal.aborted], [false, true]);
    assert.deepEqual(await first.withLock('export:42', () => 2), { value: 2 });
  });

  it("a killed holder's waiter gets the lock without a timeout", async (t) => {
    const same = options();
    const holder = run(t, HOLDER, same);
    await holder.line('holds');
    const election = await started(t, same);
    const waiting = election.withLock('key', () => 'mine', { wait: 15_000 });
    assert.equal(await election.withLock('key', never), null);
    holder.kill('SIGKILL');
    assert.deepEqual(await waiting, { value: 'mine' });
    await until(async () => (await leftIn(place, medium, same.name)).length === 0, 'it is deleted');
  });

  it('a frozen holder is replaced, told, and fenced off', async (t) => {
    const resource = await startRedis();
    const client = new Redis(resource.url);
    t.after(() => (client.disconnect(), resource.stop()));
    const script = "return redis.call('SET', KEYS[1], ARGV[1])";
    const write = { resource: 'stock', script, keys: ['{stock}'] };
    const election = { ...options(), timeout: 1000 };
    const holder = run(t, FROZEN, { election, write, resource: resource.url });
    await holder.line('wrote');
    await until(() => isStopped(holder.pid), 'it stopped itself');
    const successor = await started(t, election);
    const work = ({ token }) => redis.run(client, { ...write, token, args: ['new'] });
    await until(() => successor.withLock('key', work), 'it takes the lock');
    holder.kill('SIGCONT');
    assert.equal(await holder.line('result'), 'NOT_LEADER');
    assert.deepEqual(holder.lines.slice(1, 3), ['check false', 'write FENCED']);
    assert.equal(await client.get('{stock}'), 'new');
  });

  for (const [how, end] of [
    ['by process.exit()', 'process.exit(0)'],
    ['by itself after unref()', ''],
  ]) {
    it(`a program that ends ${how} right after withLock leaves nothing`, async (t) => {
      const same = options();
      const program = `
        const election = new (require('interrex').Election)(settings);
        election.start().then(async () => {
          console.log((await election.unref().withLock('key', () => 'ran')).value);
          ${end}
        });`;
      const { code, lines } = await run(t, program, same).ended();
      assert.deepEqual({ code, lines }, { code: 0, lines: ['ran'] });
      assert.deepEqual(await leftIn(place, medium, same.name), []);
    });
  }
});

onMedium('etcd', (place) => {
  it('callers in three processes lose no update, and leave nothing in the store', async (t) => {
    const name = await count(t, place.url, 1, { heartbeat: 100, timeout: 2000 });
    assert.deepEqual(await leftIn(place, 'etcd', name), []);
  });
});

it('in a Redis Cluster, callers in three processes lose no update', async (t) => {
  const server = await startNode();
  t.after(() => server.stop());
  const name = await count(t, `redis+cluster://127.0.0.1:${server.port}`, 3);
  assert.deepEqual(await leftIn({ server }, 'redis', name), []);
});

describe('in one process', () => {
  const options = (more) => ({ name: freshName(), url: 'memory:', ...PATIENT, ...more });

  it('an error, or an abort of the wait, leaves the key free', async (t) => {
    const election = await started(t, options());
    await assert.rejects(
      election.withLock('key', () => Promise.reject(new Error('broken'))),
      /broken/,
    );
    const held = await hold(election, 'key');
    const controller = new AbortController();
    const waiting = election.withLock('key', never, { wait: Infinity, signal: controller.signal });
    controller.abort(new Error('enough'));
    await assert.rejects(waiting, /enough/);
    held.release();
    await held.result;
    assert.deepEqual(await election.withLock('key', () => 1), { value: 1 });
  });

  it('a call that would wait for its own caller is an error', async (t) => {
    const election = await started(t, options());
    const refusal = { code: 'STATE', message: /"key".*not re-entrant/ };
    const nested = async () => {
      assert.equal(await election.withLock('key', never), null);
      await election.withLock('other', () =>
        assert.rejects(election.withLock('key', never, { wait: Infinity }), refusal),
      );
      return 'checked';
    };
    assert.deepEqual(await election.withLock('key', nested), { value: 'checked' });
    assert.deepEqual(await election.runOnce('key', 1, nested, { overlap: 'skip' }), {
      value: 'checked',
    });
    const job = () => election.runOnce('key', 2, never, { overlap: 'wait' });
    await assert.rejects(election.withLock('key', job, { wait: Infinity }), refusal);
  });

  it('a timer that was set under a lock may take it after its release', async (t) => {
    const election = await started(t, options());
    const again = () => election.withLock('key', () => 2, { wait: Infinity });
    const { value } = await election.withLock('key', () => [sleep(1).then(again)]);
    assert.deepEqual(await value[0], { value: 2 });
  });

  it('stop() waits for a function, and rejects those that wait', async (t) => {
    const election = await started(t, options());
    const held = await hold(election, 'key');
    const waiting = election.withLock('key', never, { wait: Infinity });
    const order = [];
    held.result.then(() => order.push('result'));
    const stopping = election.stop().then(() => order.push('stopped'));
    await assert.rejects(waiting, { code: 'STOPPED' });
    await until(() => election.role === 'stopped', 'it has left the election');
    const { draining, signal } = held.lock;
    assert.deepEqual([draining.aborted, signal.aborted, held.lock.check()], [true, false, true]);
    held.release();
    await stopping;
    assert.deepEqual(order, ['result', 'stopped']);
  });

  it('a lock outlasts the drain limit and a restart', async (t) => {
    const same = options({ drainLimit: 20 });
    const [election, other] = [await started(t, same), await started(t, same)];
    const [first, second] = [await hold(election, 'first'), await hold(election, 'second')];
    await election.stop();
    assert.equal(await other.withLock('first', never), null);
    first.release(1);
    assert.deepEqual(await first.result, { value: 1 });
    await election.start();
    second.release(2);
    assert.deepEqual(await second.result, { value: 2 });
    for (const key of ['first', 'second'])
      assert.deepEqual(await election.withLock(key, () => key), { value: key });
  });

  it('a function that never ends does not keep a stopped process alive', async (t) => {
    const program = `
      const election = new (require('interrex').Election)(settings);
      const work = () => new Promise(() => election.stop().then(() => console.log('stopped')));
      election.start().then(() => election.withLock('key', work));`;
    const { code, lines } = await run(t, program, options({ drainLimit: 20 })).ended();
    assert.deepEqual({ code, lines }, { code: 0, lines: ['stopped'] });
  });

  it('bad arguments are named', async (t) => {
    const election = await started(t, options());
    for (const [message, ...call] of [
      [/key is 7/, 7, never],
      [/key/, '', never],
      [/key/, 'a\nb', never],
      [/key/, 'a\0b', never],
      [/key/, 'k'.repeat(1025), never],
      [/takes a function/, 'key'],
      [/wait is -1/, 'key', never, { wait: -1 }],
      [/wait is NaN/, 'key', never, { wait: NaN }],
      [/no option "timeout"/, 'key', never, { timeout: 1 }],
    ])
      await assert.rejects(election.withLock(...call), { name: 'TypeError', message });
    await assert.rejects(open(t, options()).withLock('key', never), { code: 'STOPPED' });
  });

  it('a need that no lease can meet warns once', async (t) => {
    const election = await started(t, options());
    const checks = (lock) => [lock.check(1), lock.check(120_000), lock.check(120_000)];
    assert.deepEqual(await election.withLock('key', checks), { value: [true, false, false] });
    await election.stop();
    const warnings = election.log.filter(([event]) => event === 'warning');
    assert.deepEqual(
      warnings.map(([, { code, option }]) => [code, option]),
      [['CONFIG', 'timeout']],
    );
  });

  it("a test election has locks, which its leadership's loss leaves alone", async (t) => {
    const election = new TestElection();
    t.after(() => election.stop());
    const { signal } = await election.elect();
    const result = await election.withLock('key', async (lock) => {
      await Promise.all([once(signal, 'abort'), election.depose()]);
      return [lock.check(), current().leadership === lock, await election.withLock('key', never)];
    });
    assert.deepEqual(result, { value: [true, true, null] });
  });
});

onMedium('local', (place) => {
  it('refuses a lock by name', async (t) => {
    const election = await started(t, { name: freshName(), url: place.url });
    await assert.rejects(election.withLock('key', never), {
      code: 'UNSUPPORTED',
      message: /^local: does not support locks/,
    });
  });
});

it('many keys at once reach the store in turns, and are all held together', async (t) => {
  const KEYS = 200;
  const server = await startRedis();
  const port = Number(new URL(server.url).port);
  let withheld = null;
  let resume;
  let resumed = Promise.resolve();
  const proxy = net.createServer((client) => {
    const store = net.connect(port, '127.0.0.1').on('error', () => client.destroy());
    store.pipe(client).on('close', () => store.destroy());
    client.on('error', () => store.destroy());
    client.on('data', async (bytes) => {
      withheld?.push(bytes);
      await resumed;
      store.write(bytes);
    });
  });
  await once(proxy.listen(0, '127.0.0.1').unref(), 'listening');
  const url = `redis://127.0.0.1:${proxy.address().port}`;
  const election = await started(t, { name: freshName(), url, ...PATIENT });
  t.after(() => (proxy.close(), server.stop()));
  await election.whenLeader();

  withheld = [];
  resumed = new Promise((resolve) => (resume = resolve));
  let held = 0;
  const work = () => (held++, until(() => held === KEYS, 'all are held').then(() => 'done'));
  const results = Array.from({ length: KEYS }, (_, key) => election.withLock(`k${key}`, work));
  const asked = () => new Set(String(Buffer.concat(withheld)).match(/\.lock\.k\d+\}/g)).size;
  await until(() => asked() > 0, 'a key is asked for');
  await sleep(200);
  const askedAtOnce = asked();
  resume();
  assert.deepEqual(await Promise.all(results), Array(KEYS).fill({ value: 'done' }));
  assert.ok(askedAtOnce <= 32, `${askedAtOnce} keys were asked for at once`);
});
