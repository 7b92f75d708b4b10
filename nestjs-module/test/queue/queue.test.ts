/** Views of the queues and flow producers that `BullModule` injects, on a real Redis. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import {
  BullModule,
  getQueueToken,
  InjectFlowProducer,
  InjectQueue,
  Processor,
  WorkerHost,
} from '@nestjs/bullmq';
import { Inject, Injectable, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import {
  getElectionToken,
  getPartitionsToken,
  InjectElection,
  LeaderElectionModule,
  LeaderElectionService,
} from '@interrex/nestjs';
import {
  getPartitionQueuesToken,
  LeaderQueueModule,
  type PartitionQueues,
} from '@interrex/nestjs/bullmq';
import type { FlowProducer, Job, Queue } from 'bullmq';
import type { Election, Partitions } from 'interrex';
import { type BulkError, claim, origin } from 'interrex/bullmq';
import { Redis } from 'ioredis';
import { boot, closeAll, uniqueName, until } from '../support.js';

interface RedisServer {
  readonly port: number;
  readonly url: string;
  stop(): Promise<void>;
}

const { startRedis } = createRequire(__filename)('../../../tests/node/support/redis.js') as {
  startRedis(): Promise<RedisServer>;
};

const NOT_LEADER = { code: 'NOT_LEADER' };

describe('fenced views on Redis', () => {
  let server: RedisServer;
  before(async () => (server = await startRedis()));
  after(() => server.stop());
  afterEach(closeAll);

  @Injectable()
  class Producer {
    readonly invoices: Queue;
    readonly reports: Queue;
    readonly orders: FlowProducer;

    constructor(
      @InjectQueue('invoices') invoices: Queue,
      @InjectQueue('reports') reports: Queue,
      @InjectFlowProducer('orders') orders: FlowProducer,
      @Inject(LeaderElectionService) election: LeaderElectionService,
      @InjectElection('reporting') reporting: Election,
    ) {
      const slot = (_: string, { customer }: { customer: number }) => customer;
      this.invoices = election.fence(invoices, { slot });
      this.reports = reporting.fence(reports);
      this.orders = election.fence(orders);
    }
  }

  const seen: Job[] = [];
  @Processor('invoices')
  class Worker extends WorkerHost {
    override async process(job: Job) {
      seen.push(job);
    }
  }

  /** A replica. Where Redis is, `BullModule.forRoot` is told, and the election takes the same. */
  function replica(name: string, client?: Redis) {
    const connection = { host: '127.0.0.1', port: server.port, maxRetriesPerRequest: null };
    return boot({
      imports: [
        BullModule.forRoot({ connection, prefix: name }),
        LeaderElectionModule.forRoot({ name, namespace: 'interrex', redis: client ?? connection }),
        LeaderElectionModule.forFeature({
          name: 'reporting',
          namespace: 'interrex',
          redis: client ?? connection,
        }),
        BullModule.registerQueue({ name: 'invoices' }),
        BullModule.registerQueueAsync({
          name: 'reports',
          useFactory: () => ({ defaultJobOptions: { attempts: 3 } }),
        }),
        BullModule.registerFlowProducer({ name: 'orders' }),
      ],
      providers: [Producer, Worker],
    });
  }

  it('only the leader adds through them, and its successor when it has closed', async () => {
    const name = uniqueName();
    const client = new Redis(server.port, { lazyConnect: true });
    const first = await replica(name, client);
    const reporting = first.get<Election>(getElectionToken('reporting'));
    await Promise.all([first.get(LeaderElectionService).whenLeader(), reporting.whenLeader()]);
    const second = await replica(name);
    const [leading, following] = [first.get(Producer), second.get(Producer)];
    const flow = { name: 'order', queueName: 'invoices', prefix: name };

    const invoice = await leading.invoices.add('invoice', { customer: 7 });
    assert.equal(invoice.id, `${name}-7`, 'the slot is its id');
    assert.equal((await leading.reports.add('report', {})).opts.attempts, 3);
    assert.ok((await leading.orders.add(flow)).job.id);
    await assert.rejects(following.invoices.add('invoice', { customer: 8 }), NOT_LEADER);
    await assert.rejects(following.reports.add('report', {}), NOT_LEADER);
    await assert.rejects(following.orders.add(flow), NOT_LEADER);
    await until('the workers need no leader', () => seen.length === 2);
    assert.equal(origin(seen[0]!)?.election, name);
    assert.ok(await second.get<Queue>(getQueueToken('reports')).add('of a route', {}));

    await first.close();
    await second.get(LeaderElectionService).whenLeader();
    assert.ok(await following.invoices.add('invoice', { customer: 8 }));
    assert.equal(client.status, 'wait', 'the settings of a client were read, and no more');
  });

  it('is at home where Nest hands out proxies, as a new application of Nest 12 has it do', async () => {
    // As @nestjs/observe wraps them: a method is called on what stands behind the proxy.
    const instanceDecorator = (it: unknown) =>
      typeof it !== 'object' || it === null
        ? it
        : new Proxy(it, {
            get(target, key) {
              const value: unknown = Reflect.get(target, key);
              return typeof value === 'function' && key !== 'constructor'
                ? (...args: unknown[]) => Reflect.apply(value, target, args)
                : value;
            },
          });
    const connection = { host: '127.0.0.1', port: server.port };
    @Module({
      imports: [
        BullModule.forRoot({ connection }),
        LeaderElectionModule.forRoot({ name: uniqueName(), redis: connection, waitForStart: true }),
        BullModule.registerQueue({ name: 'wrapped' }),
      ],
    })
    class Application {}
    const application = await NestFactory.createApplicationContext(Application, {
      instrument: { instanceDecorator },
      logger: false,
    });
    try {
      const service = application.get(LeaderElectionService);
      const queue = service.fence(application.get<Queue>(getQueueToken('wrapped')));
      const { election } = service;
      await election.whenLeader();
      await claim(queue);
      assert.ok(await queue.add('job', {}));
      assert.equal(election.fence(queue), queue, 'it knows its election');
    } finally {
      await application.close();
    }
  });

  it("a partition's view has the options of its registration, and the injected queue is not fenced", async () => {
    const application = await boot({
      imports: [
        BullModule.forRoot({ connection: { url: server.url }, prefix: uniqueName() }),
        LeaderElectionModule.forRoot({ name: uniqueName(), url: 'memory:' }),
        LeaderElectionModule.forPartitions({ name: 'tenants', partitions: 1 }),
        LeaderQueueModule.registerPartitionQueuesAsync({
          name: 'mail',
          group: 'tenants',
          chunk: 2,
          slot: (_, { n }: { n: number }) => String(n),
          useFactory: () => ({ defaultJobOptions: { attempts: 3 } }),
        }),
      ],
    });
    const group = application.get<Partitions>(getPartitionsToken('tenants'));
    await until('it is owned', () => group.owned().length === 1);
    const view = await application.get<PartitionQueues>(getPartitionQueuesToken('mail')).of(0);
    assert.ok(!('chunk' in view.opts), 'BullMQ gets its own options alone');
    const jobs = [1, 2, 3, 4n].map((n) => ({ name: 'mail', data: { n } }));
    await assert.rejects(view.addBulk(jobs), ({ added }: BulkError<Job>) => added.length === 2);
    assert.equal(await view.getWaitingCount(), 2);
    assert.equal((await view.getJob('tenants%2F0-1'))?.opts.attempts, 3);

    await group.setEligible(false);
    await assert.rejects(view.add('mail', { n: 5 }), NOT_LEADER);
    assert.equal(origin(await application.get<Queue>(getQueueToken('mail')).add('mail', {})), null);
  });
});
