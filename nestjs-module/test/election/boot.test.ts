/** When elections begin: after everything else is up, and not at all where the boot fails. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo, type Server } from 'node:net';
import path from 'node:path';
import { mock } from 'node:test';
import { type INestApplication, Inject, Injectable, Module } from '@nestjs/common';
import { AbstractHttpAdapter, NestFactory } from '@nestjs/core';
import { Test } from '@nestjs/testing';
import {
  InjectElection,
  LeaderElectionModule,
  LeaderElectionService,
  OnElected,
} from '@interrex/nestjs';
import { type Election, InterrexError } from 'interrex';
import { runCoordinator } from 'interrex/node-cron';
import { application, nowhere } from '../processes.js';
import { boot, bootWith, closeAll, RecordingLogger, tick, until, uniqueName } from '../support.js';

type Adapter = new () => AbstractHttpAdapter;
const { plainServer } = require(path.join(__dirname, '../../smoke/plain-server.js')) as {
  plainServer(base: typeof AbstractHttpAdapter): Adapter;
};
const PlainServer = plainServer(AbstractHttpAdapter);

const stopped = (error: unknown) => error instanceof InterrexError && error.code === 'STOPPED';

describe('an election begins', () => {
  afterEach(closeAll);

  it('too late for a hook that asks whether it leads, which the log says once', async () => {
    @Injectable()
    class Schedules {
      constructor(@Inject(LeaderElectionService) readonly service: LeaderElectionService) {}

      async onApplicationBootstrap() {
        await this.write();
        await this.write();
      }

      async write() {
        await tick();
        assert.equal(this.service.isLeader(), false);
      }
    }
    const logger = new RecordingLogger();
    await bootWith({ name: uniqueName() }, { providers: [Schedules] }, logger);
    assert.equal(logger.lines.length, 1);
    assert.match(logger.lines[0]!, /isLeader\(\) was called during startup.*@OnElected/);
  });

  it("without a word about the package's own questions during the boot", async () => {
    @Injectable()
    class Schedules {
      constructor(@Inject(LeaderElectionService) readonly service: LeaderElectionService) {}

      onModuleInit() {
        runCoordinator(this.service.election);
      }
    }
    const logger = new RecordingLogger();
    await bootWith({ name: uniqueName() }, { providers: [Schedules] }, logger);
    assert.deepEqual(logger.lines, []);
  });

  it('after the last hook of the boot, whichever module has it', async () => {
    const roles: string[] = [];
    @Injectable()
    class Slow {
      constructor(@Inject(LeaderElectionService) readonly service: LeaderElectionService) {}

      async onApplicationBootstrap() {
        for (let i = 0; i < 5; i++) {
          roles.push(this.service.role);
          await tick();
        }
      }
    }
    @Module({ providers: [Slow] })
    class Distant {}
    @Module({
      imports: [Distant, LeaderElectionModule.forRoot({ name: uniqueName(), url: 'memory:' })],
      providers: [{ provide: 'slow', useClass: Slow }],
    })
    class Root {
      constructor(@Inject(LeaderElectionService) readonly service: LeaderElectionService) {}

      async onApplicationBootstrap() {
        await tick();
        roles.push(this.service.role);
      }
    }
    const app = await boot({ imports: [Root] });
    assert.deepEqual(new Set(roles), new Set(['stopped']));
    assert.equal(roles.length, 11);
    await app.get(LeaderElectionService).whenLeader();
  });

  it('for those who asked in the boot, too', async () => {
    const calls: string[] = [];
    const name = uniqueName();
    @Injectable()
    class Early {
      constructor(
        @Inject(LeaderElectionService) service: LeaderElectionService,
        @InjectElection(name) readonly other: Election,
      ) {
        void service.lead(() => calls.push('constructor'), { keep: true });
      }
      onModuleInit() {
        void this.other.lead(() => calls.push('onModuleInit'));
      }
      async onApplicationBootstrap() {
        const signal = AbortSignal.abort(new RangeError('enough'));
        await assert.rejects(this.other.whenLeader({ signal }), RangeError);
        const later = new AbortController();
        setTimeout(() => later.abort(new RangeError('enough')), 5);
        await assert.rejects(this.other.whenLeader({ signal: later.signal }), RangeError);
      }
    }
    await bootWith(
      { name: uniqueName() },
      { imports: [LeaderElectionModule.forFeature({ name })], providers: [Early] },
    );
    await until('both led', () => calls.length === 2);
  });

  it('which a hook that awaits it is told after a while', async () => {
    const logger = new RecordingLogger();
    const imports = [LeaderElectionModule.forRoot({ name: uniqueName(), url: 'memory:' })];
    const app = await Test.createTestingModule({ imports }).setLogger(logger).compile();
    mock.timers.enable({ apis: ['setTimeout'] });
    void app.get(LeaderElectionService).whenLeader();
    mock.timers.tick(10_000);
    mock.timers.reset();
    assert.match(logger.lines.join('\n'), /warn .* the application is not up yet/);
    await app.init();
    await app.get(LeaderElectionService).whenLeader();
    await app.close();
  });

  it('never, for an application that is closed instead', async () => {
    const app = await NestFactory.create(
      LeaderElectionModule.forRoot({ name: uniqueName(), url: 'memory:' }),
      new PlainServer(),
      { logger: false },
    );
    const leads = app.get(LeaderElectionService).whenLeader();
    await app.close();
    await assert.rejects(leads, stopped);
  });
});

describe('a boot that fails', () => {
  afterEach(closeAll);

  it('because a hook throws leaves nobody who takes part', async () => {
    const elections: Election[] = [];
    @Injectable()
    class Broken {
      constructor(@InjectElection() election: Election) {
        elections.push(election);
      }
      async onApplicationBootstrap() {
        await tick();
        throw new RangeError('no database');
      }
    }
    await assert.rejects(bootWith({ name: uniqueName() }, { providers: [Broken] }), RangeError);
    await tick();
    assert.equal(elections[0]!.role, 'stopped');
    assert.deepEqual(elections[0]!.history(), []);
  });

  it('and is survived by its process leaves nothing that keeps it alive', async () => {
    const { exit, output } = application('broken');
    assert.deepEqual(await exit, [0, null]);
    assert.equal(output(), 'failed: no database\n');
  });

  it('because one election does not start in time stops the others', async () => {
    const elections: Election[] = [];
    const name = uniqueName();
    @Injectable()
    class Both {
      constructor(@InjectElection() root: Election, @InjectElection(name) other: Election) {
        elections.push(root, other);
      }
    }
    const unreachable = { name, url: await nowhere(), startTimeout: 200 };
    const imports = [LeaderElectionModule.forFeature(unreachable)];
    await assert.rejects(
      bootWith({ name: uniqueName(), waitForStart: true }, { imports, providers: [Both] }),
      (error: unknown) => error instanceof InterrexError,
    );
    assert.deepEqual(
      elections.map(({ role }) => role),
      ['stopped', 'stopped'],
    );
  });
});

describe('a server', () => {
  const opened: { close(): unknown }[] = [];
  let calls: string[] = [];

  afterEach(async () => {
    await Promise.all(opened.splice(0).map((it) => it.close()));
    calls = [];
  });

  async function occupied(): Promise<number> {
    const server: Server = createServer().listen(0);
    await once(server, 'listening');
    opened.push(server);
    return (server.address() as AddressInfo).port;
  }

  async function create(options = {}, logger = new RecordingLogger()): Promise<INestApplication> {
    @Injectable()
    class Handler {
      @OnElected()
      elected() {
        calls.push('elected');
      }
    }
    @Module({
      imports: [
        LeaderElectionModule.forRoot({ name: uniqueName(), url: 'memory:', ...options } as never),
      ],
      providers: [Handler],
    })
    class Application {}
    const app = await NestFactory.create(Application, new PlainServer(), { logger });
    opened.push(app);
    return app;
  }

  it('whose port is in use never leads; it does once it listens elsewhere', async () => {
    const port = await occupied();
    const logger = new RecordingLogger();
    const app = await create({}, logger);
    const service = app.get(LeaderElectionService);
    await assert.rejects(app.listen(port), /EADDRINUSE/);
    for (let i = 0; i < 5; i++) await tick();
    assert.equal(service.role, 'stopped');
    assert.deepEqual(service.election.history(), []);
    assert.deepEqual(calls, []);
    assert.match(logger.lines.join('\n'), /warn The server is not listening/);
    await app.listen(0);
    await service.whenLeader();
  });

  it('whose address has to be looked up, or is none, never leads either', async () => {
    const port = await occupied();
    for (const [place, rule] of [
      [[port, 'localhost'], /EADDRINUSE/],
      [[1e6], /options.port/],
    ] as const) {
      const app = await create();
      const service = app.get(LeaderElectionService);
      await assert.rejects(app.listen(...(place as [number])), rule);
      for (let i = 0; i < 5; i++) await tick();
      assert.deepEqual(service.election.history(), []);
      await app.listen(0);
      await service.whenLeader();
    }
  });

  it('that is initialized leads without listening, and stops when that fails', async () => {
    const port = await occupied();
    const app = await create();
    await app.init();
    const service = app.get(LeaderElectionService);
    await service.whenLeader();
    await assert.rejects(app.listen(port), /EADDRINUSE/);
    assert.equal(service.isLeader(), false);
    await until('it stopped', () => service.role === 'stopped');
    await app.listen(0);
    await service.whenLeader();
    assert.equal(calls.length, 2);
  });

  it('that an adapter says can not listen stops it, too', async () => {
    const logger = new RecordingLogger();
    const app = await create({}, logger);
    const adapter = app.getHttpAdapter() as AbstractHttpAdapter;
    const listen = adapter.listen.bind(adapter) as (...args: unknown[]) => unknown;
    let ready = false;
    adapter.listen = (...args: unknown[]) => {
      if (ready) return listen(...args);
      const answer = args.at(-1) as (error: Error) => void;
      return setImmediate(answer, new Error('a hook of the framework'));
    };
    await app.init();
    const service = app.get(LeaderElectionService);
    await service.whenLeader();
    await assert.rejects(app.listen(0), /a hook of the framework/);
    assert.equal(service.isLeader(), false);
    await until('it stopped', () => service.role === 'stopped');
    assert.equal(logger.lines.filter((line) => /is not listening/.test(line)).length, 1);
    ready = true;
    await app.listen(0);
    await service.whenLeader();
  });

  it('that waited for its election stops it as well', async () => {
    const port = await occupied();
    const app = await create({ waitForStart: true });
    const service = app.get(LeaderElectionService);
    await assert.rejects(app.listen(port), /EADDRINUSE/);
    await until('it stopped', () => service.role === 'stopped');
  });
});
