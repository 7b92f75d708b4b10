/** An operator pauses a job, stops its timer or runs it now. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { Inject, Injectable } from '@nestjs/common';
import { ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import { LeaderElectionService } from '@interrex/nestjs';
import { LeaderCron, LeaderScheduler } from '@interrex/nestjs/schedule';
import type { JobRecord, JobRun } from 'interrex';
import { bootWith, closeAll, RecordingLogger, tick, until, uniqueName } from '../support.js';

const EACH_SECOND = '* * * * * *';
const YEARLY = '0 0 1 1 *';

async function instance(
  name: string,
  work: (run: JobRun) => unknown,
  time = EACH_SECOND,
  overlap = 'allow',
) {
  @Injectable()
  class Jobs {
    @LeaderCron(time, { name: 'export', catchUp: true, overlap, timeZone: 'UTC', retry: false })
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
  return { app, service, logger, recorded, jobs: app.get(Jobs) };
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
    assert.deepEqual(next.logger.lines, []);
  });

  it('runs a job that a startup hook calls, on the first leader alone', async () => {
    const name = uniqueName();
    let runs = 0;
    @Injectable()
    class Rates {
      async onApplicationBootstrap() {
        await this.refresh();
      }

      @LeaderCron(YEARLY, { name: 'Rates.refresh', timeZone: 'UTC', retry: false })
      async refresh() {
        runs++;
      }
    }
    const metadata = { imports: [ScheduleModule.forRoot()], providers: [Rates] };
    await bootWith({ name }, metadata, new RecordingLogger());
    await until('it has run', () => runs > 0);
    const logger = new RecordingLogger();
    await bootWith({ name }, metadata, logger);
    await until('the standby skips it', () => logger.lines.some((it) => /was skipped/.test(it)));
    assert.equal(runs, 1);
  });

  it('lets a startup hook await runNow, with or without another instance', async () => {
    const name = uniqueName();
    const runners: unknown[] = [];
    const refusals: string[] = [];
    @Injectable()
    class Rates {
      constructor(@Inject(LeaderElectionService) private readonly service: LeaderElectionService) {}

      async onApplicationBootstrap() {
        await this.service.runNow('rates');
        await this.service.runNow('typo').catch(({ code }) => refusals.push(code));
        await assert.rejects(this.service.runNow('rates', { tick: -1 }), TypeError);
      }

      @LeaderCron(YEARLY, { name: 'rates', timeZone: 'UTC', retry: false })
      async refresh() {
        runners.push(this.service.id);
      }
    }
    const metadata = { imports: [ScheduleModule.forRoot()], providers: [Rates] };
    const logger = new RecordingLogger();
    const first = await bootWith({ name, timeout: 60_000 }, metadata, logger);
    await until('it has run', () => runners.length > 0);
    await until('the typo is logged', () =>
      /runNow\("typo"\) failed.*does not schedule/.test(logger.lines.join()),
    );
    await bootWith({ name, timeout: 60_000 }, metadata, logger);
    await until('it has run again', () => runners.length > 1);
    const { id } = first.get(LeaderElectionService);
    assert.deepEqual({ runners, refusals }, { runners: [id, id], refusals: ['NO_HANDLER'] });
  });

  it('says why the process exits when a startup hook awaits runOnce', async () => {
    const program = `
      import { NestFactory } from '@nestjs/core';
      import { LeaderElectionModule, LeaderElectionService } from '@interrex/nestjs';
      const useFactory = (service) => ({ onModuleInit: () => service.runOnce('job', 1, () => {}) });
      NestFactory.createApplicationContext({
        module: class App {},
        imports: [LeaderElectionModule.forRoot({ name: 'shop', url: 'memory:' })],
        providers: [{ provide: 'hook', inject: [LeaderElectionService], useFactory }],
      });`;
    const { stdout } = await promisify(execFile)(process.execPath, [
      '--input-type=module',
      '-e',
      program,
    ]);
    assert.match(stdout, /must not await .*runOnce/);
  });

  it('runs a past tick', async () => {
    const ticks: number[] = [];
    const { service } = await instance(uniqueName(), (run) => ticks.push(run.tick), YEARLY);
    await service.runNow('export', { tick: new Date(2020, 0, 1) });
    await until('it has run', () => ticks.includes(new Date(2020, 0, 1).getTime()));
  });

  it('runs a paused job now on the leader, once, and logs its error', async () => {
    const name = uniqueName();
    let fail = (_: Error) => {};
    const leader = await instance(
      name,
      () => new Promise((_, reject) => (fail = reject)),
      YEARLY,
      'skip',
    );
    await leader.service.whenLeader();
    const standby = await instance(name, () => assert.fail('on a standby'), YEARLY, 'skip');
    await standby.service.pauseJob('export');
    await standby.service.runNow('export');
    await assert.rejects(standby.service.runNow('export'), { code: 'SKIPPED' });
    await assert.rejects(leader.service.runNow('other'), { code: 'NO_HANDLER' });
    fail(new Error('no disk'));
    const record = await standby.recorded(({ manual }) => manual?.outcome === 'failed');
    assert.deepEqual([record.tick, record.paused], [null, true]);
    assert.match(standby.logger.lines.join(), /^error job "export" failed: Error: no disk/);
  });

  it('names runNow when a standby first skips a call of the method', async () => {
    const name = uniqueName();
    await (await instance(name, () => {}, YEARLY)).service.whenLeader();
    const { jobs, logger } = await instance(name, () => assert.fail('on a standby'), YEARLY);
    for (let calls = 0; calls < 2; calls++) await jobs.run({} as JobRun);
    assert.equal(logger.lines.length, 1);
    assert.match(logger.lines[0]!, /^warn job "export": a call was skipped.*runNow\("export"\)/);
  });

  it('gives a manual run that waits for its turn to the next leader, unless it has timed out', async () => {
    const name = uniqueName();
    const runs: string[] = [];
    let finish = () => {};
    const finished = new Promise<void>((resolve) => (finish = resolve));
    const both = [await instance(name, () => {}, YEARLY)];
    await both[0]!.service.whenLeader();
    both.push(await instance(name, () => {}, YEARLY));
    both.forEach(({ app }, index) => {
      const work = () => (runs.push(`on ${index}`), finished);
      app
        .get(LeaderScheduler)
        .add('digest', YEARLY, work, { overlap: 'wait', timeZone: 'UTC', retry: false });
    });
    const { service } = both[1]!;
    await service.runNow('digest');
    const waiting = service.runNow('digest');
    await assert.rejects(service.runNow('digest', { timeout: 100 }), { code: 'TIMEOUT' });
    const closing = both[0]!.app.close();
    await until('it drains', () => !both[0]!.service.isLeader());
    finish();
    await Promise.all([waiting, closing]);
    await both[1]!.recorded(({ manual }) => manual?.outcome === 'done' && runs.length > 1);
    assert.deepEqual(runs, ['on 0', 'on 1']);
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
    const logged = [...leader.logger.lines, ...standby.logger.lines]; // Nest has one logger per process
    assert.match(logged.join('\n'), /^warn .*on this instance only.*pauseJob.*$/);
  });
});
