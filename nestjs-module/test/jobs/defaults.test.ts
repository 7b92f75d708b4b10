/** What a job does if it has only the required options. tests/effects/jobs.json has the effects that `every` shares. */
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import {
  LeaderElectionService,
  LeaderElectionTestingModule,
  LeaderInterval,
} from '@interrex/nestjs';
import { LeaderCron } from '@interrex/nestjs/schedule';
import { boot, bootWith, closeAll, uniqueName, until } from '../support.js';

describe('a job that may be repeated', () => {
  afterEach(closeAll);

  it('runs at a single date, and at each fireOnTick()', async () => {
    const runs: string[] = [];
    class Work {
      @LeaderCron(new Date(Date.now() + 5000), { name: 'date', retry: true })
      async date() {
        runs.push('date');
      }
      @LeaderCron('0 0 1 1 *', { name: 'yearly', timeZone: 'UTC', retry: true })
      async yearly() {
        runs.push('yearly');
      }
    }
    const metadata = { imports: [ScheduleModule.forRoot()], providers: [Work] };
    const app = await bootWith({ name: uniqueName() }, metadata);
    await until('the date has come', () => runs.length > 0);
    const timer = app.get(SchedulerRegistry).getCronJob('yearly');
    await Promise.all([timer.fireOnTick(), timer.fireOnTick()]);
    await until('both calls have run', () => runs.length === 3);
    assert.deepEqual(runs, ['date', 'yearly', 'yearly']);
  });

  it('catches up in a testing module only if that is written', async () => {
    class Work {
      @LeaderInterval(20, { name: 'default', retry: true })
      async byDefault() {}
      @LeaderInterval(20, { name: 'written', retry: true, catchUp: true })
      async written() {}
    }
    const imports = [LeaderElectionTestingModule.forRoot({ leads: true })];
    const { election } = (await boot({ imports, providers: [Work] })).get(LeaderElectionService);
    const requests = mock.method(election, 'runOnce').mock;
    const requestOf = (job: string) => requests.calls.find((it) => it.arguments[0] === job);
    await until('both are due', () => Boolean(requestOf('default') && requestOf('written')));
    const catchesUp = (job: string): unknown =>
      Reflect.get(requestOf(job)!.arguments[3]!, Symbol.for('interrex.scheduler')).catchUp;
    assert.deepEqual([catchesUp('default'), catchesUp('written')], [false, true]);
  });
});

describe('a backend without a lasting ledger', () => {
  afterEach(() => closeAll().catch(() => {})); // Nest repeats the failure of a boot when it closes

  it('fails the startup of an application with a job', async () => {
    class Work {
      @LeaderInterval(1000, { name: 'work', retry: false })
      async work() {}
    }
    const url = 'redis+quorum://127.0.0.1:1,127.0.0.1:2,127.0.0.1:3';
    await assert.rejects(bootWith({ name: uniqueName(), url }, { providers: [Work] }), {
      code: 'UNSUPPORTED',
      message: /job ledger.*Use a poll/,
    });
  });
});

describe('a job with waitForCompletion', () => {
  it('that hangs does not hold up the shutdown', async () => {
    let isRunning = false;
    class Work {
      @LeaderCron('* * * * * *', { name: 'work', retry: false, waitForCompletion: true })
      async work() {
        isRunning = true;
        await new Promise(() => {});
      }
    }
    const metadata = { imports: [ScheduleModule.forRoot()], providers: [Work] };
    const app = await bootWith({ name: uniqueName(), drainLimit: 100 }, metadata);
    await until('it runs', () => isRunning);
    let isClosed = false;
    void app.close().then(() => (isClosed = true));
    await until('the application has closed', () => isClosed);
  });
});
