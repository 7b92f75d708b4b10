/** A job option that is added to `interrex` needs no change in this module. */
import assert from 'node:assert/strict';
import { Injectable } from '@nestjs/common';
import { ScheduleModule } from '@nestjs/schedule';
import { LeaderElectionService, LeaderInterval } from '@interrex/nestjs';
import { LeaderCron, LeaderScheduler } from '@interrex/nestjs/schedule';
import { JOB_OPTIONS } from 'interrex/internal';
import { bootWith, closeAll, uniqueName, until } from '../support.js';

declare module 'interrex' {
  interface RunOnceOptions {
    weight?: number | string;
  }
}

describe('a new job option', () => {
  beforeEach(() => {
    const accepts = (weight: number) => weight > 0;
    JOB_OPTIONS.weight = { scope: 'run', type: 'number', rule: 'a number above 0', accepts };
  });
  afterEach(closeAll);
  after(() => delete JOB_OPTIONS.weight);

  it('is converted, and reaches the runs of every kind of job', async () => {
    @Injectable()
    class Work {
      @LeaderCron('* * * * * *', { name: 'cron', weight: '1', retry: false })
      async cron() {}
      @LeaderInterval(100, { name: 'interval', weight: '2', retry: false })
      async interval() {}
    }
    const app = await bootWith(
      { name: uniqueName(), timeout: 60_000 },
      { imports: [ScheduleModule.forRoot()], providers: [Work, LeaderScheduler] },
    );
    const { election } = app.get(LeaderElectionService);
    const runOnce = election.runOnce.bind(election);
    const weights: Record<string, unknown> = {};
    election.runOnce = async (job, tick, fn, options) => {
      const ran = await runOnce(job, tick, fn, options);
      if (ran) weights[job] = options?.weight;
      return ran;
    };
    app.get(LeaderScheduler).add('added', '* * * * * *', () => {}, { weight: '3', retry: false });
    app
      .get(LeaderScheduler)
      .add('manual', '0 0 29 2 *', () => {}, { weight: '4', timeZone: 'UTC', retry: false });
    election.every('every', 100, () => {}, { weight: '5', retry: false });
    await election.runNow('manual');
    await until('each job has run', () => Object.keys(weights).length === 5);
    assert.deepEqual(weights, { cron: 1, interval: 2, added: 3, manual: 4, every: 5 });
  });

  for (const needs of ['attempts', 'retryDelay'])
    it(`does not break runNow() if it needs ${needs}, which a manual run lacks`, async () => {
      JOB_OPTIONS.weight = { ...JOB_OPTIONS.weight!, needs };
      const app = await bootWith({ name: uniqueName(), timeout: 60_000 }, {});
      const { election } = app.get(LeaderElectionService);
      let runs = 0;
      const options = { attempts: 3, retryDelay: 10, weight: 1 };
      election.every('manual', '0 0 29 2 *', () => void runs++, options);
      await election.runNow('manual');
      await until('the job has run', () => runs === 1);
    });

  it('is refused by name', () => {
    const decorate = (weight: number | string) => () =>
      LeaderInterval(100, { name: 'job', weight, retry: false })({}, 'work', {
        value: async () => {},
      });
    assert.throws(decorate(0), /Object.work: weight is 0, but must be a number above 0/);
    assert.throws(decorate('heavy'), /weight must be a number above 0, not "heavy"/);
  });
});
