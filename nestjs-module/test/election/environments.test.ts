/** One `AppModule` in several environments on one Redis: in production, in staging, and in an end-to-end test. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { BullModule, InjectQueue } from '@nestjs/bullmq';
import { type DynamicModule, Injectable, Module } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import {
  getElectionToken,
  getPartitionsToken,
  InjectElection,
  LeaderElectionModule,
  LeaderElectionService,
  LeaderElectionTestingModule,
  WhileLeader,
  WhileOwner,
} from '@interrex/nestjs';
import {
  InjectPartitionQueues,
  LeaderQueueModule,
  type PartitionQueues,
} from '@interrex/nestjs/bullmq';
import { Queue } from 'bullmq';
import { Election } from 'interrex';
import type { TestElection, TestPartitions } from 'interrex/testing';
import { boot, closeAll, RecordingLogger, uniqueName, until } from '../support.js';

interface RedisServer {
  readonly url: string;
  command(...words: string[]): Promise<string>;
  stop(): Promise<void>;
}

const { startRedis } = createRequire(__filename)('../../../tests/node/support/redis.js') as {
  startRedis(): Promise<RedisServer>;
};

@Injectable()
class Producer {
  readonly added: string[] = [];
  readonly invoices: Queue;
  readonly reports: Queue;

  constructor(
    @InjectQueue('invoices') invoices: Queue,
    @InjectQueue('reports') reports: Queue,
    @InjectElection() billing: Election,
    @InjectElection('reporting') reporting: Election,
    @InjectPartitionQueues('syncs') readonly syncs: PartitionQueues,
  ) {
    this.invoices = billing.fence(invoices);
    this.reports = reporting.fence(reports);
  }

  @WhileLeader({ election: 'billing' })
  async invoice() {
    this.added.push((await this.invoices.add('invoice', {})).name);
  }

  @WhileLeader({ election: 'reporting' })
  async report() {
    this.added.push((await this.reports.add('report', {})).name);
  }

  @WhileOwner('tenants')
  async sync(partition: number) {
    this.added.push((await (await this.syncs.of(partition)).add(`sync ${partition}`, {})).name);
  }
}

describe('environments', () => {
  let server: RedisServer;
  beforeEach(async () => (server = await startRedis()));
  afterEach(async () => {
    await closeAll();
    await server.stop();
  });

  const options = () => ({ name: 'billing', url: server.url, label: 'mine', timeout: 3000 });

  function application(prefix: string, root: DynamicModule) {
    @Module({
      imports: [
        BullModule.forRoot({ connection: { url: server.url }, prefix }),
        root,
        LeaderElectionModule.forFeature({ name: 'reporting' }),
        LeaderElectionModule.forPartitions({ name: 'tenants', partitions: 2 }),
        BullModule.registerQueue({ name: 'invoices' }, { name: 'reports' }),
        LeaderQueueModule.registerPartitionQueues({ name: 'syncs', group: 'tenants' }),
      ],
      providers: [Producer],
    })
    class AppModule {}
    return AppModule;
  }

  it('needs a namespace beside a prefix, with which each does its own work', async () => {
    const start = (prefix: string, namespace?: string) => {
      const root = LeaderElectionModule.forRoot({ ...options(), namespace, candidate: true });
      return boot({ imports: [application(prefix, root)] });
    };
    for (const environment of ['staging', 'production']) {
      const { added } = (await start(environment, environment)).get(Producer);
      await until(`${environment} leads`, () => added.length === 4);
    }
    const election = new Election(options());
    const queue = new Queue('invoices', { connection: { url: server.url }, prefix: 'preview' });
    assert.throws(() => election.fence(queue), /prefix is "preview".* its own namespace/);
    await queue.close();
  });

  describe('LeaderElectionTestingModule.override', () => {
    async function run(
      root: DynamicModule,
      testing: { leads: boolean; name?: string },
      test: (app: Awaited<ReturnType<typeof boot>>) => Promise<void>,
    ) {
      const logger = new RecordingLogger();
      const builder = Test.createTestingModule({ imports: [application(uniqueName(), root)] });
      const app = await LeaderElectionTestingModule.override(builder, testing)
        .setLogger(logger)
        .compile();
      try {
        await test(await app.init());
      } finally {
        await app.close();
      }
      assert.deepEqual(
        logger.lines.filter((line) => !line.includes('has returned while')),
        [],
      );
      assert.match(await server.command('KEYS', 'interrex:*'), /^\*0\r/, 'no real election ran');
    }

    const ROOTS = {
      forRoot: () => LeaderElectionModule.forRoot(options()),
      forRootAsync: () =>
        LeaderElectionModule.forRootAsync({
          useFactory: () => Promise.resolve({ ...options(), waitForStart: true }),
        }),
    };

    for (const [name, root] of Object.entries(ROOTS)) {
      it(`${name}: with leads, all leader work runs and adds its jobs`, () =>
        run(root(), { leads: true }, async (app) => {
          const { added, invoices } = app.get(Producer);
          await until('four jobs', () => added.length === 4);
          assert.deepEqual(added.sort(), ['invoice', 'report', 'sync 0', 'sync 1']);
          assert.equal(await invoices.getWaitingCount(), 1);
          assert.equal(app.get(LeaderElectionService).leader?.label, 'mine');
          await app.get<TestElection>(getElectionToken()).depose();
          await assert.rejects(invoices.add('late', {}), { code: 'NOT_LEADER' });
        }));

      it(`${name}: without, only what the test grants runs`, () =>
        run(root(), { leads: false }, async (app) => {
          const { added, invoices } = app.get(Producer);
          await app.get<TestElection>(getElectionToken('reporting')).elect();
          await app.get<TestPartitions>(getPartitionsToken('tenants')).assign(1);
          await until('two jobs', () => added.length === 2);
          assert.deepEqual(added.sort(), ['report', 'sync 1']);
          assert.equal(await invoices.getWaitingCount(), 0);
        }));
    }

    it('with a name, does not call the factory', () => {
      const root = LeaderElectionModule.forRootAsync({
        useFactory: () => assert.fail('REDIS_URL is not set'),
      });
      return run(root, { leads: true, name: 'billing' }, (app) =>
        until('four jobs', () => app.get(Producer).added.length === 4),
      );
    });

    it('refuses a module that is compiled already', async () => {
      const compiled = await Test.createTestingModule({}).compile();
      assert.throws(
        () => LeaderElectionTestingModule.override(compiled as never, { leads: true }),
        /before compile\(\)/,
      );
    });
  });
});
