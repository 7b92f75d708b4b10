/** The default names of jobs, and the names of their timers, which monitoring libraries show. */
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import { LeaderElectionModule, LeaderInterval } from '@interrex/nestjs';
import { LeaderCron, LeaderScheduler } from '@interrex/nestjs/schedule';
import { bootWith, closeAll, RecordingLogger, uniqueName } from '../support.js';

const YEARLY = '0 0 1 1 *';

describe("a job's name", () => {
  afterEach(() => mock.restoreAll());
  afterEach(closeAll);

  it("is its timer's, also if two elections have it", async () => {
    const added = mock.method(SchedulerRegistry.prototype, 'addCronJob');
    const [name, other] = [uniqueName(), uniqueName()];
    const providers = [name, other].map((election) => {
      class Reports {
        @LeaderCron(YEARLY, { election })
        async send() {}
      }
      return Reports;
    });
    const imports = [ScheduleModule.forRoot(), LeaderElectionModule.forFeature({ name: other })];
    const app = await bootWith({ name }, { imports, providers: [...providers, LeaderScheduler] });
    app.get(LeaderScheduler).add('tenant-a', YEARLY, () => {});
    const names = added.mock.calls.map((call) => call.arguments[1].name);
    // The startup checks make timers of their own.
    assert.deepEqual(
      names.filter((it) => it !== 'probe'),
      ['Reports.send', 'Reports.send #2', 'tenant-a'],
    );
  });

  it('is asked for if the class is minified', async () => {
    class Xe {
      @LeaderInterval(86_400_000)
      async charge() {}
      @LeaderInterval(86_400_000, { name: 'backup' })
      async backup() {}
    }
    const logger = new RecordingLogger();
    await bootWith({ name: uniqueName() }, { providers: [Xe] }, logger);
    assert.match(logger.lines.join(), /^warn @LeaderInterval on Xe\.charge: [^@]*minified[^@]*$/);
  });
});
