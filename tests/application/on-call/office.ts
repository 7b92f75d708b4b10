// Work of the shop that depends on a supplier's API. Each incident has an election of its own here, so that no remedy cures another.
import { setTimeout as sleep } from 'node:timers/promises';
import { BullModule } from '@nestjs/bullmq';
import { Controller, Delete, Injectable, Module, Param, Post, Query } from '@nestjs/common';
import { ModuleRef } from '@nestjs/core';
import {
  type FeedContext,
  FeedQueue,
  getElectionToken,
  LeaderElectionModule,
  LeaderFeeds,
  WhileLeader,
  WhileOwner,
} from '@interrex/nestjs';
import { LeaderCron, LeaderScheduler } from '@interrex/nestjs/schedule';
import type { Election, JobRun, Leadership } from 'interrex';
import { redisStream } from 'interrex/sources';
import { Redis } from 'ioredis';
import { replica } from '../shop/journal.js';

const FEEDS = ['reviews', 'parcels', 'labels', 'receipts', 'prices', 'coupons'];
const OTHERS = ['exports', 'reports', 'statements', 'stock', 'reminders', 'rates'];

async function callSupplier(work: string, key: string | number, signal: AbortSignal) {
  const query = new URLSearchParams({ work, key: `${key}`, replica });
  const response = await fetch(`${process.env.SUPPLIER_URL}/?${query}`, { signal });
  await response.text();
  if (!response.ok) throw new Error(`the supplier answered ${response.status}`);
}

@Injectable()
class Work {
  @LeaderCron('*/5 * * * * *', {
    name: 'statements',
    election: 'statements',
    overlap: 'wait',
    retry: false,
  })
  async statements({ tick, signal }: JobRun) {
    await callSupplier('statements', tick, signal);
  }

  @LeaderCron('*/5 * * * * *', { name: 'stock', election: 'stock', overlap: 'skip', retry: false })
  async stock({ tick, signal }: JobRun) {
    await callSupplier('stock', tick, signal);
  }

  // By default it would move to another replica without an operator.
  @WhileLeader({ election: 'rates', resignAfter: Infinity })
  async rates(leadership: Leadership) {
    await this.poll('rates', 'EUR', leadership);
  }

  @WhileOwner('warehouses')
  async warehouse(partition: number, leadership: Leadership) {
    await this.poll('warehouses', partition, leadership);
  }

  private async poll(work: string, key: string | number, leadership: Leadership) {
    while (!leadership.draining.aborted) {
      await callSupplier(work, key, leadership.signal);
      leadership.progress();
      await sleep(1000);
    }
  }
}

@Injectable()
class Feeds {
  private readonly redis = new Redis(process.env.REDIS_URL!, { lazyConnect: true });

  @FeedQueue('reviews', { name: 'reviews', election: 'reviews' })
  async *reviews(context: FeedContext) {
    yield* this.read('reviews', context);
  }

  @FeedQueue('labels', { name: 'labels', election: 'labels', maxWaiting: 3 })
  async *labels(context: FeedContext) {
    yield* this.read('labels', context);
  }

  @FeedQueue('receipts', { name: 'receipts', election: 'receipts', maxWaiting: 10_000 })
  async *receipts(context: FeedContext) {
    yield* this.read('receipts', context);
  }

  @FeedQueue('prices', { name: 'prices', election: 'prices' })
  async *prices(context: FeedContext) {
    yield* this.read('prices', context);
  }

  @FeedQueue('coupons', { name: 'coupons', election: 'coupons' })
  async *coupons(context: FeedContext) {
    yield* this.read('coupons', context);
  }

  // Unlike the shipped sources, it sets no limit on its waits.
  @FeedQueue('parcels', { name: 'parcels', election: 'parcels' })
  async *parcels({ after = 0, signal, leadership }: FeedContext<number>) {
    for (let n = after + 1; ; n++) {
      await callSupplier('parcels', n, signal);
      yield { position: n, jobs: [{ name: 'parcels', data: { n } }] };
      leadership.progress();
      await sleep(2000, null, { signal });
    }
  }

  private read(key: string, context: FeedContext) {
    return redisStream(this.redis, { key }, async ({ fields }) => {
      const n = JSON.parse(fields.n);
      await callSupplier(key, n, context.signal);
      return [{ name: key, data: { n } }];
    })(context);
  }
}

/** Each route changes only the replica that serves it. */
@Controller('office/:election')
class Administration {
  constructor(
    private readonly modules: ModuleRef,
    private readonly scheduler: LeaderScheduler,
    private readonly feeds: LeaderFeeds,
  ) {}

  @Post('jobs/:job')
  addJob(@Param() { election, job }: Record<string, string>, @Query('cron') cron: string) {
    const run = ({ tick, signal }: JobRun) => callSupplier(job, tick, signal);
    this.scheduler.add(job, cron, run, { election, timeZone: 'UTC', retry: false });
  }

  @Delete('feed')
  async removeFeed(@Param('election') name: string) {
    await this.feeds.get(name).stop();
  }

  @Post('eligible/:value')
  async setEligible(@Param() { election, value }: Record<string, string>) {
    const member = this.modules.get<Election>(getElectionToken(election), { strict: false });
    await member.setEligible(value === 'true');
  }
}

@Module({
  imports: [
    ...[...FEEDS, ...OTHERS].map((name) => LeaderElectionModule.forFeature({ name })),
    LeaderElectionModule.forPartitions({ name: 'warehouses', partitions: 2 }),
    BullModule.registerQueue(...FEEDS.map((name) => ({ name }))),
  ],
  controllers: [Administration],
  providers: [LeaderScheduler, Work, Feeds],
})
export class OfficeModule {}
