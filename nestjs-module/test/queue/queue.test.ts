/** `LeaderQueueModule` on a real Redis: what is injected under a queue's usual name is the leader's alone to add to. */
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
import { Injectable, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { getElectionToken, LeaderElectionModule, LeaderElectionService } from '@interrex/nestjs';
import { LeaderQueueModule } from '@interrex/nestjs/bullmq';
import type { FlowProducer, Job, Queue } from 'bullmq';
import type { Election } from 'interrex';
import { type BulkError, claim, fencedQueue, origin } from 'interrex/bullmq';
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

describe('LeaderQueueModule', () => {
  let server: RedisServer;
  before(async () => (server = await startRedis()));
  after(() => server.stop());
  afterEach(closeAll);

  @Injectable()
  class Producer {
    constructor(
      @InjectQueue('invoices') readonly invoices: Queue,
      @InjectQueue('reports') readonly reports: Queue,
      @InjectFlowProducer('orders') readonly orders: FlowProducer,
    ) {}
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
    const slot = (_: string, { customer }: { customer: number }) => customer;
    return boot({
      imports: [
        BullModule.forRoot({ connection, prefix: name }),
        LeaderElectionModule.forRoot({ name, redis: client ?? connection }),
        LeaderElectionModule.forFeature({ name: 'reporting', redis: client ?? connection }),
        LeaderQueueModule.registerQueue({ name: 'invoices', slot }),
        LeaderQueueModule.registerQueueAsync({
          name: 'reports',
          election: 'reporting',
          useFactory: () => ({ defaultJobOptions: { attempts: 3 } }),
        }),
        LeaderQueueModule.registerFlowProducer({ name: 'orders', election: name }),
      ],
      providers: [Producer, Worker],
    });
  }

  it('injects queues to which the leader alone adds, and its successor when it has closed', async () => {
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
        LeaderQueueModule.registerQueue({ name: 'wrapped' }),
      ],
    })
    class Application {}
    const application = await NestFactory.createApplicationContext(Application, {
      instrument: { instanceDecorator },
      logger: false,
    });
    try {
      const queue = application.get<Queue>(getQueueToken('wrapped'));
      const { election } = application.get(LeaderElectionService);
      await election.whenLeader();
      await claim(queue);
      assert.ok(await queue.add('job', {}));
      assert.equal(fencedQueue(queue, election), queue, 'it knows its election');
    } finally {
      await application.close();
    }
  });

  it('adds a bulk in chunks where `chunk` says so, and refuses a bad one at boot', async () => {
    const connection = { host: '127.0.0.1', port: server.port };
    const imports = (chunk: number) => [
      BullModule.forRoot({ connection, prefix: uniqueName() }),
      LeaderElectionModule.forRoot({ name: uniqueName(), url: 'memory:' }),
      LeaderQueueModule.registerQueue({ name: 'mail', chunk }),
    ];
    const application = await boot({ imports: imports(2) });
    await application.get(LeaderElectionService).whenLeader();
    const queue = application.get<Queue>(getQueueToken('mail'));
    assert.ok(!('chunk' in queue.opts), 'BullMQ gets its own options alone');
    const jobs = [1, 2, 3, 4n].map((n) => ({ name: 'mail', data: { n } }));
    await assert.rejects(queue.addBulk(jobs), ({ added }: BulkError<Job>) => added.length === 2);
    assert.equal(await queue.getWaitingCount(), 2);
    await assert.rejects(boot({ imports: imports(0) }), { code: 'CONFIG', message: /chunk is 0/ });
  });

  it('says what is missing where there is no such election', async () => {
    const connection = { host: '127.0.0.1', port: server.port };
    const queue = (election?: string) => [
      BullModule.forRoot({ connection }),
      LeaderQueueModule.registerQueue({ name: 'invoices', election }),
    ];
    const refused = (message: RegExp) => ({ code: 'CONFIG', message });
    await assert.rejects(boot({ imports: queue() }), refused(/import LeaderElectionModule/));
    const root = LeaderElectionModule.forRoot({ name: uniqueName(), url: 'memory:' });
    await assert.rejects(
      boot({ imports: [root, ...queue('nobody')] }),
      refused(/"invoices" .* "nobody", which no forRoot or forFeature sets up/),
    );
  });
});
