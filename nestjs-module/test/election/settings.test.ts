/** Options as `ConfigService` gives them: strings, with what an env file or a mounted secret adds. */
import assert from 'node:assert/strict';
import { Injectable } from '@nestjs/common';
import { ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import {
  getElectionToken,
  LeaderElectionModule,
  type LeaderElectionOptions,
  LeaderElectionService,
  LeaderElectionTestingModule,
  WhileLeader,
} from '@interrex/nestjs';
import { LeaderCron } from '@interrex/nestjs/schedule';
import { LeaderHealthIndicator } from '@interrex/nestjs/terminus';
import type { Election, Json } from 'interrex';
import { boot, bootWith, closeAll, uniqueName, until } from '../support.js';

/** Hides the literal from the compiler, as `ConfigService.getOrThrow<string>()` does. */
const setting = (text: string): string => text;

describe('options as strings', () => {
  afterEach(closeAll);

  it('are converted in what a factory returns, and in forFeature', async () => {
    const [name, other] = [uniqueName(), uniqueName()];
    const useFactory = (): LeaderElectionOptions<string> => ({
      name: `${name}\n`,
      url: '"memory:"\r\n',
      timeout: setting('60000'),
      candidate: setting('false'),
      waitForStart: setting('true'),
    });
    const app = await boot({
      imports: [
        LeaderElectionModule.forRootAsync({ useFactory }),
        LeaderElectionModule.forFeature({ name: `${other}\n`, candidate: setting('True') }),
      ],
    });
    const service = app.get(LeaderElectionService);
    assert.equal(service.connected, true);
    await assert.rejects(service.whenLeader(), { code: 'CONFIG' });
    await app.get<Election>(getElectionToken(other)).whenLeader();
  });

  it('"false" is false, and a string that is no boolean is refused', async () => {
    const options = { name: uniqueName(), url: 'memory:' };
    const globalOf = (isGlobal: string) =>
      LeaderElectionModule.forRoot({ ...options, isGlobal }).global;
    assert.deepEqual(['false', 'true'].map(globalOf), [false, true]);
    for (const text of ['maybe', '0', '1', 'no', 'on', ''])
      assert.throws(() => globalOf(text), /isGlobal is "\w*": it must be true or false/);
    await assert.rejects(bootWith({ ...options, waitForStart: 'maybe' }), { code: 'CONFIG' });
    const app = await boot({
      imports: [LeaderElectionTestingModule.forRoot({ leads: setting('false') })],
    });
    assert.equal(app.get(LeaderElectionService).isLeader(), false);
  });

  it('are converted in decorators', async () => {
    const calls = { work: 0, tick: 0 };
    @Injectable()
    class Work {
      @WhileLeader({ restartDelay: setting('1'), maxRestartDelay: '"2"', resignAfter: 'Infinity' })
      async work() {
        if (++calls.work < 8) throw new Error('again');
      }
      @LeaderCron('"* * * * * *"\r', {
        name: 'tick\n',
        timeZone: 'UTC\n',
        disabled: setting('false'),
        retry: setting('false'),
        grace: setting('60000'),
      })
      async tick() {
        calls.tick++;
      }
    }
    const metadata = { imports: [ScheduleModule.forRoot()], providers: [Work] };
    const app = await bootWith({ name: uniqueName(), timeout: '60000' }, metadata);
    await until('both run', () => calls.work === 8 && calls.tick > 0);
    assert.deepEqual([...app.get(SchedulerRegistry).getCronJobs().keys()], ['tick']);
  });

  it('that a decorator can not use are refused, and not ignored', () => {
    const decorate = (options: object) => () =>
      LeaderCron('* * * * *', { name: 'job', retry: false, ...options })({}, 'job', {
        value: async () => {},
      });
    assert.throws(decorate({ catchUp: 'yes' }), /catchUp is "yes"/);
    assert.throws(decorate({ disabled: 'maybe' }), /disabled is "maybe"/);
    assert.throws(decorate({ disabled: 1 }), /disabled is 1: it must be true or false/);
    assert.throws(decorate({ retry: 'no' }), /retry is "no", but must be true or false/);
    assert.throws(decorate({ grace: -1 }), /grace is -1, but must be/);
    assert.throws(decorate({ grace: '1m' }), /grace must be a number of milliseconds/);
  });

  it('are checked by the health indicator', async () => {
    const app = await bootWith({ name: uniqueName() }, { providers: [LeaderHealthIndicator] });
    const check = (options: object) => app.get(LeaderHealthIndicator).check('it', options);
    assert.ok((await check({ failing: '"down"' }))['it']);
    await assert.rejects(check({ disconnected: 'dwon' }), /disconnected is "dwon"/);
  });

  it('a meta that is nested too deeply fails the boot with the limit', async () => {
    const meta = JSON.parse('['.repeat(100_000) + ']'.repeat(100_000)) as Json;
    const refusal = { code: 'CONFIG', option: 'meta', message: /the limit is 1000 levels/ };
    assert.throws(() => LeaderElectionModule.forRoot({ name: uniqueName(), meta }), refusal);
    const imports = [LeaderElectionModule.forFeature({ name: uniqueName(), meta })];
    await assert.rejects(bootWith({ name: uniqueName() }, { imports }), refusal);
  });
});
