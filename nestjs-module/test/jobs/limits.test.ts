/** Jobs that hang or throw. */
import assert from 'node:assert/strict';
import { Injectable } from '@nestjs/common';
import { LeaderElectionService, LeaderInterval } from '@interrex/nestjs';
import { LeaderCron } from '@interrex/nestjs/schedule';
import { ScheduleModule } from '@nestjs/schedule';
import type { JobRun } from 'interrex';
import { bootWith, closeAll, RecordingLogger, uniqueName, until } from '../support.js';

describe('the limits of a job', () => {
  afterEach(closeAll);

  it('let it go on after a run that throws, and then never ends', async () => {
    const attempts: number[] = [];
    @Injectable()
    class Work {
      @LeaderInterval(100, { name: 'export', overlap: 'skip', attempts: 3, retryDelay: 1 })
      async work({ attempt }: JobRun) {
        if (attempts.push(attempt) === 1) throw new Error('502');
        if (attempts.length === 2) await new Promise(() => {});
      }
    }
    const app = await bootWith(
      { name: uniqueName(), timeout: 60_000, drainLimit: 20 },
      { providers: [Work] },
    );
    await until('it hangs', () => attempts.length === 2);
    await app.get(LeaderElectionService).abortJob('export');
    await until('it runs again', () => attempts.length > 2);
    assert.deepEqual(attempts.slice(0, 3), [1, 2, 1]);
  });

  it('include no retryDelay without attempts', () => {
    assert.throws(
      () =>
        LeaderInterval(100, { name: 'job', retry: true, retryDelay: 5 })({}, 'work', {
          value: async () => {},
        }),
      /work: retryDelay has no effect without attempts/,
    );
  });

  it('are named in the refusal of retry: 3', () => {
    assert.throws(
      () =>
        LeaderInterval(100, { name: 'job', retry: 3 as never })({}, 'work', {
          value: async () => {},
        }),
      /work: retry is 3, but .*use attempts/,
    );
  });
});

describe('a @LeaderCron method that throws', () => {
  afterEach(closeAll);

  it('is logged once, with its tick', async () => {
    let runs = 0;
    @Injectable()
    class Work {
      @LeaderCron('* * * * * *', { name: 'export', retry: false })
      async work() {
        if (++runs === 1) throw new Error('bad gateway');
      }
    }
    const logger = new RecordingLogger();
    await bootWith(
      { name: uniqueName() },
      { imports: [ScheduleModule.forRoot()], providers: [Work] },
      logger,
    );
    await until('it runs again', () => runs > 1);
    const lines = logger.lines.filter((line) => line.includes('bad gateway'));
    assert.equal(lines.length, 1);
    assert.match(lines[0]!, /job "export" failed at tick/);
  });
});
