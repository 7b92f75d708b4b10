'use strict';
// Candidate, where node-raft-redis was: what that package offers, in its order, and whole programs that use it.

const assert = require('node:assert/strict');
const path = require('node:path');
const { after, before, describe, it } = require('node:test');
const { InterrexError } = require('interrex');
const { Candidate } = require('interrex/compat/node-raft-redis');
const { candidateOn, cluster, freshKind, told } = require('../support/candidates.js');
const { run, runFile } = require('../support/child.js');
const { next, open, started, until } = require('../support/elections.js');
const { startRedis } = require('../support/redis.js');

const ID = /^[0-9a-f]{32}$/;

let server;
before(async () => (server = await startRedis()));
after(() => server.stop());

const at = () => ({ host: '127.0.0.1', port: server.port });

describe('what it offers:', () => {
  it('one leader, of whom all know, and the order of events', async (t) => {
    const { leader, followers } = await cluster(t, server, 3);
    assert.match(leader.id, ID);
    assert.equal(leader.state, 'leader');
    assert.ok(Number.isSafeInteger(leader.currentTerm) && leader.currentTerm > 0);
    assert.deepEqual(told(leader, 'elected', 'defeated', 'statechange').slice(-2), [
      ['elected'],
      ['statechange', 'leader'],
    ]);
    assert.deepEqual(told(leader, 'defeated'), []);
    for (const follower of followers) {
      assert.equal(follower.state, 'follower');
      assert.equal(follower.currentTerm, leader.currentTerm);
      assert.deepEqual(told(follower, 'elected', 'defeated', 'statechange'), [
        ['statechange', 'candidate'],
        ['defeated', leader.id],
        ['statechange', 'follower'],
      ]);
    }
  });

  it('start resolves on the first role, again the same; before it, it is nobody', async (t) => {
    const candidate = candidateOn(t, server, { kind: freshKind() });
    assert.equal(candidate.id, '');
    assert.equal(candidate.state, 'follower');
    assert.equal(candidate.currentTerm, 0);
    assert.deepEqual(await candidate.getInstances(), []);
    assert.equal(await candidate.getLeader(), undefined);
    const start = candidate.start();
    assert.equal(candidate.start(), start);
    await start;
    assert.equal(candidate.state, 'leader');
    assert.equal(candidate.start(), start);
  });

  it('instances, the leader and what they say of themselves', async (t) => {
    const kind = freshKind();
    const first = candidateOn(t, server, { kind, meta: { some: 1 } });
    await first.start();
    const second = candidateOn(t, server, { kind });
    await second.start();
    const byId = (a, b) => (a.id < b.id ? -1 : 1);
    const expected = [
      { id: first.id, meta: { some: 1 }, state: 'leader' },
      { id: second.id, meta: '', state: 'follower' },
    ].sort(byId);
    for (const candidate of [first, second]) {
      await until(
        async () => (await candidate.getInstances()).length === 2,
        'both are seen, self included',
      );
      assert.deepEqual((await candidate.getInstances()).sort(byId), expected);
      assert.deepEqual(await candidate.getLeader(), {
        id: first.id,
        meta: { some: 1 },
        state: 'leader',
      });
    }
    assert.deepEqual(first.meta, { some: 1 });
    assert.deepEqual(await first.getMeta(), { some: 1 });
    assert.equal(second.getMeta(), '');
    await second.setMeta({ other: [2] });
    assert.deepEqual(second.meta, { other: [2] });
    await until(
      async () => (await first.getInstances()).some(({ meta }) => meta.other?.[0] === 2),
      'the first sees it',
    );
  });

  it('reelect, also as stepdown: elected again or defeated by the winner', async (t) => {
    const { leader, followers } = await cluster(t, server, 2);
    const [follower] = followers;
    leader.log.length = 0;
    const won = next(follower, 'elected');
    const lost = next(leader, 'defeated');
    await leader.reelect();
    assert.notEqual(leader.state, 'leader');
    await won;
    assert.deepEqual(await lost, [follower.id]);
    await until(() => leader.state === 'follower', 'it follows');
    assert.deepEqual(told(leader, 'elected', 'defeated', 'statechange'), [
      ['statechange', 'candidate'],
      ['defeated', follower.id],
      ['statechange', 'follower'],
    ]);
    await leader.reelect(); // not the leader: nothing happens
    assert.equal(follower.state, 'leader');
    // Both rest by now, so that either may be the next.
    const one = Promise.race([next(leader, 'elected'), next(follower, 'elected')]);
    const { currentTerm } = follower;
    await follower.stepdown();
    await one;
    const states = () => [leader.state, follower.state].sort();
    await until(() => states().join() === 'follower,leader', 'one leads, one follows');
    const winner = leader.state === 'leader' ? leader : follower;
    assert.ok(winner.currentTerm > currentTerm);

    const alone = candidateOn(t, server, { kind: freshKind() });
    await alone.start();
    const again = next(alone, 'elected');
    await alone.reelect();
    await again;
    assert.equal(alone.state, 'leader');
    assert.deepEqual(told(alone, 'defeated'), []);
  });

  it('messages to followers, leader, one, all; never to oneself', async (t) => {
    const { leader, followers, all } = await cluster(t, server, 3);
    const [first, second] = followers;
    await leader.messageFollowers('to followers');
    await leader.messageLeader('to myself');
    await leader.messageAll({ to: 'all' });
    await leader.messageTo(first.id, ['to', 'first']);
    await leader.messageTo(leader.id, 'to myself');
    await first.messageLeader('to leader');
    await first.messageAll('to all');
    await first.messageTo(leader.id, 'to one');
    await first.messageFollowers('to followers');
    for (const sender of [leader, first]) await sender.messageAll('end');
    await until(
      () =>
        all.every(
          (candidate) =>
            candidate.log.filter(([event, data]) => event === 'message' && data.message === 'end')
              .length === (candidate === second ? 2 : 1),
        ),
      'everything arrived',
    );
    const received = (candidate, sender) =>
      candidate.log
        .filter(([event, data]) => event.startsWith('message') && data.from === sender.id)
        .map(([event, { message }]) => [event.replace('message', ''), message])
        .filter(([, message]) => message !== 'end');
    assert.deepEqual(received(leader, first), [
      ['', 'to leader'],
      [':from:follower', 'to leader'],
      ['', 'to all'],
      ['', 'to one'],
      [':from:follower', 'to one'],
    ]);
    assert.deepEqual(received(leader, leader), []);
    assert.deepEqual(received(first, leader), [
      ['', 'to followers'],
      [':from:leader', 'to followers'],
      ['', { to: 'all' }],
      [':from:leader', { to: 'all' }],
      ['', ['to', 'first']],
      [':from:leader', ['to', 'first']],
    ]);
    assert.deepEqual(received(first, first), []);
    assert.deepEqual(received(second, first), [
      ['', 'to all'],
      ['', 'to followers'],
    ]);
  });

  it('that nobody gets a message is no error; that it can be none, is', async (t) => {
    const { leader, followers } = await cluster(t, server, 2);
    await leader.messageTo('rqcpc6g0ncgi3mxtysyv1', 'an id of the old package');
    await leader.messageTo('0'.repeat(31) + '1', 'nobody');
    await leader.messageTo(undefined, 'nobody');
    const fresh = candidateOn(t, server, { kind: freshKind() });
    await fresh.messageAll('not started');
    await assert.rejects(leader.messageAll(1n), TypeError);
    await assert.rejects(leader.messageAll('x'.repeat(65536)), { code: 'TOO_LARGE' });
    const got = next(followers[0], 'message');
    await leader.messageFollowers(undefined);
    assert.deepEqual(await got, [{ message: undefined, from: leader.id }]);
  });

  it('a server by URL, the default kind, and refusals', async (t) => {
    const candidate = new Candidate({ redis: { url: server.url } });
    t.after(() => candidate.stop());
    await candidate.start();
    assert.equal(candidate.state, 'leader');
    const same = new Candidate({ redis: { ...at(), url: undefined }, kind: '' });
    t.after(() => same.stop());
    await same.start();
    assert.equal(same.state, 'follower');
    const config = (message) => (error) =>
      error instanceof InterrexError && error.code === 'CONFIG' && message.test(error.message);
    assert.throws(() => new Candidate(), config(/the options must be an object/));
    assert.throws(() => new Candidate({}), config(/redis/));
    assert.throws(() => new Candidate({ redis: at(), kin: 'a' }), config(/kin is not an option/));
    assert.throws(() => new Candidate({ redis: at(), kind: 7 }), config(/kind must be a string/));
    assert.throws(() => new Candidate({ redis: { url: undefined } }), config(/url is undefined/));
    assert.throws(() => new Candidate({ redis: { host: undefined } }), config(/host is undefined/));
    assert.throws(() => new Candidate({ redis: at(), meta: () => 1 }), config(/meta/));
  });

  it('candidate: false takes part without ever leading', async (t) => {
    const kind = freshKind();
    const observer = candidateOn(t, server, { kind, candidate: false });
    await observer.start();
    assert.equal(observer.state, 'follower');
    assert.equal(await observer.getLeader(), undefined);
    const leader = candidateOn(t, server, { kind });
    await leader.start();
    await until(async () => (await observer.getLeader())?.id === leader.id, 'it sees the leader');
    const message = next(leader, 'message:from:follower');
    await observer.messageLeader('hello');
    assert.equal((await message)[0].from, observer.id);
    await leader.stop();
    await until(async () => (await observer.getLeader()) === undefined, 'nobody leads');
    assert.deepEqual(told(observer, 'elected', 'defeated'), []);
  });

  it('is a member of an election of protocol quorum, and of no other', async (t) => {
    const kind = freshKind();
    const candidate = candidateOn(t, server, { kind });
    await candidate.start();
    const name = `node-raft-redis:${kind}`;
    const beside = await started(t, { name, url: server.url, protocol: 'quorum' });
    await until(async () => (await candidate.getInstances()).length === 2, 'it sees the other');
    assert.equal(candidate.election.token.term, beside.leader.term);
    // What is not from a Candidate has none of its words.
    await beside.send('all', 'no envelope');
    await beside.send('all', { to: 'all', message: 'an envelope' });
    await until(() => told(candidate, 'message').length > 0, 'it got one');
    assert.deepEqual(told(candidate, 'message'), [
      ['message', { message: 'an envelope', from: beside.id }],
    ]);
    const other = open(t, { name, url: server.url, protocol: 'lease' });
    const refused = next(other, 'error');
    other.start();
    assert.equal((await refused)[0].code, 'MISMATCH');
  });

  it('a listener that throws keeps no other event from being told', async (t) => {
    const child = run(
      t,
      `process.on('uncaughtException', ({ message }) => console.log('uncaught', message));
       const { Candidate } = require('interrex/compat/node-raft-redis');
       const candidate = new Candidate(settings);
       candidate.on('elected', () => { throw new Error('mine'); });
       candidate.on('statechange', (state) => console.log('state', state));
       candidate.start().then(() => candidate.stop());`,
      { redis: at(), kind: freshKind() },
    );
    assert.equal((await child.ended()).code, 0);
    assert.ok(child.lines.includes('uncaught mine'), child.lines.join());
    assert.ok(child.lines.includes('state leader'), child.lines.join());
  });
});

describe('programs that make the calls which that package documents:', () => {
  function program(t, name) {
    const kind = freshKind();
    const file = path.join(__dirname, '..', 'support', 'candidate-programs', `${name}.mjs`);
    return { kind, start: () => runFile(t, file, { KIND: kind, REDIS_PORT: server.port }) };
  }

  it('one that is driven by events', async (t) => {
    const { start } = program(t, 'roll-call');
    const leader = start();
    await leader.line('leads');
    const follower = start();
    const leaderId = await follower.line('follows');
    assert.match(leaderId, ID);
    assert.match(await leader.line('heard present'), ID);
    leader.kill('SIGTERM');
    assert.equal((await leader.ended()).code, 0);
    await follower.line('leads');
    follower.kill('SIGTERM');
    assert.equal((await follower.ended()).code, 0);
    for (const { errors } of [await leader.ended(), await follower.ended()])
      assert.equal(errors, '');
  });

  it('one that sends to every audience and changes its meta', async (t) => {
    const { kind, start } = program(t, 'warm-up');
    const observer = candidateOn(t, server, { kind, candidate: false });
    await observer.start();
    const through = (count) =>
      until(
        async () =>
          (await observer.getInstances()).filter(({ meta }) => meta.cache === 'warm').length ===
          count,
        `${count} have set their meta`,
      );
    const leader = start();
    await through(1);
    await leader.line('listening');
    await until(() => observer.getLeader(), 'the first one leads');
    const follower = start();
    assert.ok(Number(await follower.line('began cold among')) >= 2);
    const from = await leader.line('follower sent for-leader');
    assert.match(from, ID);
    assert.equal(await leader.line('note for-all'), from);
    await through(2);
    await follower.line('listening');
    await observer.messageTo(from, 'ping');
    assert.equal(await follower.line('note ping'), observer.id);
    for (const child of [leader, follower]) {
      child.kill('SIGTERM');
      const { code, errors } = await child.ended();
      assert.equal(code, 0, errors);
      assert.equal(errors, '');
    }
  });
});
