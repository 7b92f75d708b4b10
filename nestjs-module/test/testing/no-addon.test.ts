/** Without an addon the package imports, the testing module passes its tests, and a real election fails the boot. */
import '../no-addon.js';
import '../feed/feeds-mocked.test.js';
import './testing.test.js';
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Injectable } from '@nestjs/common';
import { CronExpression, ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import { Test } from '@nestjs/testing';
import { LeaderElectionModule, LeaderElectionTestingModule, WhileLeader } from '@interrex/nestjs';
import { LeaderCron } from '@interrex/nestjs/schedule';
import { type Leadership, versions } from 'interrex';
import { RecordingLogger, until } from '../support.js';

describe('without an addon', () => {
  it('every entry point imports', async () => {
    assert.equal(versions.addon, '');
    const { exports } = require('../../package.json') as { exports: object };
    for (const name of Object.keys(exports).filter((name) => !name.endsWith('.json'))) {
      require(`@interrex/nestjs${name.slice(1)}`);
      await import(`@interrex/nestjs${name.slice(1)}`);
    }
  });

  it('leader work and scheduled jobs run in a unit test', async () => {
    const calls: string[] = [];
    @Injectable()
    class Reports {
      @WhileLeader()
      async watch({ draining }: Leadership) {
        calls.push('watch');
        await once(draining, 'abort');
      }
      @LeaderCron(CronExpression.EVERY_YEAR, {
        name: 'report',
        catchUp: true,
        timeZone: 'UTC',
        retry: false,
      })
      async write() {
        calls.push('write');
      }
    }
    const logger = new RecordingLogger();
    const testing = await Test.createTestingModule({
      imports: [LeaderElectionTestingModule.forRoot({ leads: 'true' }), ScheduleModule.forRoot()],
      providers: [Reports],
    })
      .setLogger(logger)
      .compile();
    await testing.init();
    await testing.get(SchedulerRegistry).getCronJob('report').fireOnTick();
    await until('both have run', () => calls.includes('watch') && calls.includes('write'));
    await testing.close();
    assert.deepEqual(logger.lines, []);
  });

  it('a real election fails the boot with the reason', async () => {
    const imports = [LeaderElectionModule.forRoot({ name: 'billing', url: 'memory:', meta: 1 })];
    await assert.rejects(
      Test.createTestingModule({ imports }).setLogger(new RecordingLogger()).compile(),
      { code: 'UNSUPPORTED', message: /cannot load its addon .*missing\.node/ },
    );
  });
});
