'use strict';
// Credentials that change: a function of the application's says who connects, and elections go on through every change.

const assert = require('node:assert/strict');
const { once } = require('node:events');
const { after, before, describe, it } = require('node:test');
const { Election } = require('interrex');
const { acquainted, freshName, open, until } = require('../support/elections.js');
const { startRedis } = require('../support/redis.js');

describe('credentials', () => {
  let redis;
  before(async () => {
    redis = await startRedis();
  });
  after(() => redis?.stop());

  const allow = (user) =>
    redis.command('ACL', 'SETUSER', user, 'on', `>${user}'s`, '~*', '&*', '+@all');
  const usersNow = async () =>
    (await redis.command('CLIENT', 'LIST'))
      .split('\n')
      .filter((line) => line.includes('name=interrex'))
      .map((line) => / user=(\S+)/.exec(line)[1]);
  // Elections of one namespace would share a connection, and with it the login.
  const alone = (t, credentials) =>
    open(t, { name: 'x', namespace: freshName(), url: redis.url, credentials });

  it('are renewed before their lifetime ends, and a leadership outlives them', async (t) => {
    for (const user of ['first', 'second']) await allow(user);
    let user = 'first';
    const name = freshName();
    const say = async () => ({ username: user, password: `${user}'s`, expiresInMs: 800 });
    const [a, b] = [1, 2].map(() =>
      open(t, { name, namespace: name, url: redis.url, credentials: say }),
    );
    await a.start();
    const { token } = await a.whenLeader();
    await b.start();
    assert.deepEqual(new Set(await usersNow()), new Set(['first']));
    user = 'second';
    await until(async () => !(await usersNow()).includes('first'), 'both go on as the second');
    await redis.command('ACL', 'DELUSER', 'first');
    await acquainted(a, b);
    const [[message]] = await Promise.all([once(b, 'message'), a.send('all', 'still here')]);
    assert.equal(message.data, 'still here');
    assert.deepEqual(a.token, token);
    assert.equal(a.metrics().reconnects + b.metrics().reconnects, 0);
  });

  it('are asked for again where there are none, or the server refuses them', async (t) => {
    await allow('late');
    const answers = [
      () => Promise.reject(new Error('the vault is sealed')),
      () => ({ username: 'late' }),
      () => ({ username: 'late', password: 'wrong' }),
    ];
    const right = () => ({ username: 'late', password: "late's" });
    const credentials = () => (answers.shift() ?? right)();
    const election = alone(t, credentials);
    await election.start();
    assert.deepEqual(new Set(await usersNow()), new Set(['late']));
    const errors = election.log.filter(([event]) => event === 'error').map(([, error]) => error);
    assert.deepEqual(
      errors.map(({ code }) => code),
      ['AUTH'], // one trouble
    );
    assert.equal(errors[0].message, 'credentials: the vault is sealed');
    assert.equal(answers.length, 0);
  });

  it('are asked for at each connect', async (t) => {
    await allow('again');
    let asked = 0;
    const credentials = () => {
      asked++;
      return { username: 'again', password: "again's" };
    };
    const election = alone(t, credentials);
    await election.start();
    const before = asked;
    const connected = once(election, 'connected');
    await redis.command('CLIENT', 'KILL', 'USER', 'again');
    await connected;
    await until(() => asked > before, 'it is asked for new ones');
    await election.stop();
    const stopped = asked;
    await election.start();
    assert.ok(asked > stopped);
  });

  it('are refused where they would do nothing', () => {
    const refused = (options, message) =>
      assert.throws(() => new Election({ name: 'x', ...options }), { code: 'CONFIG', message });
    refused(
      { url: 'memory:', credentials: () => ({ password: 'x' }) },
      /credentials .*has no authentication/,
    );
    refused(
      { url: redis.url, credentials: { password: 'x' } },
      /credentials is .* must be a function/,
    );
  });
});
