'use strict';
// Redis behind Sentinel and Redis Cluster, as ioredis and BullMQ are told of them: their settings lead an election to the same
// server.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { Election } = require('interrex');
const { urlOf } = require('../../../bindings/node/election/place.js');
const { acquainted, freshName, started } = require('../support/elections.js');
const { startNode, startRedis, startSentinel } = require('../support/redis.js');
const { Cluster, Redis, load } = require('../queues/libraries.js');

const IDLE = { lazyConnect: true, maxRetriesPerRequest: null };
const place = (redis) => urlOf({ name: 'sentinel', redis });

describe('Sentinel', () => {
  it('is told of in the settings of ioredis', () => {
    const sentinels = [{ host: 'a' }, { host: '::1', port: '7' }, { port: 8 }];
    const hosts = 'a:26379,[::1]:7,localhost:8';
    for (const [redis, url] of [
      [{ sentinels, name: 'main' }, `redis+sentinel://${hosts}/main/0`],
      [
        {
          sentinels,
          name: 'ma/in',
          db: 2,
          password: 'p@',
          sentinelPassword: 's&=',
          role: 'master',
        },
        `redis+sentinel://:p%40@${hosts}/ma%2Fin/2?sentinel_password=s%26%3D`,
      ],
      [
        new Redis({
          sentinels,
          name: 'main',
          sentinelUsername: 'u',
          sentinelPassword: 's',
          ...IDLE,
        }),
        `redis+sentinel://${hosts}/main/0?sentinel_username=u&sentinel_password=s`,
      ],
      [
        { sentinels, name: 'main', tls: {}, sentinelTLS: {}, enableTLSForSentinelMode: true },
        `rediss+sentinel://${hosts}/main/0`,
      ],
      [{ sentinels, name: 'main', tls: {} }, `redis+sentinel://${hosts}/main/0`],
    ])
      assert.equal(place(redis), url);
  });

  it('is refused by name where that would lead elsewhere', () => {
    const sentinels = [{ host: 'a' }];
    const refused = (redis, message, code = 'CONFIG') =>
      assert.throws(() => new Election({ name: 'sentinel', redis }), { message, code });
    refused({ sentinels }, /redis\.name is missing/);
    refused({ sentinels: [], name: 'main' }, /redis\.sentinels is an array: .*non-empty list/);
    refused({ sentinels: ['a'], name: 'main' }, /redis\.sentinels\[0\] is "a"/);
    refused({ sentinels: [{ host: '' }], name: 'main' }, /redis\.sentinels\[0\]\.host is empty/);
    refused({ sentinels: [{ port: 0 }], name: 'main' }, /redis\.sentinels\[0\]\.port is 0/);
    refused({ sentinels, name: 'main', role: 'slave' }, /redis\.role/, 'UNSUPPORTED');
    refused({ sentinels, name: 'main', natMap: {} }, /redis\.natMap/, 'UNSUPPORTED');
    refused({ sentinels, name: 'main', sentinelTLS: {} }, /redis\.sentinelTLS/, 'UNSUPPORTED');
  });

  it('leads everybody to one election, and promises what it can keep', async (t) => {
    const server = await startRedis({ password: 'p/w?' });
    t.after(() => server.stop());
    const sentinel = await startSentinel(server, { password: 's&w' });
    t.after(() => sentinel.stop());
    const settings = {
      sentinels: [{ host: '127.0.0.1', port: sentinel.port }],
      name: 'main',
      password: server.password,
      sentinelPassword: sentinel.password,
      maxRetriesPerRequest: null,
    };
    const { Queue } = load('bullmq-6').library;
    const queue = new Queue('work', { connection: settings });
    t.after(() => queue.close());
    await queue.waitUntilReady();
    const election = { name: freshName(), takeover: 'safe' };
    const members = await Promise.all(
      [
        {
          url: `redis+sentinel://:p%2Fw%3F@127.0.0.1:${sentinel.port}/main?sentinel_password=s%26w`,
        },
        { redis: new Redis({ ...settings, ...IDLE }) },
        { redis: queue.opts },
        { url: server.url },
      ].map((where) => started(t, { ...election, ...where })),
    );
    await acquainted(...members);
    assert.deepEqual(
      members.map(({ guarantee }) => guarantee),
      ['term', 'term', 'term', 'exclusive'],
    );
  });
});

describe('Redis Cluster', () => {
  it('is told of by a client of ioredis, or by its nodes', () => {
    const redisOptions = { username: 'u', password: 'p@', tls: {} };
    for (const [redis, url] of [
      [{ nodes: [{ host: 'a' }, { port: 7 }] }, 'redis+cluster://a:6379,localhost:7'],
      [
        new Cluster([{ host: 'a', port: 1 }, 'b:2', 'redis://c:3', 4], { lazyConnect: true }),
        'redis+cluster://a:1,b:2,c:3,localhost:4',
      ],
      [
        new Cluster([{ host: 'a' }], { lazyConnect: true, redisOptions }),
        'rediss+cluster://u:p%40@a:6379',
      ],
      [{ nodes: ['rediss://u:p%40@a', 'b'] }, 'rediss+cluster://u:p%40@a:6379,b:6379'],
      [
        new Cluster([{ host: 'a', password: 'p' }], { lazyConnect: true }),
        'redis+cluster://:p@a:6379',
      ],
    ])
      assert.equal(place(redis), url);
    const refused = (redis, message, code = 'CONFIG') =>
      assert.throws(() => new Election({ name: 'nodes', redis }), { message, code });
    refused({ nodes: [] }, /redis\.nodes is an array: .*non-empty list/);
    refused({ nodes: ['redis://:s3cret@a:b'] }, /redis\.nodes\[0\]/);
    refused({ nodes: ['a'], natMap: {} }, /redis\.natMap/, 'UNSUPPORTED');
    refused({ nodes: ['a'], keyPrefix: 'b' }, /option namespace/);
  });

  it('leads everybody to one election', async (t) => {
    const node = await startNode({ password: 'p/w?' });
    t.after(() => node.stop());
    const { port, password } = node;
    const election = { name: freshName() };
    const client = new Cluster([{ host: '127.0.0.1', port }], {
      lazyConnect: true,
      redisOptions: { password },
    });
    const members = await Promise.all(
      [
        { url: `redis+cluster://:p%2Fw%3F@127.0.0.1:${port}` },
        { redis: client },
        { redis: { nodes: [port], password } },
      ].map((where) => started(t, { ...election, ...where })),
    );
    await acquainted(...members);
    assert.equal(members[0].guarantee, 'term');
  });
});
