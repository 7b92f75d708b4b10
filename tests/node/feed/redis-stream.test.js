'use strict';
// redisStream on real servers: the cases that it shares with Python, the clients' settings, and faults.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { redisStream } = require('interrex/sources');
const { cases, checkpoints, collision } = require('../../sources/stream-cases.json');
const { Redis } = require('../queues/libraries.js');
const { until } = require('../support/elections.js');
const { drive, feedMemory, upTo } = require('../support/feeds.js');
const { startProxy } = require('../support/proxy.js');
const { startNode, startRedis, startSentinel } = require('../support/redis.js');

const host = '127.0.0.1';
const BASE = 1700000000000;
const toJobs = ({ fields }) => [{ name: 'event', data: Number(fields.n) }];
const numbers = (items) => items.flatMap(({ jobs }) => jobs.map(({ data }) => data));
const follow = (t, client, after, map = toJobs, memory) =>
  drive(t, redisStream(client, { key: 's' }, map), after, memory?.report, memory);
const lazy = (port, options) => new Redis({ host, port, lazyConnect: true, ...options });

async function setUp(t, start = startRedis, base = 0) {
  const server = await start();
  const redis = lazy(server.port, { disconnectTimeout: 0 }).on('error', () => {});
  t.after(() => {
    redis.disconnect();
    return server.stop();
  });
  const add = (first, last, key = 's', ...more) =>
    Promise.all(upTo(last, first).map((n) => redis.xadd(key, `${base + n}-0`, 'n', n, ...more)));
  const restore = () => server.kill().then(() => server.run());
  return { server, redis, add, restore };
}

describe('the shared cases', { timeout: 300_000 }, () => {
  for (const {
    name,
    base,
    isFrom07,
    isRewound = false,
    after,
    steps,
    stop,
    mayBeHidden = false,
    reads,
    position,
  } of cases)
    for (const isRunning of after === undefined && !isFrom07 ? [true, false] : [false])
      it(`${name}, ${isRunning ? 'while running' : 'at a start'}`, async (t) => {
        const { redis, add, restore } = await setUp(t, startRedis, base);
        await add(1, 3);
        if (steps.includes('restore')) await redis.save();
        await add(4, 5);
        const memory = feedMemory();
        let run = follow(t, redis, undefined, toJobs, memory);
        const stored = (await run.read(5))[4].position;
        for (const [command, ...words] of steps.map((step) => step.split(' '))) {
          if (command === 'add') await add(...words.map(Number));
          else if (command === 'restore') await restore();
          else if (command === 'other') await add(...words.map(Number), 's', 'on', 'other');
          else await redis.call(command, ...words);
        }
        if (isFrom07) memory.words = '';
        if (after !== undefined) run = follow(t, redis, after, toJobs, feedMemory());
        else if (!isRunning) run = follow(t, redis, stored, toJobs, memory);
        if (stop) {
          const error = await run.read(1).catch((thrown) => thrown);
          assert.match(error.message, new RegExp(stop));
          assert.notEqual(error.resumeAt, undefined);
          assert.equal(error.mayBeHidden, mayBeHidden);
          run = follow(t, redis, error.resumeAt ?? undefined);
        }
        const items = await run.read();
        assert.deepEqual(
          numbers(items),
          reads.flatMap(([first, last]) => upTo(last, first)),
        );
        if (position) assert.equal(items.at(-1)?.position ?? stored, position);
        assert.equal(memory.report.state.rewoundAt !== null, isRewound);
        if (items[0])
          assert.deepEqual(await follow(t, redis, items[0].position).read(), items.slice(1));
      });
});

describe('clients and faults', { concurrency: true, timeout: 120_000 }, () => {
  const strict = {
    keyPrefix: 'app:',
    enableOfflineQueue: false,
    commandTimeout: 200,
    socketTimeout: 200,
    stringNumbers: true,
    enableAutoPipelining: true,
  };
  const cluster = (port, options) =>
    new Redis.Cluster([{ host, port }], {
      lazyConnect: true,
      slotsRefreshTimeout: 9000,
      ...options,
    });
  const clients = {
    'strict settings': (t, { port }) => lazy(port, strict),
    '50 ms away': async (t, { port }) => lazy((await startProxy(t, port, 25)).port, strict),
    async Sentinel(t, server) {
      const sentinel = await startSentinel(server, {});
      t.after(() => sentinel.stop());
      return lazy(server.port, {
        ...strict,
        name: 'main',
        sentinels: [{ host, port: sentinel.port }],
      });
    },
    Cluster: (t, { port }) => cluster(port, strict),
    'Cluster with redisOptions': (t, { port }) => cluster(port, { redisOptions: strict }),
  };
  for (const [name, open] of Object.entries(clients))
    it(`${name}: it idles, reads, and leaves no connection`, async (t) => {
      const { server, redis, add } = await setUp(
        t,
        name.includes('Cluster') ? startNode : startRedis,
      );
      await redis.config('SET', 'cluster-announce-ip', host);
      const run = follow(t, await open(t, server));
      assert.deepEqual(await run.read(), [{ position: '0-0/0', jobs: [] }]);
      assert.deepEqual(await run.read(), []);
      await add(1, 600, 'app:s');
      assert.deepEqual(numbers(await run.read(600)), upTo(600));
      await run.read();
      await run.end();
      const others = async () => (await redis.client('LIST')).match(/ name= /g).length - 1;
      await until(async () => (await others()) === 0, 'its connections close');
    });

  it('it reads the database that the client has selected', async (t) => {
    const { redis, add } = await setUp(t);
    await add(1, 1);
    await redis.select(3);
    await add(2, 2);
    assert.deepEqual(numbers(await follow(t, redis).read()), [2]);
  });

  /** The feed has delivered five entries, of which the stream has lost two. */
  async function failedOver(t) {
    const site = await setUp(t, startRedis, BASE);
    const memory = feedMemory();
    await site.add(1, 3);
    await site.redis.save();
    await site.add(4, 5);
    const start = (after = `${BASE + 5}-0/5`) => follow(t, site.redis, after, toJobs, memory);
    const first = start('0');
    await first.read();
    await first.end();
    await site.restore();
    return { ...site, memory, start };
  }

  it('after a failover, a new entry before the position gets its job', async (t) => {
    const { add, memory, start } = await failedOver(t);
    const run = start();
    assert.deepEqual(await run.read(), []);
    await add(4, 4, 's', 'on', 'other');
    assert.deepEqual(numbers(await run.read(1)), [4]);
    assert.equal(memory.report.state.rewoundAt, null);
    assert.match(
      memory.warnings.join(),
      /^[^,]*gone back to \d+3-0, .* lost 2 entries up to \d+5-0/,
    );
  });

  for (const [what, change] of Object.entries({
    'the delivered ones were deleted': (redis) => redis.xdel('s', ...upTo(5).map((n) => BASE + n)),
    'the last one was deleted': (redis) => redis.xdel('s', BASE + 5),
    'a failover': (redis) => redis.rename('old', 's'),
  }))
    it(`a new entry with the digest of an earlier one gets its job after ${what}`, async (t) => {
      const { redis, add } = await setUp(t, startRedis, BASE);
      const memory = feedMemory();
      await add(1, 1);
      await add(2, 2, 's', 'pad', collision[0]);
      await add(3, 3);
      await redis.copy('s', 'old');
      await add(4, 5);
      const run = follow(t, redis, undefined, toJobs, memory);
      await run.read(5);
      await change(redis);
      await add(6, 6, 's', 'pad', collision[1]);
      await add(7, 7);
      assert.deepEqual(numbers(await run.read()), [6, 7]);
      assert.equal(memory.words.match(/mKJOnR/g).length, 2);
    });

  it('lost entries that return are not repeated, and end the problem', async (t) => {
    const { add, memory, start } = await failedOver(t);
    const run = start();
    for (const returned of [4, 5]) {
      assert.deepEqual(await run.read(), []);
      assert.notEqual(memory.report.state.rewoundAt, null);
      await add(returned, returned);
    }
    await until(() => memory.report.state.rewoundAt === null, 'the problem ends');
    await add(6, 6);
    assert.deepEqual(numbers(await run.read(1)), [6]);
  });

  it('a failover that version 0.7 has accepted needs no checkpoints', async (t) => {
    const { add, memory, start } = await failedOver(t);
    memory.words = '';
    memory.report.note({ origin: `${BASE + 1}-0 0  ${BASE + 5}-0/3` });
    await add(6, 7);
    assert.deepEqual(numbers(await start().read()), [6, 7]);
  });

  for (const trimmed of [0, 1, 2, 3])
    it(`a failover that lost 2 entries does not hide a trim of ${trimmed}`, async (t) => {
      const { redis, add, start } = await failedOver(t);
      const first = start();
      assert.deepEqual(await first.read(), []);
      await first.end();
      await add(6, 9);
      await redis.xtrim('s', 'MAXLEN', 4 - trimmed);
      if (trimmed === 0) return assert.deepEqual(numbers(await start().read()), [6, 7, 8, 9]);
      for (let reads = 0; reads < 2; reads++)
        await assert.rejects(start().read(1), new RegExp(`lost ${trimmed} of its unread`));
    });

  for (const after of [`${BASE + 5}-0/5`, '$'])
    it(`the entries before a start at ${after} become its checkpoints`, async (t) => {
      const { redis, add, restore } = await setUp(t, startRedis, BASE);
      const memory = feedMemory();
      await add(1, 3);
      await redis.save();
      await add(4, 5);
      const first = follow(t, redis, after, toJobs, memory);
      const start = { position: `${BASE + 5}-0/5`, jobs: [] };
      assert.deepEqual(await first.read(), after === '$' ? [start] : []);
      await first.end();
      await restore();
      await add(6, 7);
      const items = await follow(t, redis, `${BASE + 5}-0/5`, toJobs, memory).read();
      assert.deepEqual(numbers(items), [6, 7]);
    });

  it('it fails without the right to read backwards', async (t) => {
    const { redis, add } = await setUp(t);
    await add(1, 3);
    await redis.acl('SETUSER', 'default', '-xrevrange');
    await assert.rejects(follow(t, redis, '2-0/2', toJobs, feedMemory()).read(), /'xrevrange'/);
  });

  for (const [later, isRestarted] of [
    [0, false],
    [0, true],
    [2000, false],
    [2000, true],
  ])
    it(`counted entries that are lost are reported, after ${later} new ones${isRestarted ? ' and a restart' : ''}`, async (t) => {
      const { redis, add } = await setUp(t, startRedis, BASE);
      const memory = feedMemory();
      await add(1, 700);
      await redis.copy('s', 'old');
      await add(701, 900);
      let run = follow(t, redis, undefined, toJobs, memory);
      const [{ position }] = await run.read(1);
      // A restart could break the read of the next page, which is under way.
      await redis.rename('old', 's');
      await add(1001, 1000 + later);
      if (isRestarted) run = follow(t, redis, position, toJobs, memory);
      assert.deepEqual(numbers(await run.read()), [...upTo(700, 2), ...upTo(1000 + later, 1001)]);
      assert.notEqual(memory.report.state.sourceLostAt, null);
      assert.equal(memory.warnings.length, 1);
      assert.match(
        memory.warnings[0],
        new RegExp(`up to ${BASE + 900}-0 that the feed had counted`),
      );
    });

  it('counted entries that are lost are reported if others take their ids', async (t) => {
    const { redis, add } = await setUp(t);
    const memory = feedMemory();
    await add(1, 700);
    await redis.copy('s', 'old');
    await add(701, 900);
    const run = follow(t, redis, undefined, toJobs, memory);
    await run.read(1);
    await add(701, 900, 'old', 'on', 'other');
    await redis.rename('old', 's');
    assert.deepEqual(numbers(await run.read()), upTo(900, 2));
    assert.match(memory.warnings.join(), /up to 900-0 that the feed had counted/);
  });

  it('a return to a former primary that was trimmed repeats nothing', async (t) => {
    const { redis, add, memory, start } = await failedOver(t);
    await add(4, 4, 's', 'on', 'other');
    const [{ position }] = await start().read(1);
    await redis.del('s');
    await add(1, 6);
    await redis.xtrim('s', 'MAXLEN', 2);
    assert.deepEqual(numbers(await follow(t, redis, position, toJobs, memory).read()), [6]);
  });

  it('a key that gets its former name back repeats nothing', async (t) => {
    const { redis, add } = await setUp(t, startRedis, BASE);
    const memory = feedMemory();
    let position;
    for (const [n, key] of ['s', 'renamed', 's'].entries()) {
      if (n > 0) await redis.rename(key === 's' ? 'renamed' : 's', key);
      await add(2 * n + 1, 2 * n + 2, key);
      const run = drive(t, redisStream(redis, { key }, toJobs), position, memory.report, memory);
      const items = await run.read();
      assert.deepEqual(numbers(items), [2 * n + 1, 2 * n + 2]);
      ({ position } = items.at(-1));
      await run.end();
    }
    assert.deepEqual(memory.warnings, []);
  });

  it('a count that no trim explains is blamed on another copy', async (t) => {
    const { redis, add } = await setUp(t, startRedis, BASE);
    await add(1, 6);
    const error = await follow(t, redis, `${BASE + 5}-0/3`)
      .read(1)
      .catch((thrown) => thrown);
    assert.match(error.message, /or is another copy/);
    assert.match(error.advice, /its entries up to \d+5-0, even those without a job/);
  });

  it('its checkpoints are those of Python', async (t) => {
    const { redis } = await setUp(t);
    const memory = feedMemory();
    await redis.xadd('s', '1-0', 'n', 1, 'é', Buffer.from([0xff, 0xe2, 0x82]));
    await redis.xadd('s', '2-0', 'n', 2);
    await follow(t, redis, undefined, toJobs, memory).read();
    assert.equal(memory.words, checkpoints);
  });

  it('a page of large entries is short', async (t) => {
    const { redis } = await setUp(t);
    for (const n of upTo(20)) await redis.xadd('s', '*', 'n', n, 'body', 'x'.repeat(2 ** 20));
    await redis.config('SET', 'client-output-buffer-limit', 'normal 10mb 0 0');
    assert.deepEqual(numbers(await follow(t, redis).read()), upTo(20));
  });

  it('a silent server is named, and an abort does not wait for it', async (t) => {
    const proxy = await startProxy(t, (await setUp(t)).server.port);
    const [idle, connecting, aborted] = upTo(3).map(() => follow(t, lazy(proxy.port)));
    await idle.read();
    proxy.silence();
    await Promise.all([
      ...[idle, connecting].map((run) =>
        assert.rejects(run.read(1), /"s" did not answer for 10 s/),
      ),
      assert.rejects(aborted.read(), { name: 'AbortError' }),
      aborted.end(),
    ]);
  });

  it('a failure gives its cause', async (t) => {
    const { server, redis } = await setUp(t);
    const fails = (pattern, client = redis) => assert.rejects(follow(t, client).read(), pattern);
    await redis.set('s', 'text');
    await fails(/cannot read the Redis Stream "s": WRONGTYPE/);
    await fails(/WRONGPASS/, lazy(server.port, { username: 'nobody', password: 'wrong' }));
    await redis.acl('SETUSER', 'default', '-xinfo');
    await fails(/NOPERM.*xinfo/);
    const sentinels = [{ host, port: server.port }];
    await server.kill();
    await fails(/ECONNREFUSED/);
    await fails(/sentinels are unreachable/, lazy(server.port, { name: 'main', sentinels }));
    await fails(/cannot read/, cluster(server.port));
  });

  it('an entry has its time, and a failure of toJobs has the position that skips it', async (t) => {
    const { redis } = await setUp(t);
    const ids = [await redis.xadd('s', '*', '__proto__', 'é'), await redis.xadd('s', '*', 'n', 2)];
    const cause = new Error('no');
    const feedPosition = `${ids[0]}/1`;
    const mapped = (map) => follow(t, redis, undefined, map).read();
    await assert.rejects(
      mapped(() => Promise.reject(cause)),
      { cause, feedPosition },
    );
    await assert.rejects(
      mapped(() => {}),
      { message: /return an array/, feedPosition },
    );
    assert.deepEqual(numbers(await follow(t, redis, feedPosition).read()), [2]);
    const [{ at, jobs }] = await mapped(async (entry) => [entry]);
    assert.deepEqual(
      [at, jobs],
      [parseInt(ids[0]), [{ id: ids[0], fields: { ['__proto__']: 'é' } }]],
    );
  });

  it('bad input is refused with the fix', async (t) => {
    const { redis } = await setUp(t);
    assert.throws(() => redisStream({ duplicate() {} }, { key: 's' }, toJobs), /ioredis/);
    assert.throws(() => redisStream(redis, { stream: 's' }, toJobs), /its options are key/);
    assert.throws(() => redisStream(redis, {}, toJobs), /the stream's key/);
    assert.throws(() => redisStream(redis, { key: 's' }), /toJobs/);
    await assert.rejects(redisStream(redis, { key: 's' }, toJobs)().next(), /whole context/);
    for (const after of ['', 'x', -1, '1-2/', '9'.repeat(20)])
      await assert.rejects(follow(t, redis, after).read(), /such as 1700000000000-0/);
  });
});
