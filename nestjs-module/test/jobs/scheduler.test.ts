/** `LeaderScheduler`: jobs that are added and removed at run time. */
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { Injectable, type ModuleMetadata } from '@nestjs/common';
import { ScheduleModule } from '@nestjs/schedule';
import { LeaderElectionService } from '@interrex/nestjs';
import { LeaderCron, LeaderScheduler } from '@interrex/nestjs/schedule';
import type { JobRecord } from 'interrex';
import { bootWith, closeAll, RecordingLogger, tick, until, uniqueName } from '../support.js';

const EACH_SECOND = '* * * * * *';
const YEARLY = '0 0 1 1 *';

async function instance(name: string, { imports = [], providers = [] }: ModuleMetadata = {}) {
  const logger = new RecordingLogger();
  const metadata = { imports, providers: [LeaderScheduler, ...providers] };
  const app = await bootWith({ name }, metadata, logger);
  const service = app.get(LeaderElectionService);
  await service.whenCaughtUp();
  async function recorded(isAwaited: (record: JobRecord) => boolean): Promise<JobRecord> {
    for (; ; await tick()) {
      const found = (await service.jobs()).find(isAwaited);
      if (found) return found;
    }
  }
  return { app, service, logger, recorded, scheduler: app.get(LeaderScheduler) };
}

describe('LeaderScheduler', () => {
  afterEach(closeAll);

  it('runs each tick once across a shutdown, however often the job is added', async () => {
    const name = uniqueName();
    const runs: [string, number][] = [];
    const first = await instance(name);
    await first.service.whenLeader();
    const second = await instance(name);
    const add = (scheduler: LeaderScheduler, label: string) =>
      scheduler.add('digest', EACH_SECOND, (run) => runs.push([label, run.tick]), { retry: false });
    add(first.scheduler, 'first');
    add(second.scheduler, 'replaced');
    await until('it runs', () => runs.length > 0);
    add(second.scheduler, 'second');
    await first.app.close();
    await until('it goes on', () => runs.length >= 3);
    const offsets = runs.slice(0, 3).map(([, due]) => due - runs[0]![1]);
    assert.deepEqual(offsets, [0, 1000, 2000]);
    assert.deepEqual([...new Set(runs.map(([label]) => label))], ['first', 'second']);
    assert.deepEqual(second.logger.lines, []); // the last logger serves both
  });

  it('lists a job at once, changes its schedule, logs its errors and removes it', async () => {
    const { scheduler, recorded, logger } = await instance(uniqueName());
    const ticks = { removed: [] as number[], kept: [] as number[] };
    scheduler.add('digest', YEARLY, () => {}, { timeZone: 'Europe/Vienna', retry: false });
    const listed = await recorded(() => true);
    assert.deepEqual([listed.outcome, listed.schedule], ['none', `${YEARLY} Europe/Vienna`]);
    scheduler.add(
      'digest',
      EACH_SECOND,
      (run) => {
        ticks.removed.push(run.tick);
        throw new Error('no mail server');
      },
      { retry: false },
    );
    scheduler.add('kept', EACH_SECOND, (run) => ticks.kept.push(run.tick), { retry: false });
    await recorded(({ outcome }) => outcome === 'failed');
    assert.match(
      logger.lines[0]!,
      /^error job "digest" failed at tick \S+Z: Error: no mail server/,
    );
    assert.deepEqual([scheduler.remove('digest'), scheduler.remove('digest')], [true, false]);
    const removedMs = Date.now();
    assert.deepEqual(scheduler.names(), ['kept']);
    await recorded(({ job, next }) => job === 'digest' && next === null);
    await until('a later tick has run', () => ticks.kept.at(-1)! > removedMs);
    assert.ok(ticks.removed.every((due) => due <= removedMs));
  });

  it('announces many jobs without further work for the event loop', async () => {
    const { scheduler, service } = await instance(uniqueName());
    await service.whenLeader();
    const requests = mock.method(service.election, 'runOnce').mock;
    for (let i = 0; i < 500; i++)
      scheduler.add(`digest:${i}`, YEARLY, () => {}, { timeZone: 'UTC', retry: false });
    while ((await service.jobs()).length < 500)
      await new Promise((resolve) => setTimeout(resolve, 20));
    assert.equal(requests.callCount(), 0);
  });

  it('takes jobs in a constructor, and keeps their runs apart', async () => {
    let runs = 0;
    let finish = () => {};
    const finished = new Promise<void>((resolve) => (finish = resolve));
    const useFactory = (scheduler: LeaderScheduler) =>
      scheduler.add('export', EACH_SECOND, () => (runs++, finished), {
        overlap: 'skip',
        retry: false,
      });
    const providers = [{ provide: 'early', useFactory, inject: [LeaderScheduler] }];
    const { recorded } = await instance(uniqueName(), { providers });
    assert.equal((await recorded(({ skips }) => skips > 0 || runs > 1)).outcome, 'running');
    assert.equal(runs, 1);
    finish();
  });

  it('refuses a bad argument, and keeps the job that it had', async () => {
    @Injectable()
    class Work {
      @LeaderCron(YEARLY, { name: 'yearly', timeZone: 'UTC', retry: false })
      async work() {}
    }
    const metadata = { imports: [ScheduleModule.forRoot()], providers: [Work] };
    const { scheduler } = await instance(uniqueName(), metadata);
    let runs = 0;
    scheduler.add('digest', EACH_SECOND, () => runs++, { retry: false });
    const fn = () => {};
    const options = { timeZone: 'UTC', retry: false };
    const refusals: [unknown[], RegExp][] = [
      [['', YEARLY, fn], /the name must be/],
      [['a\nb', YEARLY, fn], /the name must be/],
      [['yearly', YEARLY, fn], /a @LeaderCron method already has this name/],
      [['digest', 'daily', fn, options], /cannot schedule "daily"/],
      [['digest', '0 0 30 2 *', fn, options], /cannot schedule "0 0 30 2 \*"/],
      [['digest', null, fn, options], /cannot schedule null/],
      [['digest', YEARLY, fn, { ...options, timeZone: 'Mars' }], /in the time zone "Mars"/],
      [['digest', YEARLY, fn], /depend on the time zone.*Add retry: true/],
      [['digest', EACH_SECOND, fn, { attempts: 2, retry: false }], /remove one/],
      [['digest', YEARLY, null], /must be a function/],
      [['digest', YEARLY, fn, { overlap: 'queue' }], /overlap is "queue"/],
      [['digest', YEARLY, fn, { timezone: 'UTC' }], /unknown option timezone/],
    ];
    for (const [args, message] of refusals) {
      const add = () => Reflect.apply(scheduler.add, scheduler, args);
      assert.throws(add, { name: 'TypeError', code: 'ERR_INVALID_ARG_VALUE', message });
    }
    assert.equal(scheduler.remove('yearly'), false);
    assert.deepEqual(scheduler.names(), ['digest']);
    await until('it still runs', () => runs > 0);
  });
});
