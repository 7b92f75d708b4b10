// An outbox, a Redis Stream and a source of the shop's own feed one queue, whose jobs have no ids and are removed when they complete.
import { setTimeout as sleep } from 'node:timers/promises';
import { Transactional, TransactionHost } from '@nestjs-cls/transactional';
import type { TransactionalAdapterTypeOrm } from '@nestjs-cls/transactional-adapter-typeorm';
import { BullModule } from '@nestjs/bullmq';
import { Controller, Get, Module } from '@nestjs/common';
import { type FeedContext, FeedQueue, LeaderFeeds } from '@interrex/nestjs';
import { SentryTraced } from '@sentry/nestjs';
import { postgresOutbox, redisStream } from 'interrex/sources';
import { Redis } from 'ioredis';
import { Span } from 'nestjs-otel';
import { DataSource } from 'typeorm';
import type { PostgresDriver } from 'typeorm/driver/postgres/PostgresDriver.js';
import { record } from '../journal.js';

@Controller('feeds')
class Streams {
  private readonly redis = new Redis(process.env.REDIS_URL!, { lazyConnect: true });

  constructor(
    private readonly dataSource: DataSource,
    private readonly host: TransactionHost<TransactionalAdapterTypeOrm>,
    private readonly feeds: LeaderFeeds,
  ) {}

  @FeedQueue('events', { name: 'orders', maxWaiting: 10_000 })
  @Span()
  @SentryTraced()
  async *above(context: FeedContext) {
    record('feeding', { stream: 'orders' });
    const pool = (this.dataSource.driver as PostgresDriver).master;
    yield* postgresOutbox(pool, { table: 'outbox', retention: 1000 })(context);
  }

  @Span()
  @SentryTraced()
  @FeedQueue('events', { name: 'refunds', maxWaiting: 10_000 })
  async *below(context: FeedContext) {
    record('feeding', { stream: 'refunds' });
    yield* redisStream(this.redis, { key: 'refunds' }, ({ fields }) => [
      { name: 'refunds', data: { n: Number(fields.n) } },
    ])(context);
  }

  @FeedQueue('events', { name: 'returns', maxWaiting: 10_000 })
  async *own(context: FeedContext<number>) {
    yield* this.follow('returns', context);
  }

  @Get()
  status() {
    return this.feeds.all().map((feed) => feed.status());
  }

  private async *follow(stream: string, { after = 0, signal }: FeedContext<number>) {
    record('feeding', { stream });
    for (;;) {
      for (const { n } of await this.read(stream, after)) {
        yield { position: n, jobs: [{ name: stream, data: { n } }] };
        after = n;
      }
      await sleep(100, null, { signal });
    }
  }

  @Transactional()
  private async read(stream: string, after: number): Promise<{ n: number }[]> {
    const query = 'select n from stream_events where stream = $1 and n > $2 order by n';
    return this.host.tx.query(query, [stream, after]);
  }
}

@Module({
  imports: [
    BullModule.registerQueue({ name: 'events', defaultJobOptions: { removeOnComplete: true } }),
  ],
  controllers: [Streams],
})
export class FeedsModule {}
