/** Imitates Sentry, which replaces the export `Interval` of `@nestjs/schedule` to capture a method's errors. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import * as schedule from '@nestjs/schedule';
import { LeaderElectionService, LeaderInterval } from '@interrex/nestjs';
import { bootWith, closeAll, RecordingLogger, uniqueName, until } from '../support.js';

describe('a tracker that instruments @Interval', () => {
  const load = createRequire(__filename);
  const cached = load.cache[load.resolve('@nestjs/schedule')]!;
  const original: unknown = cached.exports;
  let reports: string[] = [];
  const Interval = () => (_: object, __: string, descriptor: PropertyDescriptor) => {
    const method = descriptor.value;
    descriptor.value = (...args: unknown[]) =>
      method(...args).catch((error: unknown) => {
        reports.push('tracker');
        throw error;
      });
  };
  function loadWith(exports: unknown) {
    cached.exports = exports;
    Reflect.deleteProperty(load.cache, load.resolve('@interrex/nestjs/schedule'));
    load('@interrex/nestjs/schedule');
  }
  before(() => loadWith({ ...schedule, Interval }));
  after(() => loadWith(original));
  afterEach(closeAll);

  class Work {
    @LeaderInterval(366 * 86_400_000, { name: 'job', retry: false }) async job() {
      throw new Error('planned');
    }
  }

  for (const onError of [undefined, () => reports.push('hook')]) {
    it(onError ? 'leaves the error to onError' : "gets a @LeaderInterval's error", async () => {
      reports = [];
      const metadata = { imports: [schedule.ScheduleModule.forRoot()], providers: [Work] };
      const app = await bootWith({ name: uniqueName(), onError }, metadata, new RecordingLogger());
      await app.get(LeaderElectionService).runNow('job');
      await until('it is reported', () => reports.length > 0);
      assert.deepEqual(reports, [onError ? 'hook' : 'tracker']);
    });
  }
});
