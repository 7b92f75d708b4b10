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
const { run } = require('../support/child.js');
const { freshName, isStopped, open, started, until } = require('../support/elections.js');
const { onMedia, onMedium } = require('../support/media.js');
const { startNode, startRedis } = require('../support/redis.js');
const { oneOf } = require('../support/share.js');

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
  })).catch(({ code, reason, value }) => console.log('result', code, reason, value));`;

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
async function leftIn({ server, directory }, medium, name) {
  const list = {
    redis: () => server.command('KEYS', '*'),
    postgres: () => server.say('SELECT name FROM interrex_ledger'),
    local: () =>
      fs.readdirSync(path.join(directory, 'interrex')).map(decodeURIComponent).join('\n'),
    etcd: () => server.say('get', '--prefix', '--keys-only', ''),
  };
  return (await list[medium]()).split('\n').filter((line) => line.includes(`${name}.lock.`));
}

/** By its second renewal, a holder has greeted whoever began to watch for its exit. */
async function renewedTwice({ server }, medium, lock) {
  const beats = new Set();
  const beat = () =>
    medium === 'redis'
      ? server.command('HGET', `interrex:{${lock}}`, 'beat')
      : server.say(`SELECT beat FROM interrex_ledger WHERE name = '${lock}'`);
  await until(async () => beats.add(await beat()).size > 2, 'two renewals');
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

onMedia(oneOf(['redis', 'postgres', 'local'], 'redis'), (place, medium) => {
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
    if (medium !== 'local') await renewedTwice(place, medium, `${same.name}.lock.key`);
    holder.kill('SIGKILL');
    assert.deepEqual(await waiting, { value: 'mine' });
    await until(async () => (await leftIn(place, medium, same.name)).length === 0, 'it is deleted');
  });

  it('lock() holds until it is released, and lockHolder() says who does', async (t) => {
    const same = options();
    const [mine, other] = [await started(t, { ...same, label: 'web-4' }), await started(t, same)];
    const lock = await mine.lock('tenant/7');
    assert.deepEqual(
      [lock.check(), current(), await other.lock('tenant/7')],
      [true, undefined, null],
    );
    const holder = await mine.lockHolder('tenant/7');
    assert.match(holder.id, /^[0-9a-f]{32}$/);
    const asked = Array.from({ length: 40 }, () => other.lockHolder('tenant/7'));
    assert.deepEqual(await Promise.all(asked), Array(40).fill({ id: holder.id, label: 'web-4' }));
    await lock[Symbol.asyncDispose]();
    assert.deepEqual([lock.check(), lock.signal.aborted], [false, true]);
    const next = await mine.lock('tenant/7');
    await lock.release();
    assert.ok(next.check() && next.term > lock.term);
    await next.release();
    assert.equal(await other.lockHolder('tenant/7'), null);
    await until(async () => (await leftIn(place, medium, same.name)).length === 0, 'it is deleted');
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

onMedia(oneOf(['redis', 'postgres']), (place) => {
  const options = () => ({ name: freshName(), url: place.url, ...PATIENT });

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
    assert.equal(await holder.line('result'), 'LOST expired NOT_LEADER');
    assert.deepEqual(holder.lines.slice(1, 3), ['check false', 'write FENCED']);
    assert.equal(await client.get('{stock}'), 'new');
  });

  it('lockHolder() names a fast holder, but not a dead one for ever', async (t) => {
    const same = { ...options(), timeout: 1000 };
    const holder = run(t, HOLDER, same);
    await holder.line('holds');
    holder.kill('SIGKILL');
    const patient = await started(t, { ...same, ...PATIENT, label: 'web-4' });
    const ask = () => patient.lockHolder('fast');
    assert.equal((await patient.withLock('fast', ask, { takeover: 'fast' })).value.label, 'web-4');
    const election = await started(t, same);
    await until(async () => (await election.lockHolder('key')) === null, 'nobody is named');
  });

  it("the lease is the lock's own, or the election's timeout, or 15 s", async (t) => {
    for (const [timeout, given, leaseMs] of [
      [undefined, {}, 15_000],
      [60_000, {}, 60_000],
      [60_000, { lease: '600000' }, 600_000],
      [undefined, { takeover: 'fast' }, 1500],
    ]) {
      const lock = await (await started(t, { ...options(), timeout })).lock('key', given);
      await until(() => lock.remaining() > leaseMs / 2, 'it is renewed');
      assert.ok(lock.remaining() <= leaseMs);
      await lock.release();
    }
    const safe = await started(t, { ...options(), takeover: 'safe' });
    await assert.rejects(safe.lock('key', { takeover: 'fast' }), /its election's is safe/);
  });
});

onMedium('etcd', (place) => {
  it('callers in three processes lose no update, and leave nothing in the store', async (t) => {
    const name = await count(t, place.url, 1, { heartbeat: 100, timeout: 2000 });
    assert.deepEqual(await leftIn(place, 'etcd', name), []);
  });

  it("a fast lock cannot outlast its holder's presence", async (t) => {
    const election = await started(t, { name: freshName(), url: place.url, ...PATIENT });
    await assert.rejects(election.lock('key', { takeover: 'fast', lease: 61_000 }), /not exceed/);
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
    const run = () => election.withLock('key', nested);
    assert.deepEqual(await election.runOnce('key', 1, run, { overlap: 'skip' }), {
      value: { value: 'checked' },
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

  it('stop() waits for a release()', async (t) => {
    const election = await started(t, options({ drainLimit: 60_000 }));
    const lock = await election.lock('key');
    let hasStopped = false;
    const stopping = election.stop().then(() => (hasStopped = true));
    await until(() => election.role === 'stopped', 'it has left the election');
    assert.deepEqual([lock.draining.aborted, lock.check(), hasStopped], [true, true, false]);
    await Promise.all([lock.release(), stopping]);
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
      [/lease is 0/, 'key', never, { lease: 0 }],
      [/lease is Infinity/, 'key', never, { lease: Infinity }],
      [/lease is 15 ms.*three heartbeats/, 'key', never, { lease: 15 }],
      [/lease is 600001 ms/, 'key', never, { lease: 600_001 }],
      [/takeover is "safe"/, 'key', never, { takeover: 'safe' }],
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

it('a backend without locks refuses them by name', async (t) => {
  const election = open(t, { name: freshName(), url: 'host:a?self=a', transport: { send() {} } });
  const refusal = { code: 'UNSUPPORTED', message: /^host: does not support locks/ };
  await assert.rejects(election.withLock('key', never), refusal);
  await assert.rejects(election.lockHolder('key'), refusal);
});

onMedium('local', (place) => {
  it('callers that keep deleting and creating a lock exclude each other', async (t) => {
    const program = `
      const fs = require('node:fs');
      const election = new (require('interrex').Election)(settings.election);
      const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
      const work = async ({ term }) => {
        fs.appendFileSync(settings.file, term + '\\n');
        await pause(1);
        fs.appendFileSync(settings.file, term + '\\n');
      };
      election.start().then(async () => {
        for (let n = 0; n < 60; n++) {
          await election.withLock('key', work, { wait: Infinity });
          await Promise.all([election.lockHolder('key'), pause(Math.random() * 15)]);
        }
        await election.stop();
      });`;
    const election = { name: freshName(), url: place.url, ...PATIENT };
    const file = path.join(place.directory, 'terms');
    for (const child of [1, 2, 3].map(() => run(t, program, { election, file }))) {
      const { code, errors } = await child.ended();
      assert.equal(code, 0, errors);
    }
    const terms = fs.readFileSync(file, 'utf8').trim().split('\n').map(Number);
    assert.deepEqual(
      terms,
      terms.toSorted((a, b) => a - b),
    );
    assert.equal(new Set(terms).size, 180);
    assert.deepEqual(await leftIn(place, 'local', election.name), []);
  });

  it('a frozen holder keeps its lock, and a dead one is not named', async (t) => {
    const same = { name: freshName(), url: place.url, heartbeat: 20, timeout: 200 };
    const holder = run(t, HOLDER, same);
    await holder.line('holds');
    const election = await started(t, same);
    await election.lockHolder('key');
    holder.kill('SIGSTOP');
    assert.equal(await election.lock('key', { wait: 500, lease: 100, takeover: 'fast' }), null);
    holder.kill('SIGKILL');
    await holder.ended();
    assert.equal(await election.lockHolder('key'), null);
    assert.deepEqual(await election.withLock('key', (lock) => lock.remaining()), {
      value: Infinity,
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
