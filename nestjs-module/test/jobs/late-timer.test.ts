/** `@LeaderCron` with a timer that is so late that `cron` fires twice in a row. */
import assert from 'node:assert/strict';
import { Injectable } from '@nestjs/common';
import { ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import { LeaderElectionService } from '@interrex/nestjs';
import { LeaderCron } from '@interrex/nestjs/schedule';
import { bootWith, closeAll, until, uniqueName } from '../support.js';

describe('@LeaderCron with a late timer', () => {
  afterEach(closeAll);

  it('does not take the second firing for a call of fireOnTick()', async () => {
    let calls = 0;
    @Injectable()
    class Work {
      @LeaderCron('0 0 1 1 *', { name: 'yearly', timeZone: 'UTC', retry: false, overlap: 'allow' })
      async yearly() {
        calls++;
      }
    }
    const imports = [ScheduleModule.forRoot()];
    const app = await bootWith({ name: uniqueName() }, { imports, providers: [Work] });
    await app.get(LeaderElectionService).whenLeader();
    const job = app.get(SchedulerRegistry).getCronJob('yearly');

    // The timer fires at once, and finds its next deadline already past. No tick is due.
    const timeouts = [0, -1];
    job.cronTime.getTimeout = () => timeouts.shift() ?? 3_600_000;
    await job.stop();
    job.start();
    await until('the timer has fired', () => job.lastDate() !== null);

    await job.fireOnTick(); // with 'allow' no call waits for a lock, so a second one would be counted
    await app.close();
    assert.equal(calls, 1);
  });
});
