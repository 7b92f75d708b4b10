/** Locks and outgoing calls, from the first startup hook to the last shutdown hook, on a real Redis. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Inject, Injectable, Module } from '@nestjs/common';
import {
  LeaderElectionModule,
  LeaderElectionService,
  RunOnLeader,
  RunOnOwner,
  WhileOwner,
} from '@interrex/nestjs';
import { nowhere } from '../processes.js';
import {
  bootWith,
  closeAll,
  RecordingLogger,
  startRedis,
  tick,
  until,
  uniqueName,
} from '../support.js';

const HOOKS = [
  'onModuleInit',
  'onApplicationBootstrap',
  'onModuleDestroy',
  'beforeApplicationShutdown',
  'onApplicationShutdown',
];

@Injectable()
class Api {
  constructor(@Inject(LeaderElectionService) readonly service: LeaderElectionService) {}
  @RunOnLeader() async leader() {
    return this.service.id;
  }
  @RunOnOwner('shards') async owner(_key: string) {
    return this.service.id;
  }
  @WhileOwner('shards') async own() {}
}

describe("an application's whole life", () => {
  let redis: Awaited<ReturnType<typeof startRedis>>;
  let namespace: string;
  before(async () => (redis = await startRedis()));
  beforeEach(() => (namespace = uniqueName()));
  afterEach(closeAll);
  after(() => redis.stop());

  /** The hooks are a global module's, which Nest starts first and closes last. */
  async function instance(
    hooks: Record<string, (api: Api) => unknown> = {},
    options = {},
    logger?: RecordingLogger,
  ) {
    const useFactory = (api: Api) =>
      Object.fromEntries(Object.entries(hooks).map(([name, hook]) => [name, () => hook(api)]));
    @Module({ providers: [Api, { provide: 'hooks', useFactory, inject: [Api] }] })
    class Feature {}
    const imports = [
      { module: Feature, global: true },
      LeaderElectionModule.forPartitions({ name: 'shards', partitions: 1 }),
    ];
    const app = await bootWith(
      { name: 'shop', namespace, url: redis.url, ...options },
      { imports },
      logger,
    );
    return { app, service: app.get(Api).service };
  }

  it('has locks and calls in every hook, and no candidacy', async () => {
    const other = (await instance()).service;
    await other.whenLeader();
    const seen: unknown[] = [];
    const hook = async (api: Api) =>
      seen.push([
        await api.service.withLock('key', () => api.leader()),
        await api.owner('key'),
        api.service.role,
      ]);
    const { app, service } = await instance(Object.fromEntries(HOOKS.map((it) => [it, hook])));
    await service.whenCaughtUp();
    await app.close();
    assert.deepEqual(
      seen,
      HOOKS.map(() => [{ value: other.id }, other.id, 'stopped']),
    );
    await assert.rejects(
      service.withLock('key', () => {}),
      { code: 'STOPPED' },
    );
  });

  it('can hold a lock for a block, and ask for its holder, in every hook', async () => {
    const seen: unknown[] = [];
    const hook = async ({ service }: Api) => {
      const before = await service.lockHolder('key');
      await using lock = await service.lock('key', { lease: 60_000 });
      seen.push([before, lock?.check(30_000), (await service.lockHolder('key'))?.label]);
    };
    const hooks = Object.fromEntries(HOOKS.map((it) => [it, hook]));
    const { app, service } = await instance(hooks, { label: 'web-4' });
    await app.close();
    assert.deepEqual(
      seen,
      HOOKS.map(() => [null, true, 'web-4']),
    );
    await assert.rejects(service.lock('key'), { code: 'STOPPED' });
    await assert.rejects(service.lockHolder('key'), { code: 'STOPPED' });
  });

  it("ends a lock()'s wait from the boot when the shutdown begins", async () => {
    await using held = await (await instance()).service.lock('key');
    let ended: Promise<void> | undefined;
    const { app } = await instance({
      onModuleInit({ service }) {
        ended = assert.rejects(service.lock('key', { wait: Infinity }), { code: 'STOPPED' });
      },
      onModuleDestroy: () => ended,
    });
    await app.close();
    await ended;
    assert.ok(held?.check());
  });

  it('can send messages and steer jobs while it shuts down', async () => {
    const other = (await instance()).service;
    await other.runOnce('export', 1, () => {});
    const message = once(other.election, 'message');
    let paused: boolean | undefined;
    const { app } = await instance({
      async onApplicationShutdown({ service }) {
        await service.send('all', 'reload');
        await service.pauseJob('export');
        paused = (await service.jobs())[0]!.paused;
      },
    });
    await app.close();
    assert.equal(paused, true);
    assert.equal((await message)[0].data, 'reload');
  });

  it('migrates on one instance at a time', async () => {
    const steps: string[] = [];
    const migrate = async () => {
      steps.push('begin');
      await tick();
      steps.push('end');
    };
    const onModuleInit = ({ service }: Api) =>
      service.withLock('migrations', migrate, { wait: Infinity });
    await Promise.all(
      [false, false, true].map((waitForStart) => instance({ onModuleInit }, { waitForStart })),
    );
    assert.equal(steps.join(' '), 'begin end begin end begin end');
  });

  it('logs why a lock in a hook waits for the store', async () => {
    const logger = new RecordingLogger();
    const onModuleInit = async ({ service }: Api) => {
      const controller = new AbortController();
      const waiting = service.withLock('key', () => {}, {
        wait: Infinity,
        signal: controller.signal,
      });
      await until('it is logged', () => /^error shop: /.test(logger.lines.join()));
      controller.abort();
      await assert.rejects(waiting, { name: 'AbortError' });
    };
    await instance({ onModuleInit }, { url: await nowhere() }, logger);
  });

  it("answers the first instance's call after the boot, or says why a hook cannot await it", async () => {
    let answer: Promise<unknown> | undefined;
    const { service } = await instance({
      async onModuleInit(api) {
        answer = api.leader();
        await assert.rejects(api.service.ask('Api.leader', [], { timeout: 100 }), {
          code: 'TIMEOUT',
          message: /cannot lead before its startup hooks/,
        });
      },
    });
    assert.equal(await answer, service.id);
  });

  it("keeps a request's wait through the shutdown, and ends that of a loop from the boot", async () => {
    const other = (await instance()).service;
    let release: ((value?: unknown) => void) | undefined;
    void other.withLock('key', () => new Promise((resolve) => (release = resolve)));
    await until('it is held', () => release !== undefined);
    const wait = (service: LeaderElectionService) =>
      service
        .withLock('key', ({ draining }) => draining.aborted, { wait: Infinity })
        .catch(({ code }: { code: string }) => code);
    const waits: Promise<unknown>[] = [];
    const { app, service } = await instance({
      onModuleInit: (api) => waits.push(wait(api.service)),
      onModuleDestroy: () => waits[0],
      onApplicationShutdown: () => (release!(), waits[1]),
    });
    await service.whenCaughtUp();
    waits.push(wait(service));
    await app.close();
    assert.deepEqual(await Promise.all(waits), ['STOPPED', { value: false }]);
  });

  it('drains a lock that was taken during the shutdown', async () => {
    const ended: string[] = [];
    const hold = (service: LeaderElectionService, key: string, onHeld = () => {}) =>
      service.withLock(key, async ({ draining }) => {
        onHeld();
        await once(draining, 'abort');
        ended.push(key);
      });
    const { app } = await instance(
      {
        onModuleDestroy: ({ service }) => hold(service, 'awaited'),
        onApplicationShutdown: ({ service }) =>
          new Promise<void>((resolve, reject) => hold(service, 'last', resolve).catch(reject)),
      },
      { drainLimit: 200 },
    );
    await app.close();
    assert.deepEqual(ended, ['awaited', 'last']);
  });

  it('ends a loop of locks that a shutdown hook awaits, at shutdownLimit', async () => {
    const logger = new RecordingLogger();
    const loop = async ({ service }: Api) => {
      for (;;) await service.withLock('key', tick);
    };
    let ended: unknown;
    const onApplicationShutdown = (api: Api) => loop(api).catch(({ code }) => (ended = code));
    const { app } = await instance({ onApplicationShutdown }, { shutdownLimit: '100' }, logger);
    await app.close();
    assert.equal(ended, 'STOPPED');
    assert.match(logger.lines.join(), /Raise shutdownLimit/);
  });

  it('has no locks between a stop() and a start() of its own', async () => {
    const { service } = await instance();
    await service.whenLeader();
    await service.election.stop();
    await assert.rejects(
      service.withLock('key', () => 1),
      { code: 'STOPPED' },
    );
    await service.election.start();
    assert.deepEqual(await service.withLock('key', () => 1), { value: 1 });
  });
});
