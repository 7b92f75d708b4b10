'use strict';
// ask() and handle(): a call runs at most once, on the leader, and always ends with its answer or a typed error.

const assert = require('node:assert/strict');
const { once } = require('node:events');
const { Readable } = require('node:stream');
const { describe, it } = require('node:test');
const { Election, InterrexError, current } = require('interrex');
const { run } = require('../support/child.js');
const { acquainted, freshName, open, started, until } = require('../support/elections.js');
const { onEveryMedium, onMedia, onMedium } = require('../support/media.js');
const { startProxy } = require('../support/proxy.js');
const { freePort } = require('../support/redis.js');
const { IN_FULL } = require('../support/share.js');

const aborted = (signal) => (signal.aborted ? null : once(signal, 'abort'));
const failureOf = (promise) => promise.then(assert.fail, (error) => error);

/** Members with the same handlers, of which the first leads. A handler's third argument is its member's index. */
async function members(t, options, handlers, count = 2) {
  const name = freshName();
  const all = [];
  for (let i = 0; i < count; i++) {
    const election = open(t, { name, ...(Array.isArray(options) ? options[i] : options) });
    for (const [call, handler] of Object.entries(handlers))
      election.handle(call, (payload, context) => handler(payload, context, i));
    await election.start();
    if (i === 0) await election.whenLeader();
    all.push(election);
  }
  await acquainted(...all);
  return all;
}

/** A handler that ends when the test says so. */
function gate() {
  const calls = [];
  const handler = (payload, context, member) =>
    new Promise((resolve) => calls.push({ ...context, payload, member, resolve }));
  return {
    calls,
    handler,
    begun: (count = 1) => until(() => calls[count - 1], 'the handler runs'),
  };
}

onEveryMedium((place) => {
  it('a standby, the leader and a hidden observer each get their answer from the leader', async (t) => {
    const echo = (payload, { from, leadership, signal }, member) => {
      assert.deepEqual([current().leadership, current().signal], [leadership, signal]);
      return { payload, from, member, term: leadership.term };
    };
    const [leader, standby] = await members(t, { url: place.url }, { echo });
    const hidden = await started(t, { url: place.url, name: leader.toJSON().name, hidden: true });
    const messages = [];
    for (const election of [leader, standby]) election.on('message', (it) => messages.push(it));
    for (const caller of [standby, leader, hidden]) {
      const answers = await Promise.all([1, 'ü', null].map((it) => caller.ask('echo', it)));
      const common = { from: caller.id, member: 0, term: leader.term };
      assert.deepEqual(
        answers,
        [1, 'ü', null].map((payload) => ({ payload, ...common })),
      );
    }
    assert.deepEqual(messages, []);
  });

  it('a handover waits for a handler, and new calls wait for the successor', async (t) => {
    const { calls, handler, begun } = gate();
    const [leader, standby] = await members(t, { url: place.url }, { slow: handler });
    const first = standby.ask('slow', 1);
    const { leadership, signal, resolve } = await begun();
    const stopping = leader.stop();
    await aborted(leadership.draining);
    const second = standby.ask('slow', 2);
    await standby.setMeta('a round trip later');
    assert.deepEqual([leadership.check(), signal.aborted, calls.length], [true, false, 1]);
    resolve('old');
    (await begun(2)).resolve('new');
    assert.deepEqual(await Promise.all([first, second, stopping]), ['old', 'new', undefined]);
    assert.deepEqual(
      calls.map(({ payload, member }) => [payload, member]),
      [
        [1, 0],
        [2, 1],
      ],
    );
  });

  it('a rolling deploy fails no call and repeats none, also of the member that stops', async (t) => {
    const options = { name: freshName(), url: place.url };
    const [runs, answers, live] = [[], [], []];
    let count = 0;
    async function join() {
      const election = open(t, options);
      election.handle('count', (n) => (runs.push(n), n));
      await election.start();
      const member = { election, isStopping: false };
      const keepAsking = async () => {
        while (!member.isStopping) {
          const n = count++;
          answers[n] = await election.ask('count', n).catch((error) => error.message);
        }
      };
      live.push(Object.assign(member, { asking: [keepAsking(), keepAsking()] }));
    }
    async function leave() {
      const member = live.shift();
      member.isStopping = true;
      await Promise.all([member.election.stop(), ...member.asking]);
    }
    await join();
    await join();
    for (let step = 0; step < 4; step++) {
      await join();
      const before = runs.length;
      await until(() => runs.length > before + 10, 'calls are answered');
      await leave();
    }
    for (const member of live) member.isStopping = true;
    await Promise.all(live.flatMap(({ asking }) => asking));
    const all = Array.from({ length: count }, (_, n) => n);
    assert.deepEqual(
      answers.filter((answer, n) => answer !== n),
      [],
    );
    assert.deepEqual(
      runs.toSorted((a, b) => a - b),
      all,
    );
  });
});

onMedia(['memory', 'postgres'], (place, medium) => {
  for (const [who, index] of [
    ['the leader', 0],
    ['a standby', 1],
  ]) {
    it(`on ${who}, each failure has its code and names its cause`, async (t) => {
      const limit = medium === 'postgres' ? 5869 : 65_504;
      const handlers = {
        size: (length) => 'x'.repeat(length - 2),
        nothing: (payload) => assert.equal(payload, undefined),
        bigint: () => 1n,
        text: () => Promise.reject('only text'),
        object: () => Promise.reject({ status: 401, request: { authorization: 's3cret' } }),
        long: () => Promise.reject(new RangeError('\u0001'.repeat(100_000))),
        fail() {
          throw Object.assign(new RangeError('no stock'), {
            code: 'E42',
            config: { key: 's3cret' },
          });
        },
      };
      const caller = (await members(t, { url: place.url }, handlers))[index];
      const refuses = (call, code, message) => assert.rejects(call, { code, message });
      assert.equal(await caller.ask('nothing'), undefined);
      assert.equal((await caller.ask('size', limit)).length, limit - 2);
      await refuses(caller.ask('size', limit + 1), 'TOO_LARGE', new RegExp(`answer.*${limit}`));
      await refuses(caller.ask('size', 'x'.repeat(limit)), 'TOO_LARGE', new RegExp(`${limit - 4}`));
      await refuses(
        caller.ask('size', 1n),
        'ERR_INVALID_ARG_VALUE',
        /payload cannot be serialized/,
      );
      await refuses(caller.ask('bigint'), 'HANDLER_FAILED', /answer cannot be serialized as JSON/);
      await refuses(caller.ask('text'), 'HANDLER_FAILED', /"text" failed: only text$/);
      await refuses(caller.ask('toString'), 'NO_HANDLER', /"toString" has no handler.*not started/);
      assert.equal((await failureOf(caller.ask('long'))).cause.name, 'RangeError');
      const { cause } = await failureOf(caller.ask('object'));
      assert.deepEqual(
        [cause.message, { ...cause }],
        ['an object without a message was thrown', { status: 401 }],
      );
      const error = await failureOf(caller.ask('fail'));
      assert.ok(error instanceof InterrexError);
      assert.deepEqual(
        [error.code, error.cause.name, error.cause.message, { ...error.cause }],
        ['HANDLER_FAILED', 'RangeError', 'no stock', { code: 'E42' }],
      );
    });

    it(`on ${who}, an abort and a timeout reach the handler's signal`, async (t) => {
      const { handler, begun } = gate();
      const caller = (await members(t, { url: place.url }, { slow: handler }))[index];
      const controller = new AbortController();
      const cancelled = caller.ask('slow', 1, { signal: controller.signal });
      const first = await begun();
      controller.abort(new Error('no longer needed'));
      await assert.rejects(cancelled, /no longer needed/);
      await aborted(first.signal);
      const late = failureOf(caller.ask('slow', 2, { timeout: 1000 }));
      const second = await begun(2);
      await aborted(second.signal);
      assert.match((await late).message, /within its timeout of 1000 ms; it may have run/);
      assert.deepEqual([first.signal.reason.code, (await late).code], ['CANCELLED', 'TIMEOUT']);
      for (const { resolve } of [first, second]) resolve();
    });
  }
});

onMedium('memory', (place) => {
  it('open calls are limited on the caller and on the leader', async (t) => {
    const { calls, handler, begun } = gate();
    const [leader, standby] = await members(t, { url: place.url }, { slow: handler });
    const asked = Array.from({ length: 1024 }, (_, n) => standby.ask('slow', n));
    await assert.rejects(standby.ask('slow'), { code: 'FULL', message: /member.*limit of 1024/ });
    await begun(1024);
    await assert.rejects(leader.ask('slow'), { code: 'FULL', message: /leader.*limit of 1024/ });
    for (const { resolve, payload } of calls) resolve(payload);
    assert.deepEqual(await Promise.all(asked), [...asked.keys()]);
  });

  it('a handler that outlasts the drain limit is aborted, and its outcome is unknown', async (t) => {
    const { calls, handler, begun } = gate();
    const options = { url: place.url, drainLimit: 20 };
    const [leader, standby] = await members(t, options, { slow: handler });
    const failure = failureOf(standby.ask('slow'));
    const { signal } = await begun();
    await leader.stop();
    assert.deepEqual([(await failure).code, signal.aborted], ['OUTCOME_UNKNOWN', true]);
    assert.equal(calls.length, 1);
  });

  it('without a leader a call waits, until its timeout or a stop', async (t) => {
    const options = { url: place.url, name: freshName() };
    const observer = await started(t, { ...options, candidate: false });
    await assert.rejects(observer.ask('hello', 1, { timeout: 20 }), {
      code: 'TIMEOUT',
      message: /reached no leader within its timeout of 20 ms; it was not started/,
    });
    const waiting = failureOf(observer.ask('hello'));
    await observer.stop();
    assert.equal((await waiting).code, 'STOPPED');
    await assert.rejects(observer.ask('hello'), { code: 'STOPPED' });
    await observer.start();
    const answer = observer.ask('hello');
    const leader = open(t, options);
    leader.handle('hello', () => 'at last');
    await leader.start();
    assert.equal(await answer, 'at last');
  });

  it('a member whose stop waited for a call is a candidate at its next start', async (t) => {
    const { handler, begun } = gate();
    const [leader, standby] = await members(t, { url: place.url }, { slow: handler });
    const answer = standby.ask('slow');
    const { resolve } = await begun();
    const stopping = standby.stop();
    await standby.setMeta(null).catch(() => {});
    resolve('still delivered');
    assert.deepEqual(await Promise.all([answer, stopping]), ['still delivered', undefined]);
    await leader.stop();
    await standby.start();
    assert.ok((await standby.whenLeader()).check());
  });

  it('a call from leader work runs here during a drain, which waits for that work', async (t) => {
    const [leader] = await members(t, { url: place.url }, { who: (_, __, member) => member });
    const { value } = await leader.tryLead(async ({ draining }) => {
      void leader.stop();
      await aborted(draining);
      await until(() => leader.history().join().includes('gives up'), 'the core drains');
      return leader.ask('who');
    });
    assert.equal(value, 0);
  });

  it('a signal that is first read after an abort is aborted, also in a copy of the context', async (t) => {
    const contexts = [];
    const handlers = {
      slow: (_, context) => new Promise((resolve) => contexts.push({ context, resolve })),
      quick() {},
    };
    const [leader] = await members(t, { url: place.url }, handlers, 1);
    const controller = new AbortController();
    const cancelled = failureOf(leader.ask('slow', 1, { signal: controller.signal }));
    const { context, resolve } = await until(() => contexts[0], 'the handler runs');
    controller.abort();
    await cancelled;
    await leader.ask('quick');
    await leader.ask('quick'); // the first may overtake the abort
    resolve();
    assert.equal({ ...context }.signal.reason.code, 'CANCELLED');
  });

  it('a thenable is awaited as part of its call, and a stream is refused', async (t) => {
    const handlers = {
      query: () => ({ then: (resolve) => resolve(current().leadership.term) }),
      stream: async () => Readable.from([]),
    };
    const [leader] = await members(t, { url: place.url }, handlers, 1);
    assert.equal(await leader.ask('query'), leader.term);
    await assert.rejects(leader.ask('stream'), { code: 'HANDLER_FAILED', message: /a stream/ });
  });

  it('a name has one handler, which can be removed', async (t) => {
    const [leader] = await members(t, { url: place.url }, {}, 1);
    const remove = leader.handle('a', () => 1);
    assert.throws(() => leader.handle('a', () => 2), { code: 'STATE', message: /"a" already has/ });
    remove();
    await assert.rejects(leader.ask('a'), { code: 'NO_HANDLER' });
    leader.handle('a', () => 3);
    remove();
    assert.equal(await leader.ask('a'), 3);
  });

  it('wrong arguments are refused by name', async (t) => {
    const [leader] = await members(t, { url: place.url }, {}, 1);
    for (const name of ['', 'a\n', 'x'.repeat(2049), 7, undefined]) {
      assert.throws(() => leader.handle(name, () => {}), { name: 'TypeError', message: /name/ });
      await assert.rejects(leader.ask(name), { name: 'TypeError', message: /name/ });
    }
    assert.throws(() => leader.handle('a'), /handle\(\) takes a function/);
    for (const options of [{ timeout: 0 }, { timeout: 'soon' }, { timeoutMs: 5 }, { signal: 1 }])
      await assert.rejects(leader.ask('a', 1, options), {
        name: 'TypeError',
        message: new RegExp(Object.keys(options)[0]),
      });
  });
});

const LEADER = `
  const election = new (require('interrex').Election)(settings).on('warning', () => {});
  election.handle('slow', () => (console.log('runs'), new Promise(() => {})));
  election.handle('block', () => (console.log('blocks'), Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)));
  election.start().then(() => election.whenLeader()).then(() => console.log('leads'));`;

onMedia(IN_FULL ? ['local', 'redis', 'postgres', 'etcd'] : ['redis'], (place, medium) => {
  async function beside(t, more) {
    const options = { name: freshName(), url: place.url, heartbeat: 100, timeout: 2000, ...more };
    const leader = run(t, LEADER, options);
    await leader.line('leads');
    const standby = open(t, { ...options, stallLimit: 0 });
    const runs = [];
    standby.handle('slow', (payload) => runs.push(payload));
    await standby.start();
    return { leader, standby, runs };
  }

  for (const signal of medium === 'redis' ? ['SIGKILL', 'SIGSTOP'] : ['SIGKILL']) {
    it(`after ${signal} in mid-call the outcome is unknown, and the call is not repeated`, async (t) => {
      const { leader, standby, runs } = await beside(t);
      const failure = failureOf(standby.ask('slow', 'first', { timeout: 600_000 }));
      await leader.line('runs');
      leader.kill(signal);
      assert.equal((await failure).code, 'OUTCOME_UNKNOWN');
      await standby.ask('slow', 'second');
      assert.deepEqual(runs, ['second']);
    });
  }

  if (medium !== 'redis') return;

  it('a call to a leader that is dead but not yet replaced waits for its successor', async (t) => {
    const { leader, standby, runs } = await beside(t, { takeover: 'safe' });
    leader.kill('SIGKILL');
    await leader.ended();
    const channels = async () => await place.server.command('PUBSUB', 'CHANNELS', '*:presence:*');
    await until(
      async () => String(await channels()).split(':presence:').length === 2,
      'it is gone',
    );
    await standby.ask('slow', 'once');
    assert.deepEqual(runs, ['once']);
  });

  it('a call that a blocked leader never saw goes to its successor', async (t) => {
    const { leader, standby, runs } = await beside(t, { stallLimit: 1000 });
    const blocking = failureOf(standby.ask('block'));
    await leader.line('blocks');
    await standby.ask('slow', 'moved');
    assert.deepEqual([runs, (await blocking).code], [['moved'], 'OUTCOME_UNKNOWN']);
  });

  it('an answer that was lost with a connection is recovered', async (t) => {
    const proxy = await startProxy(t, place.server.port);
    const { calls, handler, begun } = gate();
    const urls = [{ url: place.url }, { url: `redis://127.0.0.1:${proxy.port}` }];
    const [leader, standby] = await members(t, urls, { slow: handler });
    const answer = standby.ask('slow');
    const { resolve } = await begun();
    proxy.silence();
    resolve('kept');
    await leader.setMeta('the answer has left');
    await leader.setMeta('for certain');
    proxy.restore();
    assert.deepEqual([await answer, calls.length], ['kept', 1]);
  });
});

describe('other backends', () => {
  it('peers://', async (t) => {
    const hosts = [];
    for (let i = 0; i < 3; i++) hosts.push(`127.0.0.1:${await freePort()}`);
    const name = freshName();
    const all = hosts.map((self) => open(t, { name, url: `peers://${hosts}?self=${self}` }));
    for (const election of all) election.handle('who', () => election.id);
    await Promise.all(all.map((election) => election.start()));
    const answers = await Promise.all(all.map((election) => election.ask('who')));
    const { id } = all.find((election) => election.isLeader());
    assert.deepEqual(answers, [id, id, id]);
  });

  it('host: refuses by name', async () => {
    const election = new Election({ name: 'a', url: 'host:a?self=a', transport: { send() {} } });
    await assert.rejects(election.ask('a'), {
      code: 'UNSUPPORTED',
      message: /^host: .*no messages/,
    });
  });
});
