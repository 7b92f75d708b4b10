/** An operator pauses a job, stops its timer or runs it now. */
import assert from 'node:assert/strict';
import { Injectable } from '@nestjs/common';
import { ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import { LeaderElectionService } from '@interrex/nestjs';
import { LeaderCron, LeaderScheduler } from '@interrex/nestjs/schedule';
import type { JobRecord, JobRun } from 'interrex';
import { bootWith, closeAll, RecordingLogger, tick, until, uniqueName } from './support.js';

const EACH_SECOND = '* * * * * *';

async function instance(
  name: string,
  work: (run: JobRun) => unknown,
  time = EACH_SECOND,
  overlap = 'allow',
) {
  @Injectable()
  class Jobs {
    @LeaderCron(time, { name: 'export', catchUp: true, overlap })
    async run(run: JobRun) {
      await work(run);
    }
  }
  const logger = new RecordingLogger();
  const metadata = { imports: [ScheduleModule.forRoot()], providers: [Jobs, LeaderScheduler] };
  const app = await bootWith({ name }, metadata, logger);
  const service = app.get(LeaderElectionService);
  await service.whenCaughtUp();
  async function recorded(isAwaited: (record: JobRecord) => boolean): Promise<JobRecord> {
    for (; ; await tick()) {
      const found = (await service.jobs()).find(isAwaited);
      if (found) return found;
    }
  }
  return { app, service, logger, recorded };
}

describe('steering a job', () => {
  afterEach(closeAll);

  it('keeps a pause through a deploy, and neither runs nor reports its ticks', async () => {
    const name = uniqueName();
    const ticks: number[] = [];
    const old = await instance(name, (run) => ticks.push(run.tick));
    await old.service.pauseJob('export');
    const fromMs = Date.now();
    await old.app.close();
    await until('two ticks have passed', () => Date.now() > fromMs + 2000);
    const next = await instance(name, (run) => ticks.push(run.tick));
    await next.recorded(({ skippedTick }) => Number(skippedTick) > fromMs + 1000);
    const toMs = Date.now();
    await next.service.resumeJob('export');
    await until('it runs again', () => ticks.at(-1)! >= toMs);
    assert.deepEqual(
      ticks.filter((it) => it > fromMs && it < toMs),
      [],
    );
    assert.deepEqual(next.logger.problems, []);
  });

  it('does not leave the ticks of a stopped timer to the next leader', async () => {
    const name = uniqueName();
    const ticks: number[] = [];
    const leader = await instance(name, () => {});
    await leader.service.whenLeader();
    const standby = await instance(name, (run) => ticks.push(run.tick));
    await leader.app.get(SchedulerRegistry).getCronJob('export').stop();
    const stoppedMs = Date.now();
    const last = await standby.recorded((it) => Number(it.skippedTick) > stoppedMs + 1000);
    await leader.app.close();
    await until('the successor runs it', () => ticks.length > 0);
    assert.ok(ticks[0]! > last.skippedTick!);
    assert.deepEqual(standby.logger.problems, []);
  });
});
