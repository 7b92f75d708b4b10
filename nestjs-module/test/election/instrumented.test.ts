/** Our decorators beside other people's wrappers and proxies. `tests/application` does the same with the real packages. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { once } from 'node:events';
import { mock } from 'node:test';
import { Inject, Injectable, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { ScheduleModule, SchedulerRegistry, Timeout } from '@nestjs/schedule';
import {
  ForEachKey,
  LeaderElectionModule,
  LeaderElectionService,
  LeaderOnly,
  OnDefeated,
  OnElected,
  RunOnLeader,
  RunOnOwner,
  WhileLeader,
  WhileOwner,
} from '@interrex/nestjs';
import { LeaderCron } from '@interrex/nestjs/schedule';
import type { JobRun, Leadership } from 'interrex';
import {
  bootWith,
  closeAll,
  RecordingLogger,
  refusalOf,
  until,
  uniqueName,
  wrapping,
} from '../support.js';

const EACH_SECOND = '* * * * * *';
const YEARLY = '0 0 1 1 *';
const Wrapped = wrapping((call) => call());
const Nothing: MethodDecorator = () => {};

/** As a monitoring library's: each read gives a new function, which runs on the bare object. */
function monitored(instance: object): object {
  return new Proxy(instance, {
    get(target, key) {
      const value: unknown = Reflect.get(target, key);
      return typeof value === 'function' && key !== 'constructor' ? value.bind(target) : value;
    },
  });
}

/** As a request's proxy of nestjs-cls, outside a request. */
const strict = new Proxy(
  {},
  {
    get(target, key) {
      if (key in target || /^(then|on[A-Z]|before)/.test(String(key)))
        return Reflect.get(target, key);
      throw new Error(`${String(key)} was read`);
    },
    has: (_, key) => assert.fail(`${String(key)} was looked for`),
  },
);

describe('every decorator', () => {
  for (const [where, Above, Below] of [
    ['below', Wrapped, Nothing],
    ['above', Nothing, Wrapped],
  ] as const) {
    it(`works ${where} a wrapper that drops metadata, on a frozen provider behind a proxy`, async () => {
      const seen = new Set<string>();
      @Injectable()
      class Work {
        readonly #seen = seen;
        constructor() {
          Object.freeze(this);
        }
        keys() {
          return ['a'];
        }
        @Above
        @LeaderCron(EACH_SECOND, { name: 'named', catchUp: true, retry: false })
        @Below
        async named() {
          this.#seen.add('named');
        }
        @Above
        @LeaderCron(EACH_SECOND, { name: 'Work.unnamed', retry: false })
        @Below
        async unnamed() {
          this.#seen.add('unnamed');
        }
        @Above
        @WhileLeader()
        @Below
        async loop({ draining }: Leadership) {
          this.#seen.add('loop');
          await once(draining, 'abort');
        }
        @Above
        @WhileOwner('shards')
        @Below
        async own(_: unknown, { draining }: Leadership) {
          this.#seen.add('own');
          await once(draining, 'abort');
        }
        @Above
        @ForEachKey('shards', { keys: 'keys' })
        @Below
        async key(_key: string, { draining }: Leadership) {
          this.#seen.add('key');
          await once(draining, 'abort');
        }
        @Above
        @OnElected()
        @Below
        elected() {
          this.#seen.add('elected');
        }
        @Above
        @OnDefeated()
        @Below
        defeated() {
          this.#seen.add('defeated');
        }
        @Above
        @LeaderOnly()
        @Below
        async only() {
          return this.#seen.size;
        }
        @Above
        @RunOnLeader()
        @Below
        async remote() {
          return this.#seen.size;
        }
        @Above
        @RunOnOwner('shards')
        @Below
        async owned(_key: string) {
          return this.#seen.size;
        }
      }
      @Module({
        imports: [
          ScheduleModule.forRoot(),
          LeaderElectionModule.forRoot({ name: 'work', namespace: uniqueName(), url: 'memory:' }),
          LeaderElectionModule.forPartitions({ name: 'shards', partitions: 1 }),
        ],
        providers: [
          Work,
          { provide: 'alias', useExisting: Work },
          { provide: 'request', useValue: strict },
        ],
      })
      class Application {}
      const logger = new RecordingLogger();
      const instanceDecorator = (it: unknown) => (it instanceof Work ? monitored(it) : it);
      const app = await NestFactory.createApplicationContext(Application, {
        logger,
        abortOnError: false,
        instrument: { instanceDecorator },
      });
      try {
        await until(
          () => `only ${[...seen].join()} ran`,
          () => seen.size === 6,
        );
        const work = app.get(Work);
        assert.deepEqual(
          [await work.only(), await work.remote(), await work.owned('b')],
          [6, 6, 6],
        );
        const service = app.get(LeaderElectionService);
        const recorded = (await service.jobs()).filter(({ tick }) => tick).map(({ job }) => job);
        assert.deepEqual(recorded.sort(), ['Work.unnamed', 'named']);
        await service.runNow('Work.unnamed');
      } finally {
        await app.close();
      }
      assert.ok(seen.has('defeated'));
      assert.deepEqual(logger.lines, []);
    });
  }
});

describe('a @LeaderCron method', () => {
  afterEach(closeAll);

  it('gets its run only where that cannot turn a flag true', async () => {
    const logger = new RecordingLogger();
    const given: Record<string, boolean> = {};
    const note = (name: string, argument: unknown) => void (given[name] = Boolean(argument));
    const Typed = Reflect.metadata('design:paramtypes', [Object]);
    class Base {
      process(it: JobRun) {
        note('inheriting', it.signal);
      }
    }
    @Injectable()
    class Work extends Base {
      @LeaderCron(EACH_SECOND, { name: 'Work.inheriting', retry: false })
      @Typed
      async inheriting(it: JobRun) {
        this.process(it);
      }
      @LeaderCron(EACH_SECOND, { name: 'Work.defaulted', retry: false })
      @Wrapped
      @Typed
      async defaulted(force /* by hand */ = false) {
        note('defaulted', force);
      }
      @LeaderCron(EACH_SECOND, { name: 'Work.refused', passRun: 'false', retry: false })
      async refused(run?: JobRun) {
        note('refused', run);
      }
      @LeaderCron(EACH_SECOND, { name: 'Work.pattern', retry: false })
      @Wrapped
      async pattern({ signal }: JobRun) {
        note('pattern', signal);
      }
      @LeaderCron(EACH_SECOND, { name: 'Work.read', retry: false })
      @Wrapped
      async read(it: JobRun) {
        note('read', it.signal);
      }
      @LeaderCron(EACH_SECOND, { name: 'Work.typed', retry: false })
      @Wrapped
      @Typed
      async typed(jobRun: JobRun) {
        note('typed', jobRun);
      }
      @LeaderCron(EACH_SECOND, { name: 'Work.asked', passRun: true, retry: false })
      @Wrapped
      async asked(it: JobRun | null = null) {
        note('asked', it);
      }
      @LeaderCron(EACH_SECOND, { name: 'Work.forwarding', retry: false })
      @Typed
      async forwarding(it: JobRun) {
        this.relay(it);
      }
      relay(it: JobRun) {
        this.use(it);
      }
      use({ signal }: JobRun) {
        note('forwarding', signal);
      }
    }
    @Injectable()
    class Unclear {
      @LeaderCron(EACH_SECOND, { name: 'untyped', retry: false })
      @Wrapped
      async untyped(everything?: boolean) {
        note('untyped', everything);
      }
      @LeaderCron(EACH_SECOND, { name: 'union', retry: false })
      @Typed
      async union(everything: boolean | null) {
        note('union', everything);
      }
      @LeaderCron(EACH_SECOND, { name: 'forwardingFlag', retry: false })
      @Typed
      async forwardingFlag(all: boolean | null) {
        this.repeat(all, 1);
      }
      repeat(context: boolean | null, times: number) {
        if (times > 0) this.repeat(context, times - 1);
        note('forwardingFlag', context);
      }
    }
    const metadata = { imports: [ScheduleModule.forRoot()], providers: [Work] };
    await bootWith({ name: uniqueName() }, metadata, logger);
    await until('all have run', () => Object.keys(given).length === 8);
    const receivers = Object.keys(given).filter((name) => given[name]);
    assert.deepEqual(receivers.sort(), [
      'asked',
      'forwarding',
      'inheriting',
      'pattern',
      'read',
      'typed',
    ]);
    assert.deepEqual(logger.lines, []);
    const message = await refusalOf({ imports: [ScheduleModule.forRoot()], providers: [Unclear] });
    const refused = [...message.matchAll(/Unclear\.(\w+):\n.*passRun/g)].map(([, key]) => key);
    assert.deepEqual(refused, ['untyped', 'union', 'forwardingFlag']);
  });

  it('shows its schedule to monitoring, and keeps a @Timeout beside it', async () => {
    @Injectable()
    class Work {
      @LeaderCron(YEARLY, { name: 'yearly', timeZone: 'UTC', retry: false })
      @Timeout('first', 60_000)
      async work() {}
    }
    assert.equal(
      Reflect.getMetadata('SCHEDULE_CRON_OPTIONS', Work.prototype.work).cronTime,
      YEARLY,
    );
    const metadata = { imports: [ScheduleModule.forRoot()], providers: [Work] };
    const registry = (await bootWith({ name: uniqueName() }, metadata)).get(SchedulerRegistry);
    assert.deepEqual(
      [...registry.getCronJobs().keys(), ...registry.getTimeouts()],
      ['yearly', 'first'],
    );
  });

  it('finds a timer that fires while it is being created', async () => {
    @Injectable()
    class Work {
      @LeaderCron(YEARLY, { name: 'Work.work', timeZone: 'UTC', retry: false })
      async work() {}
    }
    const { CronTime } = createRequire(require.resolve('@nestjs/schedule'))('cron'); // it has its own copy
    const getTimeout = mock.method(CronTime.prototype, 'getTimeout').mock;
    getTimeout.mockImplementationOnce(() => -1);
    const logger = new RecordingLogger();
    const metadata = { imports: [ScheduleModule.forRoot()], providers: [Work] };
    await bootWith({ name: uniqueName() }, metadata, logger).finally(() => getTimeout.restore());
    assert.deepEqual([getTimeout.callCount(), logger.lines], [2, []]);
  });

  describe('that cannot have its guarantees logs one error', () => {
    let logger: RecordingLogger;
    let runs = 0;
    beforeEach(() => {
      logger = new RecordingLogger();
      runs = 0;
    });
    @Injectable()
    class Work {
      @LeaderCron(EACH_SECOND, { name: 'work', retry: false })
      async work() {
        runs++;
      }
    }
    function assertLogged(pattern: RegExp) {
      const errors = logger.lines.filter((line) => line.startsWith('error'));
      assert.equal(errors.length, 1, errors.join('\n'));
      assert.match(errors[0]!, pattern);
    }

    it('when its timer runs outside the registry', async () => {
      @Injectable()
      class Remover {
        constructor(@Inject(SchedulerRegistry) private readonly registry: SchedulerRegistry) {}
        onApplicationBootstrap() {
          const timers = this.registry.getCronJobs();
          timers.set('renamed', timers.get('work')!).delete('work');
        }
      }
      await bootWith(
        { name: uniqueName() },
        { imports: [ScheduleModule.forRoot()], providers: [Work, Remover] },
        logger,
      );
      await until('it has run twice', () => runs >= 2);
      assertLogged(/job "work": its timer was taken out .* not recorded/);
    });
  });
});
