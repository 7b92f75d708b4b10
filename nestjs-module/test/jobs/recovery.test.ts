/** Ticks that are left open while a timer or the election is stopped. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Injectable } from '@nestjs/common';
import { LeaderElectionService, LeaderInterval } from '@interrex/nestjs';
import { LeaderCron } from '@interrex/nestjs/schedule';
import { ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import type { JobRun } from 'interrex';
import { bootWith, closeAll, uniqueName, until } from '../support.js';

describe('open ticks', () => {
  let runs: [number, number][];
  beforeEach(() => void (runs = []));
  afterEach(closeAll);

  async function hangOnce({ tick, attempt, leadership }: JobRun) {
    if (runs.push([tick, attempt]) === 1) await once(leadership.signal, 'abort');
  }

  it('run after the election has stopped and started again', async () => {
    @Injectable()
    class Work {
      @LeaderInterval(100, { name: 'export', overlap: 'wait', retry: true })
      async work(run: JobRun) {
        await hangOnce(run);
      }
    }
    const options = { name: uniqueName(), timeout: 60_000, drainLimit: 20 };
    const app = await bootWith(options, { providers: [Work] });
    const { election } = app.get(LeaderElectionService);
    await until('ticks wait', () => runs.length > 0 && Date.now() > runs[0]![0] + 300);
    const [first] = runs[0]!;
    await election.stop();
    await until('more are due', () => Date.now() > first + 700);
    await election.start();
    await until('it catches up', () => runs.length > 10);
    const ticks = runs.slice(1).map(([tick]) => tick - first);
    assert.deepEqual(
      ticks,
      [...ticks.keys()].map((n) => n * 100),
    );
  });

  it('are taken over by a standby whose timer was deleted and added again', async () => {
    @Injectable()
    class Work {
      @LeaderCron('* * * * * *', { name: 'export', overlap: 'wait', retry: false })
      async work(run: JobRun) {
        await hangOnce(run);
      }
    }
    const options = { name: uniqueName(), timeout: 60_000, drainLimit: 20 };
    const boot = () =>
      bootWith(options, { imports: [ScheduleModule.forRoot()], providers: [Work] });
    const old = await boot();
    await until('it runs', () => runs.length > 0);
    const [first] = runs[0]!;
    const registry = (await boot()).get(SchedulerRegistry);
    const timer = registry.getCronJob('export');
    await until('ticks wait', () => Date.now() > first + 2200);
    registry.deleteCronJob('export');
    await new Promise(setImmediate);
    registry.addCronJob('export', timer);
    timer.start();
    await until('another is due', () => Date.now() > first + 3200);
    await old.get(LeaderElectionService).election.stop();
    await until('it catches up', () => runs.length > 3);
    assert.deepEqual(
      runs.slice(0, 4).map(([tick]) => tick - first),
      [0, 1000, 2000, 3000],
    );
  });

  for (const disabled of [false, true]) {
    it(`do not include those of a timer that is ${disabled ? 'disabled' : 'stopped'} at the boot`, async () => {
      const options = { name: uniqueName(), timeout: 60_000 };
      const boot = (more: object) => {
        @Injectable()
        class Work {
          @LeaderCron('* * * * * *', { retry: false, name: 'export', overlap: 'wait', ...more })
          async work({ tick, attempt }: JobRun) {
            runs.push([tick, attempt]);
          }
        }
        return bootWith(options, { imports: [ScheduleModule.forRoot()], providers: [Work] });
      };
      const old = await boot({});
      await until('it runs', () => runs.length > 0);
      await old.get(LeaderElectionService).election.stop();
      const timer = (await boot({ disabled })).get(SchedulerRegistry).getCronJob('export');
      if (!disabled) void timer.stop();
      runs = [];
      const startMs = Date.now() + 2200;
      await until('ticks pass', () => Date.now() > startMs);
      timer.start();
      await until('it runs again', () => runs.length > 0);
      assert.ok(runs[0]![0] > startMs);
    });
  }

  it('are repeated by a timer that starts after the election', async () => {
    const options = { name: uniqueName(), timeout: 60_000, drainLimit: 20 };
    const boot = (disabled: boolean) => {
      @Injectable()
      class Work {
        @LeaderCron('* * * * * *', { name: 'export', retry: true, disabled })
        async work(run: JobRun) {
          await hangOnce(run);
        }
      }
      return bootWith(options, { imports: [ScheduleModule.forRoot()], providers: [Work] });
    };
    const old = await boot(false);
    await until('it runs', () => runs.length > 0);
    await old.get(LeaderElectionService).election.stop();
    const app = await boot(true);
    const { election } = app.get(LeaderElectionService);
    await election.whenLeader();
    await election.jobs();
    app.get(SchedulerRegistry).getCronJob('export').start();
    await until('it goes on', () => runs.length > 2);
    assert.deepEqual(runs[1], [runs[0]![0], 2]);
  });
});
