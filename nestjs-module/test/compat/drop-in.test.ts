/** What applications rely on that were written for nest-leader-election or @fxdigital/nestjs-leader-election. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { Injectable } from '@nestjs/common';
import { Interval, ScheduleModule } from '@nestjs/schedule';
import { LeaderElectionModule } from '@interrex/nestjs/compat/fxdigital';
import { LeaderElectorService, LeaderLease } from '@interrex/nestjs/compat/nest-leader-election';
import {
  dataSourceOn,
  later,
  leaderOf,
  recorded,
  startInstalled,
  tidy,
} from '../elector-support.js';
import { boot, closeAll, RecordingLogger, uniqueName } from '../support.js';

const { startRedis } = createRequire(__filename)('../../../tests/node/support/redis.js') as {
  startRedis(): Promise<{ port: number; stop(): Promise<void> }>;
};

describe('an application written for the original package', () => {
  afterEach(async () => {
    await closeAll();
    await tidy();
  });

  it('extends the elector, and gives it durations with fractions', async () => {
    class Elector extends LeaderElectorService {
      initialized = 0;
      protected override initialize(): Promise<void> {
        this.initialized++;
        return super.initialize();
      }
    }
    recorded();
    const server = await startInstalled();
    later(() => server.stop());
    const repository = (await dataSourceOn(server)).getRepository(LeaderLease);
    const elector = new Elector(repository, { leaseDuration: 20_000, renewalInterval: 20_000 / 3 });
    later(() => elector.stop());
    await elector.onModuleInit();
    assert.equal(elector.initialized, 1);
    await leaderOf(elector);
    await elector.onApplicationShutdown();
    assert.equal(elector.election?.role, 'stopped');
  });

  it('is warned when its jobs lack the ScheduleModule that the package imported', async () => {
    @Injectable()
    class Reports {
      @Interval(60_000)
      send() {}
    }
    const server = await startRedis();
    later(() => server.stop());
    const warnings = async (providers: (typeof Reports)[], isScheduled: boolean) => {
      const logger = new RecordingLogger();
      const options = { host: '127.0.0.1', port: server.port, db: 0, prefix: uniqueName() };
      const schedule = isScheduled ? [ScheduleModule.forRoot()] : [];
      const imports = [LeaderElectionModule.forRoot(options), ...schedule];
      await boot({ imports, providers }, logger);
      return logger.lines.filter((line) => line.includes('ScheduleModule'));
    };
    assert.match((await warnings([Reports], false)).join(), /^warn Reports\.send will not run/);
    assert.deepEqual(await warnings([Reports], true), []);
    assert.deepEqual(await warnings([], false), []);
  });
});
