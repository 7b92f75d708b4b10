/** `LeaderElectionService.fence`, and the queues of partitions on PostgreSQL. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { getQueueToken, InjectQueue } from '@nestjs/bullmq';
import { Inject, Injectable } from '@nestjs/common';
import {
  getPartitionsToken,
  LeaderElectionModule,
  LeaderElectionService,
  LeaderElectionTestingModule,
} from '@interrex/nestjs';
import {
  getPartitionQueuesToken,
  LeaderQueueModule,
  type PartitionQueues,
} from '@interrex/nestjs/bullmq';
import * as bullmq from 'bullmq';
import type { Queue } from 'bullmq';
import { sql } from 'interrex/fence';
import type { TestPartitions } from 'interrex/testing';
import { boot, closeAll } from '../support.js';

const { startPostgres } = createRequire(__filename)('../../../tests/node/support/postgres.js') as {
  startPostgres(
    options: object,
  ): Promise<{ url: string; say(sql: string): Promise<string>; stop(): Promise<void> }>;
};

describe('fenced views', () => {
  afterEach(closeAll);

  @Injectable()
  class Reminders {
    readonly emails: Queue<{ customer: number }>;

    constructor(
      @InjectQueue('emails') queue: Queue<{ customer: number }>,
      @Inject(LeaderElectionService) election: LeaderElectionService,
    ) {
      this.emails = election.fence(queue);
    }
  }

  for (const leads of [true, false])
    it(`a mock gets the arguments only of a leader (leads: ${leads})`, async () => {
      const calls: unknown[][] = [];
      const useValue = { add: (...args: unknown[]) => Promise.resolve(calls.push(args)) };
      const application = await boot({
        imports: [LeaderElectionTestingModule.forRoot({ leads })],
        providers: [Reminders, { provide: getQueueToken('emails'), useValue }],
      });
      const added = application.get(Reminders).emails.add('remind', { customer: 7 });
      await (leads ? added : assert.rejects(added, { code: 'NOT_LEADER' }));
      assert.deepEqual(calls, leads ? [['remind', { customer: 7 }]] : []);
    });

  it("a partition's queue on PostgreSQL takes jobs only from its owner", async () => {
    const server = await startPostgres({ fsync: false, stock: true });
    bullmq.setDefaultBackendFactory(bullmq.createPostgresBackend);
    try {
      await server.say(sql.postgres);
      const connection = { connectionString: server.url, migrate: true } as never;
      const application = await boot({
        imports: [
          LeaderElectionTestingModule.forRoot({ leads: true }),
          LeaderElectionModule.forPartitions({ name: 'tenants', partitions: 2 }),
          LeaderQueueModule.registerPartitionQueues({
            name: 'events',
            group: 'tenants',
            connection,
          }),
        ],
      });
      const queues = application.get<PartitionQueues>(getPartitionQueuesToken('events'));
      await application.get<TestPartitions>(getPartitionsToken('tenants')).revoke(1);
      await (await queues.of(0)).add('event', {});
      await assert.rejects((await queues.of(1)).add('event', {}), { code: 'NOT_LEADER' });
      assert.equal(await (await queues.of(1)).getWaitingCount(), 1);
    } finally {
      bullmq.setDefaultBackendFactory(undefined);
      await closeAll();
      await server.stop();
    }
  });
});
