'use strict';
// Feeds on a real Redis. What was added is read from the queue, and not from the feed.

const assert = require('node:assert/strict');
const { after, before, describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { feedQueue, origin } = require('interrex/bullmq');
const { TestElection } = require('interrex/testing');
const { COPIES, Cluster, Redis, createClient, load } = require('../queues/libraries.js');
const { freshName, leading, open, started, until } = require('../support/elections.js');
const { eventLog, itemOf, upTo } = require('../support/feeds.js');
const { startProxy } = require('../support/proxy.js');
const { startNode, startRedis, startSentinel } = require('../support/redis.js');

let server;
let redis;
before(async () => {
  server = await startRedis();
  redis = new Redis(server.url);
});
after(() => (redis.disconnect(), server.stop()));

/** One queue and one election, and instances that feed the queue. */
function site(t, copy = 'bullmq-6') {
  const library = load(copy);
  const name = freshName();
  const place = { name, url: server.url, timeout: 10_000 };
  const warnings = [];
  const queueAt = (port = server.port, options = {}) => {
    const queue = library.open(name, { host: '127.0.0.1', port }, options).on('error', () => {});
    t.after(() => queue.close());
    return queue;
  };
  const jobCount = async () => Number(await redis.get(`bull:${name}:id`));
  const dataOf = async (id) => JSON.parse(await redis.hget(`bull:${name}:${id}`, 'data'));
  return {
    ...{ name, place, warnings, queueAt, jobCount },
    key: `bull:${name}:interrex:feed:orders:position`,
    added: async () => (await Promise.all(upTo(await jobCount()).map(dataOf))).map((it) => it?.n),
    warned: (pattern) =>
      until(
        () => warnings.some((it) => pattern.test(it)),
        () => `${pattern} in ${warnings}`,
      ),
    async instance(source, { queue, settings, ...options } = {}) {
      const election = open(t, { ...place, ...settings });
      election.on('warning', ({ message }) => warnings.push(message));
      queue ??= queueAt();
      const all = { name: 'orders', restartDelay: 20, maxRestartDelay: 100, ...options };
      const feed = require(library.subpath).feedQueue(queue, election, all, source);
      await election.start();
      return { election, feed, queue };
    },
  };
}

const reached = (feed, position) =>
  until(async () => (await feed.position()) === position, `the position is ${position}`);

for (const copy of COPIES)
  describe(`a feed of ${copy}`, () => {
    it('adds each job once, in order and in batches, through a handover', async (t) => {
      const { instance, added, warnings } = site(t, copy);
      const log = eventLog(600);
      await redis.config('RESETSTAT');
      const first = await instance(log.source);
      await until(() => first.feed.status().position === 600, 'it has caught up');
      assert.ok(/zcard:calls=(\d+)/.exec(await redis.info('commandstats'))[1] < 50);
      const second = await instance(log.source);
      await first.election.stop();
      await redis.script('FLUSH');
      log.append(5);
      await reached(second.feed, 605);
      assert.deepEqual(await added(), upTo(605));
      assert.deepEqual([log.starts, log.open, warnings], [[undefined, 600], 1, []]);
    });

    it("takes no job or several, with their options and the queue's", async (t) => {
      const { instance, queueAt, name } = site(t, copy);
      const options = [{ delay: 600_000 }, { priority: 3 }, { jobId: 'own' }];
      const jobs = options.map((opts) => ({ name: 'é', data: { text: '"\n😀' }, opts }));
      const log = eventLog(2, (n) => ({ position: n, jobs: n === 1 ? jobs : [] }));
      const queue = queueAt(server.port, { defaultJobOptions: { attempts: 4 } });
      await reached((await instance(log.source, { queue })).feed, 2);
      const [delayed, urgent, own] = await Promise.all(
        ['1', '2', 'own'].map((id) => queue.getJob(id)),
      );
      assert.deepEqual([await delayed.getState(), urgent.opts.priority], ['delayed', 3]);
      assert.deepEqual([own.name, own.data, own.opts.attempts], ['é', jobs[0].data, 4]);
      assert.equal(origin(own).election, `${name}.feed.orders`);
      assert.equal(origin(await queue.add('plain', {})), null);
    });

    it('adds nothing when a write is resent after its jobs were removed', async (t) => {
      const { instance, queueAt, jobCount, warnings } = site(t, copy);
      const closers = [];
      const proxy = await startProxy({ after: (close) => closers.push(close) }, server.port);
      const log = eventLog(1);
      const { feed } = await instance(log.source, { queue: queueAt(proxy.port) });
      t.after(closers[0]);
      await until(() => feed.status().position === 1, 'the first is written');
      proxy.dropRepliesFrom('\r\nwrite ');
      log.append();
      const direct = queueAt();
      await (await until(() => direct.getJob('2'), 'the second arrives')).remove();
      proxy.restore();
      log.append();
      await reached(feed, 3);
      assert.deepEqual([await jobCount(), log.starts, warnings], [3, [undefined], []]);
    });

    it("uses a spare connection while the queue's is silent, and doubles no job", async (t) => {
      const { instance, queueAt, jobCount, added } = site(t, copy);
      const closers = [];
      const proxy = await startProxy({ after: (close) => closers.push(close) }, server.port);
      const log = eventLog(1);
      const { feed, queue } = await instance(log.source, { queue: queueAt(proxy.port) });
      t.after(closers[0]);
      await reached(feed, 1);
      try {
        proxy.dropRepliesFrom('\r\nwrite ');
        log.append();
        await until(async () => (await jobCount()) === 2, 'the second arrives');
        queue.add('own', { n: 'own' }).catch(() => {});
        await until(async () => (await jobCount()) === 3, "the application's job arrives");
        proxy.dropRepliesFrom(null);
        log.append();
        await until(() => feed.status().position === 3, 'it continues');
        assert.deepEqual(await added(), [1, 2, 'own', 3]);
        await feed.stop();
        await until(() => proxy.connections() === 1, 'the spare closes');
      } finally {
        proxy.restore();
      }
    });

    it('stops reading at maxWaiting, also while the queue is paused', async (t) => {
      const { instance, queueAt, jobCount } = site(t, copy);
      const log = eventLog(1000, (n) => ({
        position: n,
        jobs: [{ name: 'event', data: {}, opts: { priority: n % 2 } }],
      }));
      const queue = queueAt();
      await queue.pause();
      const { feed } = await instance(log.source, { maxWaiting: '10' });
      await until(() => feed.status().isFull, 'it is full');
      assert.deepEqual([log.read, await jobCount()], [10, 10]);
      await (await queue.getJob('2')).remove();
      await reached(feed, 11);
      assert.equal(log.read, 11);
    });
  });

describe('a position', () => {
  for (const position of ['', '7', 'é"\n\ud800', 0, -5, 2 ** 53 - 1, 7n, 2n ** 70n])
    it(`comes back as the ${typeof position} ${JSON.stringify(`${position}`)} when the source ends`, async (t) => {
      const { instance, warnings } = site(t);
      const starts = [];
      await instance(async function* ({ after }) {
        if (starts.push(after) === 1) yield { position, jobs: [] };
      });
      await until(() => starts.length > 1, 'it restarts');
      assert.deepEqual([starts[0], starts[1], warnings], [undefined, position, []]);
    });

  it('is set from a standby while the owner is idle, and no earlier read is added', async (t) => {
    const { instance, added, warnings } = site(t);
    const log = eventLog(3);
    await reached((await instance(log.source)).feed, 3);
    const { feed } = await instance(log.source, { candidate: false });
    await feed.seek(1);
    await reached(feed, 3);
    await feed.seek(5);
    log.append(3);
    await reached(feed, 6);
    assert.deepEqual(
      [await added(), log.starts, warnings],
      [[1, 2, 3, 2, 3, 6], [undefined, 1, 5], []],
    );
    await assert.rejects(feed.seek(), /takes a position/);
    await assert.rejects(feed.seek('4'), /must be a number/);
    await assert.rejects(feed.seek(1.5), /safe integer/);
  });

  it('that Redis has lost stops the feed, on a successor too, until it is set', async (t) => {
    const { instance, added, key, warned, warnings } = site(t);
    const log = eventLog(2);
    const first = await instance(log.source, { resignAfter: Infinity });
    await reached(first.feed, 2);
    const { feed } = await instance(log.source);
    await redis.del(key);
    await warned(/"orders" failed after position 2.*lost its position/);
    await first.election.stop();
    warnings.length = 0;
    await warned(/after position 2.*lost its position/);
    await feed.seek(undefined);
    await reached(feed, 2);
    assert.deepEqual(await added(), [1, 2, 1, 2]);
  });

  it('that is set during the first read is not taken for lost', async (t) => {
    const { instance, added, queueAt, warnings } = site(t);
    const closers = [];
    const proxy = await startProxy({ after: (close) => closers.push(close) }, server.port, 50);
    const settings = { url: `redis://127.0.0.1:${proxy.port}` };
    const { feed } = await instance(eventLog(0).source, { settings, queue: queueAt() });
    t.after(closers[0]);
    await until(() => feed.status().isOwner, 'it owns the feed');
    await feed.seek(5);
    await sleep(1000);
    assert.deepEqual([await feed.position(), await added(), warnings], [5, [], []]);
  });

  it('that Redis has rolled back is resumed from, with a warning', async (t) => {
    const { instance, key, warned } = site(t);
    const log = eventLog(1);
    const { feed } = await instance(log.source);
    await reached(feed, 1);
    const earlier = await redis.hgetall(key);
    log.append();
    await reached(feed, 2);
    await redis.hset(key, earlier);
    await warned(/no longer has position 2/);
    await reached(feed, 2);
    assert.deepEqual(log.starts, [undefined, 1]);
  });

  it('is not set back by a seek that is resent after a newer one', async (t) => {
    const { instance, queueAt } = site(t);
    const closers = [];
    const proxy = await startProxy({ after: (close) => closers.push(close) }, server.port);
    const { feed } = await instance(eventLog().source);
    const far = await instance(eventLog().source, { queue: queueAt(proxy.port), candidate: false });
    t.after(closers[0]);
    proxy.dropRepliesFrom('\r\nseek\r\n');
    const first = far.feed.seek(2);
    await reached(feed, 2);
    await feed.seek(8);
    proxy.restore();
    await first;
    assert.equal(await feed.position(), 8);
  });

  it('that a new instance never knew is reported by one that did', async (t) => {
    const { instance, warned } = site(t);
    const { election, feed } = await instance(eventLog(2).source);
    await until(() => feed.status().position === 2, 'it has run');
    await election.stop();
    await redis.flushall();
    await redis.config('RESETSTAT'); // or each later feed would wait for instances that know its position
    await reached((await instance(eventLog(1).source)).feed, 1);
    await election.start();
    await warned(/had reached position 2.*started from the beginning/);
  });

  it('that the source ignores is an error, even if its clean-up waits for the signal', async (t) => {
    const { instance, warned } = site(t);
    await instance(async function* ({ after, signal }) {
      try {
        yield* ['a', 'b'].map(itemOf);
      } finally {
        if (after) await new Promise((resolve) => signal.addEventListener('abort', resolve));
      }
    });
    await warned(/at position "b" is refused: it does not follow/);
  });

  it('of another election is not shared in silence', async (t) => {
    const { instance, added, warned } = site(t);
    const first = await instance(eventLog(1).source);
    await reached(first.feed, 1);
    await first.feed.stop();
    const { feed } = await instance(eventLog(2).source, { settings: { name: freshName() } });
    await warned(/has stored position 1 under that name/);
    await feed.seek(1);
    await reached(feed, 2);
    assert.deepEqual(await added(), [1, 2]);
  });

  it('does not move for an owner that a later one has fenced out', async (t) => {
    const { instance, added, key, name, warned } = site(t);
    const log = eventLog(1);
    const { feed } = await instance(log.source);
    await reached(feed, 1);
    await redis.set(`${key}:fence:${name}.feed.orders`, `${2 ** 52}-${'a'.repeat(32)}`);
    log.append();
    await warned(/may write no more/);
    assert.deepEqual([await added(), await feed.position()], [[1], 1]);
  });
});

describe('a bad item', () => {
  const withJob = (job) => ({
    position: 3,
    jobs: [
      { name: 'a', data: {} },
      { name: 'b', ...job },
    ],
  });
  for (const [item, pattern] of [
    [null, /after position 2 is refused: the item is null/],
    [{ position: 2 ** 53, jobs: [] }, /after position 2 is refused.*safe integer/],
    [{ position: 'x'.repeat(1025), jobs: [] }, /at most 1024 bytes/],
    [{ position: 3, job: {} }, /at position 3 is refused: jobs is undefined/],
    [withJob({ data: { n: 1n } }), /at position 3 is refused.*BigInt/],
    [withJob({ options: {} }), /at position 3 is refused.*"options"/],
    [withJob({ name: undefined }), /at position 3 is refused.*name/],
    [withJob({ opts: { jobId: '12' } }), /at position 3 is refused.*integers/],
    [withJob({ opts: { priority: 'high' } }), /at position 3 is refused.*priority/],
  ])
    it(`is named and not skipped: ${pattern.source}`, async (t) => {
      const { instance, added, warned } = site(t);
      const log = eventLog(4, (n) => (n === 3 ? item : itemOf(n)));
      const { feed } = await instance(log.source);
      await warned(new RegExp(`the feed "orders".*${pattern.source}`));
      await until(() => log.starts.length > 2, 'it is tried again');
      assert.deepEqual([await added(), await feed.position()], [[1, 2], 2]);
    });

  it('that Redis refuses halfway repeats none of its jobs', async (t) => {
    const { instance, queueAt, name, warned } = site(t);
    const queue = queueAt();
    const opts = { parent: { id: 'parent', queue: `bull:${name}` } };
    const log = eventLog(4, (n) => (n === 3 ? withJob({ data: {}, opts }) : itemOf(n)));
    const { feed } = await instance(log.source);
    await warned(/a job at position 3 is refused: its parent job does not exist/);
    await until(() => log.starts.length > 2, 'it is tried again');
    assert.equal(await feed.position(), 2);
    await queue.add('parent', {}, { jobId: 'parent' });
    await reached(feed, 4);
    const names = (await queue.getWaiting()).map((job) => job.name);
    assert.deepEqual(names, ['event', 'event', 'a', 'parent', 'b', 'event']);
  });
});

describe('a feed', () => {
  it('runs beside a leader that lacks it, on a queue that is fenced for that leader', async (t) => {
    const { place, queueAt, added } = site(t);
    const web = await leading(t, place);
    const worker = await started(t, place);
    const queue = worker.fence(queueAt());
    await reached(feedQueue(queue, worker, { name: 'orders' }, eventLog(2).source), 2);
    assert.deepEqual([await added(), web.isLeader()], [[1, 2], true]);
  });

  it('fails and moves alone, and a standby sees why', async (t) => {
    const { instance } = site(t);
    const { election, queue, feed } = await instance(() => {
      throw new AggregateError([new Error('no route to amqp://me:secret@broker')]);
    });
    const leadership = await election.whenLeader();
    const log = eventLog(1);
    const other = feedQueue(queue, election, { name: 'refunds' }, log.source);
    await until(() => feed.status().isFailing, 'it fails');
    await instance(eventLog(7).source, { settings: { label: 'second' } });
    await until(() => feed.status().position === 7, 'the standby knows');
    const { owner, isOwner, isFailing, lastError, progressAt } = feed.status();
    assert.deepEqual([owner.label, isOwner, isFailing], ['second', false, false]);
    assert.match(lastError.message, /amqp:\/\/\*\*\*@broker$/);
    assert.ok(progressAt >= lastError.at);
    assert.deepEqual(
      [await other.position(), log.starts, leadership.check()],
      [1, [undefined], true],
    );
  });

  it('stores the innermost cause of a long error', async (t) => {
    const cause = new Error('query failed', { cause: new Error('disk full') });
    const { feed } = await site(t).instance(() => {
      throw new Error('SELECT '.repeat(5000), { cause });
    });
    const { message } = await until(() => feed.status().lastError, 'it fails');
    assert.match(message, /SELECT .*\.\.\.: disk full$/);
  });

  it('tells its successor of the error that made it resign', async (t) => {
    const { instance } = site(t);
    const log = eventLog(0, () => assert.fail('broken'));
    const first = await instance(log.source, { resignAfter: 1, restartDelay: 100 });
    await until(() => first.feed.status().isOwner, 'it runs');
    const { feed } = await instance(eventLog(1).source);
    await until(() => feed.status().owner, 'the standby has joined');
    log.append();
    await reached(feed, 1);
    assert.match(feed.status().lastError.message, /broken/);
  });

  it("follows its election's stop, start and eligibility", async (t) => {
    const log = eventLog(1);
    const { election, feed } = await site(t).instance(log.source);
    for (const [leave, join] of [
      [() => election.stop(), () => election.start()],
      [() => election.setEligible(false), () => election.setEligible(true)],
      [() => feed.stop(), () => election.stop().then(() => election.start())],
    ]) {
      await until(() => log.open === 1, 'it runs');
      await leave();
      assert.equal(log.open, 0);
      await join();
    }
    await sleep(200);
    assert.equal(log.starts.length, 3);
  });

  it('restarts a stalled source that ignores its signal, and drops its late item', async (t) => {
    const { instance, added, warned } = site(t);
    let release;
    const log = eventLog(1);
    async function* source(context) {
      if (release) return yield* log.source(context);
      await new Promise((resolve) => (release = resolve));
      yield itemOf(9);
    }
    const { feed } = await instance(source, { progressTimeout: 1500 });
    await warned(/made no progress/);
    await warned(/did not end when its signal aborted/);
    release();
    await reached(feed, 1);
    assert.deepEqual(await added(), [1]);
  });

  it('reads a bounded amount ahead of a silent Redis, and loses nothing to a full one', async (t) => {
    const { instance, queueAt, warned } = site(t);
    const own = await startRedis();
    const data = 'x'.repeat(400_000);
    const log = eventLog(1, (n) => ({ position: n, jobs: [{ name: 'large', data }] }));
    const { feed, queue } = await instance(log.source, { queue: queueAt(own.port) });
    t.after(() => own.stop());
    await reached(feed, 1);
    await own.command('CONFIG', 'SET', 'maxmemory', '1');
    own.process.kill('SIGSTOP');
    log.append(19);
    await sleep(300);
    own.process.kill('SIGCONT');
    assert.ok(log.read <= 7, `it has read ${log.read}`);
    await warned(/OOM/);
    await own.command('CONFIG', 'SET', 'maxmemory', '0');
    await reached(feed, 20);
    assert.equal(await queue.count(), 20);
  });

  it('lets its queue close while Redis is down', { timeout: 60_000 }, async (t) => {
    const { instance, queueAt } = site(t);
    const own = await startRedis();
    const settings = { drainLimit: 600_000 };
    const { election, feed, queue } = await instance(eventLog(1).source, {
      queue: queueAt(own.port),
      settings,
    });
    await until(() => feed.status().position === 1, 'it has run');
    await own.stop();
    await sleep(1200); // it polls meanwhile
    await election.stop();
    await assert.doesNotReject(queue.close());
  });

  it('uses a spare connection while a client or a cluster waits to reconnect', async (t) => {
    const node = await startNode();
    await node.command('CONFIG', 'SET', 'cluster-announce-ip', '127.0.0.1');
    const sentinel = await startSentinel(server, {});
    const sentinels = [{ host: '127.0.0.1', port: sentinel.port }];
    const late = () => 600_000;
    const clients = [
      new Redis(server.url, { retryStrategy: late, lazyConnect: true, enableOfflineQueue: false }),
      new Cluster([{ host: '127.0.0.1', port: node.port }], { clusterRetryStrategy: late }),
      new Redis({ name: 'main', sentinels, retryStrategy: late, failoverDetector: true }),
    ];
    t.after(() => (clients.forEach((client) => client.disconnect()), node.stop()));
    t.after(() => sentinel.stop());
    for (const client of clients) {
      const queue = load('bullmq-6').open(freshName(), client, { prefix: '{bull}' });
      const log = eventLog(1);
      const { feed } = await site(t).instance(log.source, { queue });
      await reached(feed, 1);
      client.disconnect(true);
      await until(() => client.status === 'reconnecting', 'it waits');
      log.append();
      await reached(feed, 2);
      await feed.stop();
    }
  });

  it('keeps to the selected database on a spare connection', async (t) => {
    const { name, instance } = site(t);
    let attempts = 0;
    const retryStrategy = () => (++attempts < 2 ? 0 : 600_000);
    const client = new Redis(server.url, { retryStrategy });
    const reader = new Redis(`${server.url}/3`);
    t.after(() => [client, reader].forEach((it) => it.disconnect()));
    await client.select(3);
    const queue = load('bullmq-6')
      .open(name, client)
      .on('error', () => {});
    const log = eventLog(1);
    const { feed } = await instance(log.source, { queue });
    await reached(feed, 1);
    // A failed attempt to reconnect leaves ioredis with the database of its options.
    client.once('connect', () => client.stream.destroy()).disconnect(true);
    await until(() => attempts === 2, 'it waits');
    log.append();
    await reached(feed, 2);
    await feed.stop();
    assert.equal(await reader.llen(`bull:${name}:wait`), 2);
    assert.deepEqual(await redis.keys(`bull:${name}:*`), []);
  });

  it('works through node-redis and on a cluster', async (t) => {
    const node = await startNode();
    await node.command('CONFIG', 'SET', 'cluster-announce-ip', '127.0.0.1'); // a lone node has none
    const clients = [
      await createClient({ url: server.url }).connect(),
      new Cluster([{ host: '127.0.0.1', port: node.port }]),
    ];
    t.after(() => (clients[0].destroy(), clients[1].disconnect(), node.stop()));
    for (const client of clients) {
      const queue = load('bullmq-6').open(freshName(), client, { prefix: '{bull}' });
      const { feed } = await site(t).instance(eventLog(3).source, { queue });
      await reached(feed, 3);
      await feed.stop();
      assert.equal(await queue.count(), 3);
    }
  });

  it('prints a command without the password of its store', async (t) => {
    const own = await startRedis({ password: 'hunter2' });
    process.env.SHOP_REDIS = own.url;
    const options = {
      name: "-it's",
      requirePosition: true,
      settings: { url: own.url, name: 'a b' },
    };
    const { feed } = await site(t).instance(eventLog().source, options);
    t.after(() => (delete process.env.SHOP_REDIS, own.stop()));
    const { remedy } = await until(() => feed.status().lastError, 'it waits');
    assert.equal(
      remedy,
      `interrex feeds --name 'a b' --url "\${SHOP_REDIS:-$INTERREX_URL}" --if-needed --reset -- '-it'"'"'s'`,
    );
  });

  it('refuses what cannot be meant', async (t) => {
    const { source } = eventLog();
    const { election, queue } = await site(t).instance(source);
    for (const [pattern, ...given] of [
      [/name is undefined/, queue, election, {}, source],
      [/"orders" exists already/, queue, election, { name: 'orders' }, source],
      [/no option "maxwaiting"/, queue, election, { name: 'a', maxwaiting: 1 }, source],
      [/maxWaiting is 0/, queue, election, { name: 'a', maxWaiting: 0 }, source],
      [/takeover is "slow"/, queue, election, { name: 'a', takeover: 'slow' }, source],
      [/true or false/, queue, election, { name: 'a', requirePosition: 'no' }, source],
      [/generator function/, queue, election, { name: 'a' }, source({})],
      [/an Election/, queue, {}, { name: 'a' }, source],
      [/not a Queue of BullMQ/, { addBulk() {} }, election, { name: 'a' }, source],
    ])
      assert.throws(() => feedQueue(...given), pattern);
  });

  it('drives a mocked queue while a TestElection leads', async (t) => {
    const election = new TestElection();
    t.after(() => election.stop());
    const log = eventLog(2);
    const added = [];
    const queue = { addBulk: (jobs) => added.push(jobs) };
    const feed = feedQueue(queue, election, { name: 'orders' }, log.source);
    await election.elect();
    await reached(feed, 2);
    await election.depose();
    await until(() => log.open === 0, 'the source ends');
    log.append();
    await election.elect();
    await reached(feed, 3);
    assert.deepEqual([added, log.starts], [upTo(3).map((n) => itemOf(n).jobs), [undefined, 2]]);
  });
});
