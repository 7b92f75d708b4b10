/** A run and `current()` name their job, however it was started. */
import assert from 'node:assert/strict';
import { Injectable } from '@nestjs/common';
import { ScheduleModule } from '@nestjs/schedule';
import {
  LeaderElectionService,
  LeaderElectionTestingModule,
  LeaderInterval,
  LeaderOnly,
} from '@interrex/nestjs';
import { LeaderCron } from '@interrex/nestjs/schedule';
import { current, type JobRun } from 'interrex';
import { boot, bootWith, closeAll, uniqueName, until } from '../support.js';

@Injectable()
class Reports {
  readonly seen = new Set<string>();

  @LeaderCron('* * * * * *', { name: 'cron', retry: false })
  async cron(run: JobRun) {
    await this.note(run);
  }

  @LeaderInterval(1000, { name: 'period', retry: false })
  async period(run: JobRun) {
    await this.note(run);
  }

  @LeaderCron('0 0 1 1 *', { name: 'yearly', overlap: 'skip', timeZone: 'UTC', retry: false })
  async yearly(run: JobRun) {
    await this.note(run);
  }

  @LeaderOnly()
  async note(run: JobRun) {
    this.seen.add(`${run.job} ${current()?.job}`);
  }
}

describe("a job's name", () => {
  afterEach(closeAll);

  async function assertScheduled(url: string) {
    const metadata = { imports: [ScheduleModule.forRoot()], providers: [Reports] };
    const app = await bootWith({ name: uniqueName(), url }, metadata);
    const { seen } = app.get(Reports);
    await until('both have run', () => seen.size === 2);
    assert.deepEqual([...seen].sort(), ['cron cron', 'period period']);
    return app;
  }

  it('is in scheduled and manual runs', async () => {
    const app = await assertScheduled('memory:');
    const { seen } = app.get(Reports);
    await app.get(LeaderElectionService).runNow('yearly');
    await until('it has run', () => seen.size === 3);
    assert.ok(seen.has('yearly yearly'));
  });

  it('is in runJob(), and a run that a test builds needs none', async () => {
    const testing = LeaderElectionTestingModule.forRoot({ leads: true });
    const app = await boot({ imports: [ScheduleModule.forRoot(), testing], providers: [Reports] });
    const reports = app.get(Reports);
    await LeaderElectionTestingModule.runJob(reports, 'yearly');
    assert.ok(reports.seen.has('yearly yearly'));

    const leadership = await app.get(LeaderElectionService).whenLeader();
    await reports.note({ leadership, signal: leadership.signal, tick: 1, attempt: 1 });
    assert.ok(reports.seen.has('undefined undefined'));
  });
});
