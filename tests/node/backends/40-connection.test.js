'use strict';
// The settings of a connection as people have them for their queues: they lead an election to the same server, or are refused
// by name. Nothing that was given is touched.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { Election } = require('interrex');
const { urlOf } = require('../../../bindings/node/election/place.js');
const { acquainted, freshName, started } = require('../support/elections.js');
const { startRedis } = require('../support/redis.js');
const { Redis, createClient, load } = require('../queues/libraries.js');

const IDLE = { lazyConnect: true, retryStrategy: null, maxRetriesPerRequest: null };
const place = (redis, more) => urlOf({ name: 'connection', redis, ...more });

describe('the settings of a connection', () => {
  it('of ioredis, Bull and BullMQ mean the same here', () => {
    const queueOptions = { connection: { host: 'queue', ...IDLE }, prefix: '{app}' };
    for (const [redis, url, more] of [
      [
        { host: 'a', port: '6380', db: '2', family: 6, enableReadyCheck: false, ...IDLE },
        'redis://a:6380/2?family=6',
      ],
      [{ port: 6380 }, 'redis://localhost:6380/0'],
      [{ host: '::1', username: 'a:b', password: 'p/ü' }, 'redis://a%3Ab:p%2F%C3%BC@[::1]:6379/0'],
      [
        { host: 'a', tls: undefined, sentinels: null, username: '', password: '' },
        'redis://a:6379/0',
      ],
      [
        { url: 'redis://u:p%2F@a:1/3?family=6', host: 'b', ...IDLE },
        'redis://u:p%2F@a:1/3?family=6',
      ],
      [{ url: 'redis://[::1]', password: 'p', db: 4 }, 'redis://:p@[::1]:6379/4'],
      [queueOptions, 'redis://queue:6379/0'],
      [{ host: 'a', tls: {} }, 'rediss://a:6379/0'],
      [{ url: 'rediss://:p@a' }, 'rediss://:p@a:6379/0'],
      [new Redis('rediss://:p@a', IDLE), 'rediss://:p@a:6379/0'],
      [{ redis: { host: 'bull' } }, 'redis://bull:6379/0'],
      [new Redis('redis://:p@a:6380/5', IDLE), 'redis://:p@a:6380/5'],
      [
        new Redis({ keyPrefix: 'shop:', ...IDLE }),
        'redis://localhost:6379/0',
        { namespace: 'shop' },
      ],
    ])
      assert.equal(place(redis, more), url);
  });

  it('may name a Unix socket', () => {
    assert.equal(
      place({ path: '/run/a b/redis.sock', password: 'p' }),
      'redis+socket://:p@/run/a%20b/redis.sock?db=0',
    );
    assert.equal(place(new Redis('/run/redis.sock', IDLE)), 'redis+socket:///run/redis.sock?db=0');
  });

  it('that would lead elsewhere are refused by name, and a password is never told', () => {
    const refused = (redis, message, code = 'CONFIG') =>
      assert.throws(
        () => new Election({ name: 'connection', redis }),
        (error) => {
          assert.match(error.message, message);
          assert.doesNotMatch(error.message, /s3cret/);
          return error.code === code;
        },
      );
    const UNSUPPORTED = 'UNSUPPORTED';
    refused({ host: 'a', Connector: class {} }, /redis\.Connector/, UNSUPPORTED);
    refused(createClient(), /not an ioredis client/);
    refused({ host: 'a', keyPrefix: 'shop:' }, /redis\.keyPrefix is "shop:".* option namespace/);
    refused({ url: 'postgres://u:s3cret@a' }, /redis\.url \(\*\*\*\) must be redis:/);
    refused({ url: undefined }, /redis\.url is undefined/);
    refused({ connection: undefined }, /redis is undefined/);
    // Whoever says where the server is in other words must not be led to the default.
    refused(
      { hostname: 'a' },
      /redis\.hostname does not identify the server.*redis\.host is missing/,
    );
    refused({ host: 'a', family: 5 }, /family must be 4/);
    refused({ host: 'a', family: 'IPv4' }, /redis\.family .* 4, 6, or 0/);
    refused({ host: 'a', prot: 1 }, /did you mean "redis\.port"/);
  });

  it('lead to one election, whoever gives them in which form; a client stays as it was', async (t) => {
    const server = await startRedis({ password: 'p/w?' });
    t.after(() => server.stop());
    const { port, password } = server;
    const settings = { host: '127.0.0.1', port, password, db: 2, maxRetriesPerRequest: null };
    const client = new Redis({ ...settings, ...IDLE });
    const listeners = () => client.eventNames().map((it) => [it, client.listeners(it)]);
    const own = listeners();
    const { Queue } = load('bullmq-6').library;
    const queue = new Queue('work', { connection: settings });
    t.after(() => queue.close());
    const name = freshName();
    const members = await Promise.all(
      [
        { url: `${server.url}/2` },
        { redis: settings },
        { redis: client },
        { redis: queue.opts },
      ].map((where) => started(t, { name, ...where })),
    );
    await acquainted(...members);
    assert.equal(client.status, 'wait', 'it was not connected');
    assert.deepEqual(listeners(), own);
  });
});
