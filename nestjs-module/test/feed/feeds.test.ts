/** `@FeedQueue` on a real Redis. `feeds-mocked.test.ts` has what needs no server. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { BullModule, getQueueToken } from '@nestjs/bullmq';
import { Inject, Injectable } from '@nestjs/common';
import { type FeedContext, FeedQueue, LeaderFeeds } from '@interrex/nestjs';
import { LeaderHealthIndicator } from '@interrex/nestjs/terminus';
import type { Queue } from 'bullmq';
import {
  bootWith,
  closeAll,
  RecordingLogger,
  startRedis,
  tick,
  until,
  uniqueName,
} from '../support.js';

describe('@FeedQueue', () => {
  let server: Awaited<ReturnType<typeof startRedis>>;
  before(async () => (server = await startRedis()));
  after(() => server.stop());
  afterEach(closeAll);

  const optionsOf = (prefix: string) => ({ name: 'work', prefix, connection: { url: server.url } });
  const place = (name: string) => ({
    name,
    namespace: 'interrex',
    url: server.url,
    profile: 'wide' as const,
  });

  @Injectable()
  class Orders {
    wasQueueOpen: boolean | undefined;
    constructor(@Inject(getQueueToken('work')) readonly queue: Queue) {}

    @FeedQueue('work', { name: 'orders' })
    async *read({ after = 0, signal }: FeedContext<number>) {
      const aborted = once(signal, 'abort');
      try {
        for (const n of [after + 1, after + 2])
          yield { position: n, jobs: [{ name: 'order', data: { n } }] };
        await aborted;
      } finally {
        await tick();
        this.wasQueueOpen = !this.queue.closing;
      }
    }
  }

  const QUEUES = {
    BullMQ: (name: string) => ({
      imports: [BullModule.registerQueue(optionsOf(name))],
      providers: [Orders],
    }),
    // As @nestjs/bull provides it.
    'Bull 4'(prefix: string) {
      const Bull = require('../../../tests/node/queues/node_modules/bull');
      const queue = new Bull('work', server.url, { prefix });
      queue.onApplicationShutdown = () => queue.close();
      return { providers: [Orders, { provide: getQueueToken('work'), useValue: queue }] };
    },
  };

  for (const [kind, metadata] of Object.entries(QUEUES)) {
    it(`on ${kind}, drains before the queue closes, and a successor continues`, async () => {
      const name = uniqueName();
      const logger = new RecordingLogger();
      const first = await bootWith(place(name), metadata(name), logger);
      await until('it adds', () => first.get(LeaderFeeds).get('orders').status().position === 2);
      const second = await bootWith(place(name), metadata(name), logger);
      const feed = second.get(LeaderFeeds).get<number>('orders');
      await feed.seek(10);
      await until('the owner follows the seek', () => feed.status().position === 12);
      first.get(Orders).wasQueueOpen = undefined;
      await first.close();
      assert.equal(first.get(Orders).wasQueueOpen, true);
      await until('the successor adds', () => feed.status().position === 14);
      const jobs = await second.get(Orders).queue.getWaiting();
      jobs.sort((a, b) => Number(a.id) - Number(b.id));
      assert.deepEqual(
        jobs.map(({ data }) => data.n),
        [1, 2, 11, 12, 13, 14],
      );
      assert.deepEqual(logger.lines, []);
    });
  }

  it("logs a failure with its stack, and only the owner's health lists it, until it recovers", async () => {
    let isBroken = true;
    @Injectable()
    class Broken {
      @FeedQueue('work', { name: 'orders', maxRestartDelay: 20, resignAfter: Infinity })
      async *read() {
        if (isBroken) throw new RangeError('no source');
        yield { position: 1n, jobs: [] };
      }
    }
    const name = uniqueName();
    const logger = new RecordingLogger();
    const start = async () => {
      const imports = [BullModule.registerQueue(optionsOf(name))];
      const app = await bootWith(
        place(name),
        { imports, providers: [Broken, LeaderHealthIndicator] },
        logger,
      );
      const feed = app.get(LeaderFeeds).get('orders');
      await until('it is failing', () => feed.status().isFailing);
      const check = () => app.get(LeaderHealthIndicator).check('it', { failing: 'down' });
      return { feed, health: async () => JSON.parse(JSON.stringify(await check())).it };
    };
    const [owner, standby] = [await start(), await start()];
    await until('it fails again', () => logger.lines.length >= 2);
    for (const line of logger.lines)
      assert.match(
        line,
        /^error @FeedQueue on Broken.read: .*\nRangeError: no source\n +at Broken.read/,
      );
    const { status, failures } = await owner.health();
    assert.deepEqual([status, failures[0].handler], ['down', '@FeedQueue on Broken.read']);
    assert.ok(failures[0].count >= 2);
    assert.doesNotMatch(JSON.stringify(await owner.health()), /no source/);
    const other = await standby.health();
    assert.deepEqual([other.failures, other.feeds[0].isFailing], [undefined, true]);
    isBroken = false;
    await until('it recovers', () => !owner.feed.status().isFailing);
    assert.equal((await owner.health()).failures, undefined);
  });

  it('refuses a mocked queue outside the testing module', () =>
    assert
      .rejects(
        bootWith(
          { name: uniqueName() },
          { providers: [Orders, { provide: getQueueToken('work'), useValue: { addBulk() {} } }] },
        ),
        { code: 'CONFIG', message: /^@FeedQueue on Orders.read: .*cannot use its queue/ },
      )
      .finally(() => closeAll().catch(() => {})));
});
