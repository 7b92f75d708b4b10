/** Groups of partitions in real applications: `forPartitions`, `@WhileOwner`, queues, status and health. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { BullModule, Processor, WorkerHost } from '@nestjs/bullmq';
import { Injectable, Module, type ModuleMetadata } from '@nestjs/common';
import { LazyModuleLoader, NestFactory } from '@nestjs/core';
import {
  getPartitionsToken,
  InjectPartitions,
  LeaderElectionModule,
  LeaderElectionService,
  LeaderElectionTestingModule,
  LeaderStatusModule,
  WhileOwner,
} from '@interrex/nestjs';
import {
  getPartitionQueuesToken,
  LeaderQueueModule,
  type PartitionQueues,
} from '@interrex/nestjs/bullmq';
import { LeaderHealthIndicator } from '@interrex/nestjs/terminus';
import type { Job } from 'bullmq';
import type { Leadership, Partitions } from 'interrex';
import { origin } from 'interrex/bullmq';
import type { TestPartitions } from 'interrex/testing';
import { Redis } from 'ioredis';
import { boot, bootWith, closeAll, RecordingLogger, tick, uniqueName, until } from '../support.js';

const { startRedis } = createRequire(__filename)('../../../tests/node/support/redis.js') as {
  startRedis(): Promise<{ port: number; stop(): Promise<void> }>;
};

const FAST = { heartbeat: 50, timeout: 30_000 };

/** An instance with the group `imports`. The root's priority and preempt must not reach the group. */
function instance(namespace: string, metadata: ModuleMetadata, logger?: RecordingLogger) {
  const group = LeaderElectionModule.forPartitions({ name: 'imports', partitions: 4 });
  const root = { name: 'root', namespace, priority: 1, preempt: true, ...FAST };
  return bootWith(root, { ...metadata, imports: [group, ...(metadata.imports ?? [])] }, logger);
}

@Injectable()
class Importer {
  readonly running = new Map<number, number>();
  readonly story: string[] = [];

  constructor(@InjectPartitions('imports') readonly group: Partitions<number, number>) {}

  @WhileOwner('imports')
  async consume(partition: number, leadership: Leadership) {
    const election = this.group.election(partition);
    const checkpoint = election.value ?? 0;
    this.running.set(partition, checkpoint);
    await once(leadership.draining, 'abort');
    await tick();
    await election.publish(checkpoint + 1);
    this.running.delete(partition);
    this.story.push('drained');
  }

  onModuleDestroy() {
    this.story.push(`destroy, owning ${this.group.owned().length}`);
  }

  onApplicationShutdown() {
    this.story.push('shutdown');
  }
}

describe('a group of partitions', () => {
  afterEach(closeAll);

  it('moves a partition only when a method that outlasts its abort has returned', async () => {
    let finish = () => {};
    const finished = new Promise<void>((resolve) => (finish = resolve));
    const begun: Leadership[] = [];
    @Injectable()
    class Slow {
      @WhileOwner('imports')
      async consume(_: number, leadership: Leadership) {
        begun.push(leadership);
        await once(leadership.signal, 'abort');
        await finished;
        await leadership.publish(7).catch(() => {}); // refused at the shutdown
      }
    }
    const imports = [LeaderElectionModule.forPartitions({ name: 'imports', partitions: 2 })];
    const root = { name: 'root', namespace: uniqueName(), drainLimit: 20, ...FAST };
    await bootWith(root, { imports, providers: [Slow] });
    await until('both have begun', () => begun.length === 2);
    const again = [LeaderElectionModule.forPartitions({ name: 'imports', partitions: 2 })];
    const { running } = (await bootWith(root, { imports: again, providers: [Importer] })).get(
      Importer,
    );
    await until('one is aborted', () => begun.some(({ signal }) => signal.aborted));
    await sleep(200);
    assert.equal(running.size, 0);
    finish();
    await until('it has moved', () => running.size === 1);
    assert.deepEqual([...running.values()], [7]);
  });

  it('spreads a method over instances, and drains before the application shuts down', async () => {
    const namespace = uniqueName();
    const logger = new RecordingLogger();
    const one = (await instance(namespace, { providers: [Importer] }, logger)).get(Importer);
    await until('one runs all', () => one.running.size === 4);
    const second = await instance(namespace, { providers: [Importer] }, logger);
    const two = second.get(Importer);
    await until('each runs two', () => one.running.size === 2 && two.running.size === 2);
    assert.deepEqual([...two.running.values()], [1, 1]);

    await second.close();
    assert.deepEqual(two.story, ['drained', 'drained', 'destroy, owning 0', 'shutdown']);
    await until('one runs all again', () => one.running.size === 4);
    assert.deepEqual([...one.running.values()].sort(), [0, 0, 2, 2]);
    assert.deepEqual(
      logger.lines.filter((line) => line.startsWith('error')),
      [],
    );
  });

  it('restarts a failing partition alone, keeps it, and reports it in the health check', async () => {
    const calls = [0, 0, 0, 0];
    const terms = new Set<number>();
    @Injectable()
    class Poisoned {
      @WhileOwner('imports', { restartDelay: 1, maxRestartDelay: 5 })
      async consume(partition: number, leadership: Leadership) {
        calls[partition]!++;
        if (partition === 2 && terms.add(leadership.term)) throw new Error('bad event');
        await once(leadership.draining, 'abort');
      }
    }
    const logger = new RecordingLogger();
    const app = await instance(
      uniqueName(),
      { providers: [Poisoned, LeaderHealthIndicator] },
      logger,
    );
    await until('it has failed often', () => calls[2]! > 7 && !calls.includes(0));
    assert.deepEqual([calls[0], calls[1], calls[3], terms.size], [1, 1, 1, 1]);
    const handler = '@WhileOwner on Poisoned.consume (partition 2)';
    assert.ok(logger.lines.some((line) => line.includes(`${handler} failed (attempt 7)`)));

    const check = app.get(LeaderHealthIndicator).check('it', { election: 'imports' });
    const { failures, ...rest } = (await check)['it']!;
    assert.deepEqual(rest, { status: 'up', connected: true, owned: 4 });
    assert.deepEqual(failures, [{ handler, count: failures[0].count }]);
  });

  it('logs a method that returns while it owns its partition, once', async () => {
    let calls = 0;
    @Injectable()
    class Brief {
      @WhileOwner('imports')
      async consume() {
        calls++;
      }
    }
    const logger = new RecordingLogger();
    await instance(uniqueName(), { providers: [Brief] }, logger);
    await until('it has run in each partition', () => calls === 4);
    const early = /^warn .*Brief\.consume \(partition \d\) has returned while/;
    assert.equal(logger.lines.filter((line) => early.test(line)).length, 1);
  });

  it('leaves the partitions to the instance that can work on them', async () => {
    let calls = 0;
    @Injectable()
    class Broken {
      @WhileOwner('imports', { restartDelay: 1, maxRestartDelay: 50 })
      consume() {
        return Promise.reject(new Error(`call ${++calls}`));
      }
    }
    // A failing partition is offered to others after two timeouts.
    const root = { name: 'root', namespace: uniqueName(), heartbeat: 100, timeout: 1500 };
    const imports = () => [LeaderElectionModule.forPartitions({ name: 'imports', partitions: 4 })];
    await bootWith(root, { imports: imports(), providers: [Broken] });
    await until('it fails', () => calls > 0);
    const idle = await bootWith(root, { imports: imports(), providers: [LeaderHealthIndicator] });
    await idle.get(LeaderHealthIndicator).check('it', { election: 'imports' });
    const healthy = await bootWith(root, { imports: imports(), providers: [Importer] });
    const importer = healthy.get(Importer);
    await until('the healthy instance runs all', () => importer.running.size === 4);
  });

  it('starts the method of a lazy module in the partitions that are owned already', async () => {
    @Module({ providers: [Importer] })
    class Late {}
    const app = await instance(uniqueName(), {});
    const group = app.get<Partitions>(getPartitionsToken('imports'));
    await until('all are owned', () => group.owned().length === 4);
    const late = (await app.get(LazyModuleLoader).load(() => Late)).get(Importer);
    await until('it runs in all', () => late.running.size === 4);
  });

  it('takes options from a factory, and has a status page', async () => {
    @Module({ providers: [{ provide: 'regions', useValue: ['eu', 'us'] }], exports: ['regions'] })
    class Settings {}
    const imports = [
      LeaderElectionModule.forRoot({ name: uniqueName(), url: 'memory:', waitForStart: true }),
      LeaderElectionModule.forPartitionsAsync({
        name: 'regions',
        imports: [Settings],
        inject: ['regions'],
        useFactory: async (partitions: string[]) => ({ partitions, weight: '3' }),
      }),
      LeaderStatusModule.forRoot({ path: 'regions', election: 'regions' }),
    ];
    const app = await NestFactory.create({ module: class {}, imports }, { logger: false });
    await app.listen(0, '127.0.0.1');
    const { port } = app.getHttpServer().address() as AddressInfo;
    const headers = { accept: 'text/event-stream' };
    const live = await fetch(`http://127.0.0.1:${port}/regions`, { headers });
    const closed = app.close();
    const { partitions } = JSON.parse(/^data: (.*)$/m.exec(await live.text())![1]!);
    await closed;
    assert.deepEqual([partitions.count, partitions.members[0].weight], [2, 3]);
  });

  for (const leads of [true, false]) {
    it(`is a test double beside the testing module with leads: ${leads}`, async () => {
      const imports = [
        LeaderElectionTestingModule.forRoot({ leads }),
        LeaderElectionModule.forPartitions({ name: 'imports', partitions: 2 }),
      ];
      const app = await boot({ imports, providers: [Importer] });
      const group = app.get<TestPartitions>(getPartitionsToken('imports'));
      const { running } = app.get(Importer);
      assert.deepEqual(group.owned(), leads ? [0, 1] : []);
      await until('it runs in those', () => running.size === group.owned().length);
      await group.assign(1);
      await until('it runs in 1', () => running.get(1) === 0);
      await group.revoke(1);
      assert.equal(running.has(1), false);
      await group.assign(1);
      await until('it resumes from its checkpoint', () => running.get(1) === 1);
    });
  }

  it('refuses what cannot work, by name', async () => {
    const { forPartitions, forPartitionsAsync, forFeature } = LeaderElectionModule;
    const fails = (metadata: ModuleMetadata, message: RegExp) =>
      assert.rejects(instance(uniqueName(), metadata), { code: 'CONFIG', message });
    @Injectable()
    class Misspelt {
      @WhileOwner('improts')
      async consume() {}
    }
    await fails({ providers: [Misspelt] }, /group 'improts'.*there are: imports/);
    await fails(
      { imports: [forPartitions({ name: 'imports', partitions: 5 })] },
      /different options/,
    );
    await fails(
      { imports: [forPartitions({ name: 'root', partitions: 1 })] },
      /an election already/,
    );
    await fails({ imports: [forFeature({ name: 'imports' })] }, /already has/);
    await fails({ imports: [forPartitions({ name: 'none', partitions: 0 })] }, /partitions/);
    const empty = forPartitionsAsync({ name: 'empty', useFactory: () => undefined as never });
    await fails({ imports: [empty] }, /must return \{ partitions/);
    assert.throws(() => forPartitions({ partitions: 1 } as never), /name is required/);
    assert.throws(() => forPartitionsAsync({ name: 'x' } as never), /useFactory is required/);
    assert.throws(() => {
      class Resigning {
        @WhileOwner('imports', { resignAfter: 1 } as never)
        async consume() {}
      }
      return Resigning;
    }, /unknown option resignAfter/);
  });

  it('fences a queue per partition, over one connection', async () => {
    const server = await startRedis();
    const connection = { host: '127.0.0.1', port: server.port, maxRetriesPerRequest: null };
    const redis = new Redis(connection);
    const seen: Job[] = [];
    @Processor('events')
    class Worker extends WorkerHost {
      override async process(job: Job) {
        seen.push(job);
      }
    }
    try {
      const imports = [
        BullModule.forRoot({ connection }),
        LeaderQueueModule.registerPartitionQueues({ name: 'events', group: 'imports' }),
      ];
      const app = await instance(uniqueName(), { imports, providers: [Worker] });
      const group = app.get<Partitions>(getPartitionsToken('imports'));
      const queues = app.get<PartitionQueues>(getPartitionQueuesToken('events'));
      await until('all are owned', () => group.owned().length === 4);
      const clients = async () =>
        String(await redis.client('LIST'))
          .trim()
          .split('\n').length;
      await (await queues.of(0)).add('event', {});
      await until('the worker is connected', () => seen.length === 1);
      const before = await clients();
      for (const partition of [1, 2, 3]) await (await queues.of(partition)).add('event', {});
      await until('all are processed', () => seen.length === 4);
      assert.deepEqual(
        seen.map((job) => origin(job)!.election),
        ['imports/0', 'imports/1', 'imports/2', 'imports/3'],
      );
      assert.equal(await clients(), before);
      assert.equal(await queues.of(1), await queues.of(1));

      await group.setEligible(false);
      await assert.rejects((await queues.of(1)).add('event', {}), { code: 'NOT_LEADER' });
      const stray = LeaderQueueModule.registerPartitionQueues({
        name: 'x',
        group: 'y',
        connection,
      });
      await assert.rejects(boot({ imports: [stray] }), /group "y", which no forPartitions/);
    } finally {
      await closeAll();
      redis.disconnect();
      await server.stop();
    }
  });
});

describe('a preference', () => {
  afterEach(closeAll);

  it('comes from the options, and changes through the service', async () => {
    const name = uniqueName();
    const join = async (priority: string) => {
      const options = { name, priority, preempt: 'true', successor: 'newest' as const };
      const app = await bootWith({ ...options, heartbeat: 50, timeout: 250 });
      return app.get(LeaderElectionService);
    };
    const low = await join('1');
    await low.whenLeader();
    const high = await join('2');
    await high.whenLeader();
    await low.setPriority(3);
    await low.whenLeader();
    await low.setEligible(false);
    assert.equal(low.isLeader(), false);
    await high.whenLeader();
    await until('low is no candidate', () => high.members().some((it) => !it.candidate));
  });
});
