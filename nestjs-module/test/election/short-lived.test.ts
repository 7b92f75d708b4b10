/** Commands, the REPL, end-to-end tests and hot reloads, which boot the servers' root module. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { PassThrough } from 'node:stream';
import { mock } from 'node:test';
import { type DynamicModule, Inject, Logger, Module } from '@nestjs/common';
import { NestFactory, repl } from '@nestjs/core';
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
import { Election, type Leadership, type Partitions } from 'interrex';
import { startRedis, tick, until, uniqueName } from '../support.js';

type Close = () => Promise<unknown>;
type Launch = (root: DynamicModule) => Promise<Close>;

@Module({})
class AppModule {}
/** The module in which nest-commander wraps the application's. */
@Module({})
class CommandRunnerModule {}

const worker: Launch = async (root) => {
  const app = await NestFactory.createApplicationContext(root, { logger: false });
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
    // The order of an election is best effort, so the test does not depend on who wins.
    const setPriority = mock.method(Election.prototype, 'setPriority').mock;
    class Jobs {
      constructor(@Inject(LeaderElectionService) given: LeaderElectionService) {
        service = given;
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
    const [call] = setPriority.calls;
    setPriority.restore();
    await call?.result;
    return { service, priority: call?.arguments[0] ?? 0, runs: () => runs };
  }

  it('ranks below the servers as a command, and warns, but works alone', async () => {
    const alone = await start(command);
    assert.equal(alone.priority, -1);
    assert.match(warnings.join(), new RegExp(`command is a candidate in '${name}'`));
    await alone.service.runNow('export');
    await until('it runs the job', () => alone.runs() === 1);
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
      const [first, second] = [await start(launch, candidate), await start(worker)];
      await second.service.whenLeader();
      await first.service.runNow('export');
      await until('the worker runs the job', () => second.runs() === 1);
      assert.deepEqual([first.runs(), second.priority, warnings], [0, 0, []]);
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
    const [first, second] = [await startWithGroup(command, 'false'), await startWithGroup(worker)];
    await until('the worker has every key', () => second.started.size === KEYS.length);
    for (const key of KEYS) assert.equal(await first.ownerOf(key), second.partitions.id);
    assert.deepEqual([first.partitions.owned(), first.started.size, warnings], [[], 0, []]);
  });

  it('names its groups in the warning, and still works as their only member', async () => {
    const alone = await startWithGroup(command);
    await until('it has every key', () => alone.started.size === KEYS.length);
    assert.match(warnings.join(), /-tenants', so it can take.* candidate: false/);
  });

  it('is an ordinary candidate with candidate: true', async () => {
    assert.deepEqual([(await start(command, 'true')).priority, warnings], [0, []]);
  });

  it('keeps the lower priority and the warning with hidden: false', async () => {
    const { priority } = await start(command, undefined, 'false');
    assert.deepEqual([priority, warnings.length], [-1, 1]);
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
