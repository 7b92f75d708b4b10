/** Commands, the REPL, end-to-end tests and hot reloads, which boot the servers' root module. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { PassThrough } from 'node:stream';
import { mock } from 'node:test';
import { type DynamicModule, Inject, Logger, Module } from '@nestjs/common';
import { NestFactory, repl } from '@nestjs/core';
import { Transport } from '@nestjs/microservices';
import { Test } from '@nestjs/testing';
import {
  ForEachKey,
  InjectPartitions,
  LeaderElectionModule,
  LeaderElectionService,
  LeaderElectionTestingModule,
  LeaderInterval,
  RunOnOwner,
  WhileLeader,
} from '@interrex/nestjs';
import type { Leadership, Partitions } from 'interrex';
import { startRedis, tick, until, uniqueName } from '../support.js';

type Close = () => Promise<unknown>;
type Launch = (root: DynamicModule) => Promise<Close>;

@Module({})
class AppModule {}
/** The module in which nest-commander wraps the application's. */
@Module({})
class CommandRunnerModule {}

const worker: Launch = async (root) => {
  const app = await NestFactory.createApplicationContext(root, {
    logger: false,
    abortOnError: false,
  });
  return () => app.close();
};
const microservice: Launch = async (root) => {
  const options = { host: '127.0.0.1', port: 0 };
  const app = await NestFactory.createMicroservice(root, {
    transport: Transport.TCP,
    options,
    logger: false,
  });
  await app.listen();
  return () => app.close();
};
const command: Launch = (root) => worker({ module: CommandRunnerModule, imports: [root] });
const shell: Launch = async (root) => {
  const server = await repl(root, { input: new PassThrough(), output: new PassThrough() });
  return async () => server.close();
};
const endToEnd =
  (isOverridden: boolean): Launch =>
  async (root) => {
    const builder = Test.createTestingModule({ imports: [root] });
    if (isOverridden) LeaderElectionTestingModule.override(builder, { leads: false });
    const app = await (await builder.compile()).createNestApplication().init();
    return () => app.close();
  };

describe('a short-lived application', () => {
  let redis: Awaited<ReturnType<typeof startRedis>>;
  let name: string;
  let warnings: string[];
  const closers: Close[] = [];
  before(async () => (redis = await startRedis()));
  after(() => redis.stop());
  beforeEach(() => {
    [name, warnings] = [uniqueName(), []];
    mock.method(process, 'emitWarning', (text: string) => {
      if (/is a candidate/.test(text)) warnings.push(text);
    });
  });
  afterEach(async () => {
    await Promise.all(closers.splice(0).map((close) => close()));
    mock.restoreAll();
    Logger.overrideLogger(false);
  });

  async function start(launch: Launch, candidate?: string, hidden?: string) {
    let service!: LeaderElectionService;
    let runs = 0;
    const made: Jobs[] = [];
    class Jobs {
      constructor(@Inject(LeaderElectionService) given: LeaderElectionService) {
        service = given;
        made.push(this);
      }
      @LeaderInterval(366 * 86_400_000, { name: 'export', retry: false })
      async export() {
        runs++;
      }
    }
    const imports = [
      LeaderElectionModule.forRoot({
        name,
        url: redis.url,
        links: 'off',
        profile: 'wide',
        candidate,
        hidden,
      }),
    ];
    const close = await launch({ module: AppModule, imports, providers: [Jobs] });
    closers.push(close, () => service.election.stop());
    await until('it has joined', () => service.election.connected);
    return { service, jobs: made[0]!, runs: () => runs };
  }

  const withVariable =
    (value: string, launch: Launch): Launch =>
    async (root) => {
      process.env.INTERREX_CANDIDATE = value;
      try {
        return await launch(root);
      } finally {
        delete process.env.INTERREX_CANDIDATE;
      }
    };

  for (const [tool, launch] of [
    ['context', worker],
    ['command', command],
  ] as const)
    it(`fails its startup as a ${tool} that does not say whether it is a worker`, async () => {
      const refusal = new RegExp(
        `has no server, and has leader work in '${name}'.*INTERREX_CANDIDATE=false`,
      );
      await assert.rejects(start(launch), refusal);
      await assert.rejects(start(launch, undefined, 'false'), refusal);
      await assert.rejects(startWithGroup(launch), /has leader work in '.*-tenants'/);
      await assert.rejects(start(withVariable('maybe', launch)), /INTERREX_CANDIDATE is "maybe"/);
    });

  it('needs to say nothing as a microservice, or without leader work', async () => {
    const { service } = await start(microservice);
    await service.whenLeader();
    const imports = [LeaderElectionModule.forRoot({ name, url: redis.url })];
    closers.push(await worker({ module: AppModule, imports }));
  });

  it('is a worker by the variable, which a REPL in its container ignores', async () => {
    const opened = await start(withVariable('true', shell));
    const { service } = await start(withVariable('true', worker));
    await service.whenLeader();
    assert.equal(
      opened.service.members().find(({ id }) => id === opened.service.election.id)?.candidate,
      false,
    );
  });

  it("rejects a script's call of a job's method, but not a web tier's", async () => {
    const script = await start(withVariable('false', worker), 'true');
    await assert.rejects(script.jobs.export(), {
      code: 'NOT_LEADER',
      message: /runNow\("export"\)/,
    });
    const web = await start(microservice, 'false');
    assert.equal(await web.jobs.export(), undefined);
    assert.deepEqual([script.runs(), web.runs()], [0, 0]);
  });

  it('works as a REPL with candidate: true', async () => {
    const alone = await start(shell, 'true');
    await alone.service.runNow('export');
    await until('it runs the job', () => alone.runs() === 1);
  });

  for (const [tool, launch, candidate] of [
    ['command with candidate: false', command, 'false'],
    ['REPL', shell, undefined],
  ] as const) {
    it(`leaves the jobs to a worker as a ${tool}`, async () => {
      const [first, second] = [await start(launch, candidate), await start(worker, 'true')];
      await second.service.whenLeader();
      await first.service.runNow('export');
      await until('the worker runs the job', () => second.runs() === 1);
      assert.deepEqual([first.runs(), warnings], [0, []]);
    });
  }

  const KEYS = [1, 2, 3, 4, 5, 6];

  async function startWithGroup(launch: Launch, candidate?: string) {
    const group = `${name}-tenants`;
    const made: Tenants[] = [];
    class Tenants {
      readonly started = new Set<number>();
      constructor(@InjectPartitions(group) readonly partitions: Partitions) {
        made.push(this);
      }
      list() {
        return KEYS;
      }
      @ForEachKey(group, { keys: 'list' })
      async hold(key: number, leadership: Leadership) {
        this.started.add(key);
        leadership.progress();
        if (!leadership.draining.aborted) await once(leadership.draining, 'abort');
      }
      @RunOnOwner(group)
      async ownerOf(_key: number) {
        return this.partitions.id;
      }
    }
    const imports = [
      LeaderElectionModule.forRoot({
        name,
        url: redis.url,
        links: 'off',
        profile: 'wide',
        candidate,
      }),
      LeaderElectionModule.forPartitions({ name: group, partitions: 2 }),
    ];
    closers.push(await launch({ module: AppModule, imports, providers: [Tenants] }));
    return made[0]!;
  }

  it('leaves partitions and keys to a worker with candidate: false, and can call their owner', async () => {
    const [first, second] = [
      await startWithGroup(command, 'false'),
      await startWithGroup(worker, 'true'),
    ];
    await until('the worker has every key', () => second.started.size === KEYS.length);
    for (const key of KEYS) assert.equal(await first.ownerOf(key), second.partitions.id);
    assert.deepEqual([first.partitions.owned(), first.started.size, warnings], [[], 0, []]);
  });

  it('works as a command with candidate: true', async () => {
    const alone = await startWithGroup(command, 'true');
    await until('it has every key', () => alone.started.size === KEYS.length);
    assert.deepEqual(warnings, []);
  });

  it('warns as the generated end-to-end test, unless its elections are replaced', async () => {
    await start(endToEnd(true));
    assert.equal(warnings.length, 0);
    await start(endToEnd(false));
    assert.match(warnings.join(), /This test is a candidate.*override\(\)/);
  });

  it('passes its port to the next one in a hot reload, once its work has drained', async () => {
    const load = createRequire(__filename);
    const port: number = await load('../../../tests/node/support/redis.js').freePort();
    let [isRunning, mayEnd] = [false, false];
    class Work {
      @WhileLeader()
      async produce({ draining }: Leadership) {
        isRunning = true;
        await once(draining, 'abort');
        await until('it may end', () => mayEnd);
      }
    }
    const create = async () => {
      const imports = [LeaderElectionModule.forRoot({ name, url: 'memory:', drainLimit: 60_000 })];
      return NestFactory.create(
        { module: AppModule, imports, providers: [Work] },
        { logger: false },
      );
    };
    const old = await create();
    await old.listen(port, '127.0.0.1');
    await until('it works', () => isRunning);
    const closed = old.close();
    const next = await (await create()).init();
    closers.push(() => next.close());
    await Promise.all([next.listen(port, '127.0.0.1'), closed, tick().then(() => (mayEnd = true))]);
    await next.get(LeaderElectionService).whenLeader();
  });
});
