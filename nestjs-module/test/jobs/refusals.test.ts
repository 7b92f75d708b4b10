/** Jobs that fail the startup, because they lack a choice or cannot run. */
import assert from 'node:assert/strict';
import { Injectable, Module, Scope } from '@nestjs/common';
import { LazyModuleLoader } from '@nestjs/core';
import { ScheduleModule } from '@nestjs/schedule';
import { Test } from '@nestjs/testing';
import { LeaderElectionTestingModule, LeaderInterval } from '@interrex/nestjs';
import { LeaderCron } from '@interrex/nestjs/schedule';
import { boot, bootWith, closeAll, RecordingLogger, refusalOf, uniqueName } from '../support.js';

const EACH_SECOND = '* * * * * *';
const STARTED = 'it has started';

function providerOf(decorator: ReturnType<typeof LeaderCron>, scope = Scope.DEFAULT) {
  @Injectable({ scope })
  class Billing {
    @decorator
    async send() {}
  }
  return Billing;
}

const cron = (options: object = {}, expression = EACH_SECOND) =>
  LeaderCron(expression, { name: 'send', retry: false, ...options });
const scheduling = (...providers: (new () => object)[]) => ({
  imports: [ScheduleModule.forRoot()],
  providers,
});

describe('a job that needs a change', () => {
  afterEach(closeAll);

  it('is listed with all others in one error, which has the text to paste', async () => {
    class Billing {
      // @ts-expect-error: it has no options
      @LeaderCron('0 3 * * *')
      async nightly() {}
      // @ts-expect-error: it has no name
      @LeaderInterval(60_000, { retry: true })
      async trash() {}
      // @ts-expect-error: it has neither retry nor attempts
      @LeaderCron(EACH_SECOND, { name: 'rates' })
      async rates() {}
      // @ts-expect-error: attempts repeats a run
      @LeaderInterval(60_000, { name: 'mail', attempts: 2, retry: false })
      async mail() {}
      @LeaderCron(EACH_SECOND, { name: 'fine', attempts: 2, timeLimit: Infinity })
      async fine() {}
    }
    const [heading, ...jobs] = (await refusalOf(scheduling(Billing))).split('\n@');
    assert.equal(heading, '4 jobs need a change:');
    assert.match(jobs[0]!, /name: 'Billing\.nightly'.*\n.*timeZone: .*production.*\n.*retry: true/);
    assert.match(jobs[1]!, /^LeaderInterval on Billing\.trash:\n.*name: 'Billing\.trash'.*$/);
    assert.match(jobs[2]!, /Billing\.rates:\n.*retry: true.*retry: false.*$/);
    assert.match(jobs[3]!, /Billing\.mail:\n.*remove one$/);
  });

  for (const [what, options, message] of [
    ['an unknown option', { overlapp: 'skip' }, /unknown option overlapp/],
    ['a name that no ledger takes', { name: 'a\nb' }, /its name is "a\\nb", but must be/],
    ['a function that gives no name', { name: () => undefined }, /its name is undefined/],
    ['no name, although it is disabled', { name: undefined, disabled: true }, /has no name/],
  ] as const) {
    it(`is one with ${what}`, async () => {
      assert.match(await refusalOf(scheduling(providerOf(cron(options)))), message);
    });
  }

  it('is one with two schedules', async () => {
    class Billing {
      @cron({ name: 'upper' })
      @cron({ name: 'lower' })
      async send() {}
    }
    assert.match(await refusalOf(scheduling(Billing)), /two schedules/);
  });

  it("is one with another job's name", async () => {
    const interval = LeaderInterval(60_000, { name: 'send', retry: false });
    const refusal = await refusalOf(scheduling(providerOf(cron()), providerOf(interval)));
    assert.match(refusal, /@LeaderCron on Billing\.send already has the name 'send'/);
  });

  it('is one that several providers inherit, unless its name is a function', async () => {
    const refusalWith = (name: unknown) => {
      const Billing = providerOf(cron({ name }));
      return refusalOf(scheduling(class Orders extends Billing {}, class Stock extends Billing {}));
    };
    assert.match(await refusalWith(undefined), /in Orders:\n.*'Orders\.send'[^]*'Stock\.send'/);
    assert.match(await refusalWith('send'), /in Stock:\n.*Make name a function/);
    assert.equal(await refusalWith((it: object) => it.constructor.name), STARTED);
  });

  it('is refused by runJob() in a testing module that was not initialized', async () => {
    const Billing = providerOf(cron({ name: undefined }));
    const imports = [LeaderElectionTestingModule.forRoot({ leads: true })];
    const testing = await Test.createTestingModule({ imports, providers: [Billing] }).compile();
    const run = LeaderElectionTestingModule.runJob(testing.get(Billing), 'send');
    await assert.rejects(run, { code: 'CONFIG', message: /name: 'Billing\.send'/ });
    await testing.close();
  });

  it('is one without a zone, if its ticks depend on the zone', async () => {
    const refusalWith = (expression: string, options = {}) =>
      refusalOf(scheduling(providerOf(cron(options, expression))));
    const local = ['0 3 * * *', '0 * * * *', '*/10 * * * *', '* * * * mon', '* * 1 * *', '@daily'];
    for (const expression of [...local, '* * * jan *', '* 9-17 * * *'])
      assert.match(await refusalWith(expression), /Add timeZone: '<zone>'/, expression);
    for (const expression of ['*/7 * * * * *', '*/5 * * * *', '1,16,31,46 0-23 * * *', '@minutely'])
      assert.equal(await refusalWith(expression), STARTED, expression);
    for (const options of [{ timeZone: 'UTC' }, { utcOffset: 0 }])
      assert.equal(await refusalWith('0 3 * * *', options), STARTED);
  });
});

describe('a job that cannot run', () => {
  afterEach(closeAll);

  const TESTING = () => LeaderElectionTestingModule.forRoot({ leads: true });
  const OFF = () => ScheduleModule.forRoot({ cronJobs: false });

  it('fails the startup without ScheduleModule', async () => {
    const providers = [providerOf(cron({ catchUp: true }))];
    assert.match(await refusalOf({ providers }), /Import ScheduleModule\.forRoot\(\)/);
    assert.equal(await refusalOf({ providers: [providerOf(cron({ disabled: true }))] }), STARTED);
    const logger = new RecordingLogger();
    await boot({ imports: [TESTING()], providers }, logger);
    assert.deepEqual(logger.lines, []);
  });

  it('fails the startup without LeaderElectionModule', async () => {
    const providers = [providerOf(cron())];
    await assert.rejects(boot(scheduling(...providers)), /import LeaderElectionModule/);
    await boot(scheduling(providerOf(cron({ disabled: true }))));
    await boot({ imports: [OFF()], providers });
  });

  it('fails the startup in a provider that has no single instance', async () => {
    const providers = [providerOf(cron(), Scope.REQUEST)];
    assert.match(await refusalOf(scheduling(...providers)), /Billing is request-scoped/);
    assert.equal(await refusalOf({ imports: [OFF()], providers }), STARTED);
    await boot({ imports: [TESTING()], providers });
    const disabled = providerOf(cron({ disabled: true }), Scope.REQUEST);
    assert.equal(await refusalOf(scheduling(disabled)), STARTED);

    const interval = LeaderInterval(60_000, { name: 'send', retry: false });
    const metadata = { imports: [OFF()], providers: [providerOf(interval, Scope.TRANSIENT)] };
    assert.match(await refusalOf(metadata), /or transient/);
  });

  it('fails each load of its lazy module', async () => {
    @Module({ providers: [providerOf(cron())] })
    class Lazy {}
    @Module({})
    class Other {}
    const loader = (await bootWith({ name: uniqueName() }, scheduling())).get(LazyModuleLoader);
    for (let count = 0; count < 2; count++)
      await assert.rejects(
        loader.load(() => Lazy),
        /its module was loaded lazily/,
      );
    await loader.load(() => Other);
    const off = await bootWith({ name: uniqueName() }, { imports: [OFF()] });
    await off.get(LazyModuleLoader).load(() => Lazy);
  });
});
