/** `@LeaderCron` jobs that must not overlap, and what leader work knows about itself. */
import assert from 'node:assert/strict';
import { Inject, Injectable } from '@nestjs/common';
import { ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import {
  LeaderElectionModule,
  LeaderElectionService,
  LeaderElectionTestingModule,
  LeaderOnly,
  OnElected,
  WhileLeader,
  WhileOwner,
} from '@interrex/nestjs';
import { LeaderCron, type LeaderCronOptions } from '@interrex/nestjs/schedule';
import { current, type JobRun, type Leadership } from 'interrex';
import { Redis } from 'ioredis';
import {
  boot,
  bootWith,
  closeAll,
  RecordingLogger,
  startRedis,
  tick,
  until,
  uniqueName,
} from '../support.js';

const EACH_SECOND = '* * * * * *';
const YEARLY = '0 0 1 1 *';

/** Instances of one election, with a job whose runs last until `release()`. */
function exporters(
  expression: string,
  options: Pick<LeaderCronOptions, 'overlap' | 'waitForCompletion' | 'retry'>,
) {
  const name = uniqueName();
  const runs: { label: string; run: JobRun }[] = [];
  const logger = new RecordingLogger(); // Nest has one for all applications
  let release = () => {};
  const released = new Promise<void>((resolve) => (release = resolve));
  const state = { runs, release, running: 0, most: 0, start };
  async function start(label: string) {
    @Injectable()
    class Export {
      @LeaderCron(expression, {
        timeZone: 'UTC',
        ...options,
        name: 'export',
        retry: options.retry ?? false,
      })
      async write(run?: JobRun) {
        runs.push({ label, run: run! });
        state.most = Math.max(state.most, ++state.running);
        await released;
        state.running--;
        return 'written';
      }
    }
    const metadata = { imports: [ScheduleModule.forRoot()], providers: [Export] };
    const app = await bootWith({ name, label, drainLimit: 50 }, metadata, logger);
    const service = app.get(LeaderElectionService);
    await service.whenCaughtUp();
    const timer = app.get(SchedulerRegistry).getCronJob('export');
    const skips = async () => (await service.jobs())[0]?.skips ?? 0;
    return { service, logger, timer, skips, write: () => app.get(Export).write() };
  }
  return state;
}

describe('a @LeaderCron job that must not overlap', () => {
  afterEach(closeAll);

  for (const isTesting of [false, true]) {
    it(`may take the lock of its name${isTesting ? ' in a testing module' : ''}, also when it is called`, async () => {
      const taken: unknown[] = [];
      @Injectable()
      class Export {
        constructor(
          @Inject(LeaderElectionService) private readonly service: LeaderElectionService,
        ) {}

        @LeaderCron(YEARLY, { name: 'export', timeZone: 'UTC', retry: false })
        async write() {
          for (const wait of [0, Infinity])
            taken.push((await this.service.withLock('export', () => wait, { wait }))?.value);
        }
      }
      const election = isTesting
        ? LeaderElectionTestingModule.forRoot({ leads: true })
        : LeaderElectionModule.forRoot({ name: uniqueName(), url: 'memory:' });
      const app = await boot({
        imports: [ScheduleModule.forRoot(), election],
        providers: [Export],
      });
      const service = app.get(LeaderElectionService);
      await service.whenLeader();
      await app.get(Export).write();
      await service.runNow('export');
      await until('the recorded run ends', () => taken.length === 4);
      assert.deepEqual(taken, [0, Infinity, 0, Infinity]);
    });
  }

  for (const options of [{ overlap: 'skip' }, { waitForCompletion: true }] as const) {
    it(`with ${Object.keys(options)[0]} records skips, also while a former leader runs it`, async () => {
      const job = exporters(EACH_SECOND, options);
      const first = await job.start('first');
      await until('it runs', () => job.runs.length > 0);
      const second = await job.start('second');
      const isSkip = (line: string) => /^warn .*was skipped, because the job is still/.test(line);
      await until('a skip is logged', () => first.logger.lines.some(isSkip));
      await first.service.transfer(second.service.id!);
      assert.equal(job.runs[0]!.run.signal.aborted, true);
      const before = await second.skips();
      while ((await second.skips()) === before && job.most === 1) await tick();
      job.release();
      await until('the successor runs it', () => job.runs.at(-1)!.label === 'second');
      assert.equal(job.most, 1);
      assert.doesNotMatch(first.logger.lines.join(), /no leader/);
    });
  }

  it("with 'wait' runs every tick, in order", async () => {
    const job = exporters(EACH_SECOND, { overlap: 'wait' });
    const { timer } = await job.start('only');
    await until('it runs', () => job.runs.length > 0);
    const from = job.runs[0]!.run.tick;
    await until('two ticks wait', () => timer.lastDate()!.getTime() >= from + 2000);
    job.release();
    await until('they have run', () => job.runs.length >= 3);
    const offsets = job.runs.slice(0, 3).map(({ run }) => run.tick - from);
    assert.deepEqual([offsets, job.most], [[0, 1000, 2000], 1]);
  });

  it('skips a call and a fireOnTick() during a scheduled run', async () => {
    const job = exporters(EACH_SECOND, { waitForCompletion: true });
    const { write, timer, logger } = await job.start('only');
    await until('it runs', () => job.runs.length > 0);
    assert.equal(await write(), undefined);
    await timer.fireOnTick();
    assert.equal(job.runs.length, 1);
    assert.equal(logger.lines.filter((line) => /a call was skipped/.test(line)).length, 2);
    job.release();
  });

  it('skips the ticks during a call', async () => {
    const job = exporters(YEARLY, { overlap: 'skip' });
    const { service, write, timer, skips } = await job.start('only');
    await service.whenLeader();
    const written = write();
    await until('it runs', () => job.runs.length > 0);
    timer.setTime(new (timer.cronTime.constructor as new (source: string) => never)(EACH_SECOND));
    while ((await skips()) === 0 && job.most === 1) await tick();
    assert.equal(job.runs.length, 1);
    job.release();
    assert.equal(await written, 'written');
  });

  for (const options of [{ overlap: 'wait' }, { retry: true }, { retry: false }] as const) {
    it(`with ${JSON.stringify(options)} makes a call wait for a former leader's run`, async () => {
      const job = exporters(YEARLY, options);
      const first = await job.start('first');
      await first.service.whenLeader();
      const second = await job.start('second');
      assert.equal(await second.write(), undefined);
      const calls = [first.write()];
      await until('it runs', () => job.runs.length > 0);
      await first.service.transfer(second.service.id!);
      await second.service.whenLeader();
      calls.push(second.write());
      assert.equal(await first.service.withLock('export', () => {}), null);
      job.release();
      assert.deepEqual([await Promise.all(calls), job.most], [['written', 'written'], 1]);
    });
  }

  it('lets its method call itself, in the testing module too', async () => {
    @Injectable()
    class Pages {
      @LeaderCron(YEARLY, { name: 'Pages.read', overlap: 'wait', timeZone: 'UTC', retry: false })
      async read(page = 1): Promise<number> {
        return page < 3 ? this.read(page + 1) : page;
      }
    }
    const imports = [LeaderElectionTestingModule.forRoot({ leads: true })];
    assert.equal(await (await boot({ imports, providers: [Pages] })).get(Pages).read(), 3);
  });

  it("returns a call's result although the job's lock was lost", async () => {
    const server = await startRedis();
    const client = new Redis(server.url);
    @Injectable()
    class Export {
      @LeaderCron(YEARLY, { name: 'export', overlap: 'wait', timeZone: 'UTC', retry: false })
      async write() {
        await client.del(await client.keys('*.lock.export*'));
        await until('the lock is lost', () => lock.aborted);
        return 'written';
      }
    }
    let lock: AbortSignal;
    try {
      const options = { name: uniqueName(), url: server.url, links: 'off' as const };
      const app = await bootWith(options, {
        imports: [ScheduleModule.forRoot()],
        providers: [Export],
      });
      const service = app.get(LeaderElectionService);
      await service.whenLeader();
      const { election } = service;
      const withLock = election.withLock.bind(election);
      election.withLock = (key, fn, more) =>
        withLock(key, (it) => ((lock = it.signal), fn(it)), more);
      assert.equal(await app.get(Export).write(), 'written');
    } finally {
      await closeAll();
      client.disconnect();
      await server.stop();
    }
  });

  it('refuses an unknown policy', () => {
    const decorate = LeaderCron(YEARLY, {
      name: 'job',
      overlap: 'queue',
      timeZone: 'UTC',
      retry: false,
    });
    assert.throws(() => decorate({}, 'job', { value: async () => {} }), {
      name: 'TypeError',
      message: /overlap is "queue", but must be 'allow', 'skip' or 'wait'/,
    });
  });
});

describe('the running work', () => {
  afterEach(closeAll);

  it('is the argument of a @LeaderCron method, unless that has another purpose', async () => {
    const seen = new Map<string, unknown[]>();
    @Injectable()
    class Work {
      @LeaderCron(EACH_SECOND, { name: 'Work.run', retry: false })
      async run(run: JobRun) {
        await tick();
        const { tick: due, attempt, leadership, signal } = run;
        seen.set('run', [current() === run, due % 1000, attempt, signal === leadership.signal]);
      }
      @LeaderCron(EACH_SECOND, { name: 'Work.defaulted', retry: false })
      async defaulted(force = false) {
        seen.set('defaulted', [force, current()?.attempt]);
      }
      @LeaderCron(EACH_SECOND, { name: 'Work.typed', retry: false })
      @Reflect.metadata('design:paramtypes', [Date])
      async typed(day?: Date) {
        seen.set('typed', [day]);
      }
    }
    const metadata = { imports: [ScheduleModule.forRoot()], providers: [Work] };
    await bootWith({ name: uniqueName() }, metadata);
    await until('all have run', () => seen.size === 3);
    const expected = { run: [true, 0, 1, true], defaulted: [false, 1], typed: [undefined] };
    assert.deepEqual(Object.fromEntries(seen), expected);
  });

  it('is what current() gives in every decorated method and in withLock()', async () => {
    const seen: Record<string, unknown> = {};
    const isCurrent = async (leadership: Leadership) => {
      await tick();
      return current()?.leadership === leadership && current()?.signal === leadership.signal;
    };
    @Injectable()
    class Work {
      @OnElected()
      async elected(leadership: Leadership) {
        seen.elected = await isCurrent(leadership);
      }
      @WhileLeader()
      async loop(leadership: Leadership) {
        seen.loop = await isCurrent(leadership);
      }
      @WhileOwner('shards')
      async own(_partition: string, leadership: Leadership) {
        seen.own = (await isCurrent(leadership)) && current()?.partition;
      }
      @LeaderOnly()
      only(leadership: Leadership) {
        return isCurrent(leadership);
      }
      @LeaderCron(YEARLY, { name: 'Work.called', timeZone: 'UTC', retry: false })
      async called(run?: JobRun) {
        return current() === run && isCurrent(run!.leadership);
      }
    }
    const imports = [
      LeaderElectionTestingModule.forRoot({ leads: true }),
      LeaderElectionModule.forPartitions({ name: 'shards', partitions: ['eu'] }),
    ];
    const app = await boot({ imports, providers: [Work] });
    const service = app.get(LeaderElectionService);
    await until('the handlers have run', () => Object.keys(seen).length === 3);
    assert.deepEqual(seen, { elected: true, loop: true, own: 'eu' });
    assert.equal(await app.get(Work).only(await service.whenLeader()), true);
    assert.equal(await app.get(Work).called(), true);
    assert.deepEqual(await service.withLock('key', isCurrent), { value: true });
    assert.equal(current(), undefined);
  });
});

describe('withLock() of the service', () => {
  afterEach(closeAll);

  it('waits for the boot, excludes other instances, and holds up a shutdown', async () => {
    const name = uniqueName();
    const said: string[] = [];
    const early = (service: LeaderElectionService) => {
      void service.withLock('key', async ({ draining }) => {
        said.push('locked');
        await until('the shutdown begins', () => draining.aborted);
        await tick();
        said.push('finished');
      });
      return {};
    };
    const providers = [{ provide: 'early', useFactory: early, inject: [LeaderElectionService] }];
    const holder = await bootWith({ name, candidate: false }, { providers });
    await until('it is locked', () => said.length > 0);
    const other = (await bootWith({ name })).get(LeaderElectionService);
    assert.equal(await other.withLock('key', () => 1), null);
    await holder.close();
    assert.deepEqual(said, ['locked', 'finished']);
    assert.deepEqual(await other.withLock('key', () => 1), { value: 1 });
  });
});
