/** `@FeedQueue` with the queue and the election on PostgreSQL. */
import assert from 'node:assert/strict';
import { BullModule, getQueueToken } from '@nestjs/bullmq';
import { Injectable } from '@nestjs/common';
import { type FeedContext, FeedQueue, LeaderElectionModule, LeaderFeeds } from '@interrex/nestjs';
import { createPostgresBackend, type Queue, setDefaultBackendFactory } from 'bullmq';
import { boot, closeAll, startPostgres, until } from '../support.js';

describe('@FeedQueue on PostgreSQL', () => {
  it('continues from the stored position after a deploy', async () => {
    let last = 0;
    @Injectable()
    class Orders {
      @FeedQueue('invoices', { name: 'orders', maxRestartDelay: 250 })
      async *read({ after = 0 }: FeedContext<number>) {
        for (let order = after + 1; order <= last; order++)
          yield { position: order, jobs: [{ name: 'invoice', data: order }] };
      }
    }
    const server = await startPostgres();
    setDefaultBackendFactory(createPostgresBackend);
    try {
      for (const orders of [
        [1, 2],
        [1, 2, 3, 4],
      ]) {
        last = orders.length;
        const application = await boot({
          imports: [
            BullModule.forRoot({
              connection: { connectionString: server.url, migrate: true } as object,
            }),
            BullModule.registerQueue({ name: 'invoices' }),
            LeaderElectionModule.forRoot({ name: 'shop', url: server.url }),
          ],
          providers: [Orders],
        });
        const feed = application.get(LeaderFeeds).get('orders');
        await until('it has caught up', () => feed.status().position === last);
        const jobs = await application.get<Queue>(getQueueToken('invoices')).getWaiting();
        assert.deepEqual(
          jobs.map(({ data }) => data as unknown),
          orders,
        );
        await closeAll();
      }
    } finally {
      setDefaultBackendFactory(undefined);
      await closeAll();
      await server.stop();
    }
  });
});
