'use strict';
// A leader that is paused between its check and its write is refused by Redis itself, whatever its client.

const assert = require('node:assert/strict');
const { after, before, describe, it } = require('node:test');
const slotOf = require('cluster-key-slot');
const Redis = require('ioredis');
const { createClient } = require('redis');
const { FencedError, parse, print, redis, refusal } = require('interrex/fence');
const { run } = require('../support/child.js');
const { freshName, isStopped, leading, started, until } = require('../support/elections.js');
const { startRedis } = require('../support/redis.js');

const INCARNATION = '0123456789abcdef0123456789abcdef';
const token = (term, incarnation = INCARNATION) => ({ term, incarnation });
const SET = "return redis.call('SET', KEYS[1], ARGV[1])";

// It leads, checks, and stops itself before it writes.
const WRITER = `
  const Redis = require('ioredis');
  const { Election } = require('interrex');
  const fence = require('interrex/fence');
  const election = new Election(settings.election);
  const client = new Redis(settings.port);
  const write = (value) => fence.redis.run(client, {
    resource: 'stock', token, script: settings.script, keys: ['{stock}'], args: [value],
  });
  let token;
  election.once('elected', async (leadership) => {
    ({ token } = leadership);
    console.log('wrote', await write('old'));
    if (leadership.check()) process.kill(process.pid, 'SIGSTOP');
    await write('stale').then(
      () => console.log('accepted'),
      (error) => console.log('refused', error.code, error.message),
    );
  });
  election.start();`;

describe('the fence of Redis', () => {
  let server;
  let client;
  before(async () => {
    server = await startRedis();
    client = new Redis(server.port);
  });
  after(async () => {
    client.disconnect();
    await server.stop();
  });

  const write = (resource, by, value) =>
    redis.run(client, { resource, token: by, script: SET, keys: [`{${resource}}`], args: [value] });

  it('refuses a leader that was stopped between its check and its write', async (t) => {
    const election = { name: freshName(), url: server.url, heartbeat: 50, timeout: 250 };
    const child = run(t, WRITER, { election, port: server.port, script: SET });
    await child.line('wrote');
    await until(() => isStopped(child.pid), 'it stopped itself');
    const successor = await started(t, election);
    const leadership = await successor.whenLeader();
    await write('stock', leadership.token, 'new');
    child.kill('SIGCONT');
    assert.match(await child.line('refused'), /^FENCED .*has seen a write of term \d+: the leader/);
    assert.equal(await client.get('{stock}'), 'new');
  });

  it('accepts the same token again and a greater one, and nothing else', async () => {
    await write('a', token(7), 1);
    await write('a', token(7), 2);
    await assert.rejects(write('a', token(6), 3), FencedError);
    await assert.rejects(write('a', token(7, INCARNATION.replace('0', 'f')), 4), {
      code: 'FENCED',
      message: /term 7 by another incarnation/,
    });
    assert.equal(await client.get('{a}'), '2');
    await write('a', token(8), 5);
    await assert.rejects(write('a', token(7), 6), { name: 'FencedError' });
    assert.equal(await client.get('{a}'), '5');
  });

  // As a text, 10 is less than 9; as a double, 2^53 is 2^53 + 1.
  it('compares terms as numbers, up to the greatest', async () => {
    await write('b', token(9), 1);
    await write('b', token(10), 2);
    await write('b', token(Number.MAX_SAFE_INTEGER), 3);
    await assert.rejects(write('b', token(Number.MAX_SAFE_INTEGER - 1), 4), FencedError);
  });

  it('leaves KEYS and ARGV to the script behind it as they were', async () => {
    const script = '#!lua flags=allow-oom\nreturn {#KEYS, #ARGV, unpack(KEYS)}';
    const said = await redis.run(client, {
      resource: 'c',
      token: token(1),
      script,
      keys: ['{c}1', '{c}2'],
      args: ['x'],
    });
    assert.deepEqual(said, [2, 1, '{c}1', '{c}2']);
  });

  it('takes a client of node-redis, too', async (t) => {
    const other = await createClient({ url: server.url }).connect();
    t.after(() => other.close());
    const by = (term) => ({
      resource: 'n',
      token: token(term),
      script: SET,
      keys: ['{n}'],
      args: [term],
    });
    assert.equal(await redis.run(other, by(2)), 'OK');
    await assert.rejects(redis.run(other, by(1)), FencedError);
    assert.equal(await client.get('{n}'), '2');
  });

  it('is raised without a script, before a new leader reads', async () => {
    await write('f', token(7), 'old');
    await redis.run(client, { resource: 'f', token: token(8) });
    await assert.rejects(write('f', token(7), 'stale'), FencedError);
  });

  it('a register that was evicted or flushed begins anew with the next write, whose ever it is', async () => {
    await write('d', token(8), 'new');
    await client.del(redis.key('d'));
    await write('d', token(7), 'stale');
    assert.equal(await client.get('{d}'), 'stale');
    await write('d', token(8), 'new');
    await assert.rejects(write('d', token(7), 'stale'), FencedError);
  });

  it("a new leader is accepted after the election's own store was wiped", async (t) => {
    const store = await startRedis();
    t.after(() => store.stop());
    const election = await leading(t, { name: freshName(), url: store.url });
    const { token: old } = election;
    await write('w', old, 'old');
    await store.command('FLUSHALL');
    await until(() => election.token && election.term !== old.term, 'it leads anew');
    await write('w', election.token, 'new');
    await assert.rejects(write('w', old, 'stale'), FencedError);
  });

  it('says what is wrong where the register holds something else', async () => {
    await client.set(redis.key('e'), '5');
    await assert.rejects(write('e', token(1), 1), /should be a register of fencing tokens/);
    await client.del(redis.key('e'));
    await client.lpush(redis.key('e'), '5');
    await assert.rejects(write('e', token(1), 1), /WRONGTYPE/);
    assert.equal(await client.get('{e}'), null);
    await assert.rejects(client.eval(redis.lua, 1, 'e', '7'), /must be a register.*fencing token/);
    await assert.rejects(client.eval(redis.lua, 0), /must be a register.*fencing token/);
  });

  it('the register is on the hash slot of the resource', () => {
    for (const resource of ['stock', '{app}:stock', 'a{b', 'x{tag}y{other}'])
      assert.equal(slotOf(redis.key(resource)), slotOf(resource), resource);
    assert.equal(redis.key('stock'), '{stock}:interrex:fence');
    assert.equal(redis.key('{app}:stock'), '{app}:stock:interrex:fence');
    for (const resource of ['', undefined, 'a}b', '{}a'])
      assert.throws(() => redis.key(resource), { code: 'CONFIG' });
  });
});

describe('a token', () => {
  it('is one text, and back', () => {
    assert.equal(print(token(7)), `7-${INCARNATION}`);
    assert.deepEqual(parse(`7-${INCARNATION}`), token(7));
    for (const text of [
      '',
      '7',
      `0-${INCARNATION}`,
      `7-${INCARNATION}0`,
      `9007199254740992-${INCARNATION}`,
    ])
      assert.equal(parse(text), null);
  });

  it('that is none is refused before anything is written', () => {
    assert.throws(() => print(null), { code: 'NOT_LEADER' });
    for (const it of [
      undefined,
      7,
      {},
      token('x'),
      token(NaN),
      token(1.5),
      token(-1),
      token(1, '7'),
    ])
      assert.throws(() => print(it), {
        code: 'CONFIG',
        message: /it must be the token of a leadership/,
      });
  });

  it('a refusal is recognized with the colon that Valkey GLIDE adds', () => {
    const refused = refusal(new Error('FENCED: x has seen more'));
    assert.ok(refused instanceof FencedError);
    assert.equal(refused.message, 'x has seen more');
  });

  it('an error that is no refusal stays what it was', () => {
    const error = new Error('READONLY You can not write');
    assert.equal(refusal(error), error);
    const wrapped = new Error('query failed', { cause: new Error('FENCED x has seen more') });
    assert.ok(refusal(wrapped) instanceof FencedError);
    assert.equal(refusal(wrapped).cause, wrapped);
  });
});
