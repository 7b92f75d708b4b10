/** `@LeaderPoll`: its tie to the election, its mistakes, and its passes in a test. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { Injectable, Module, type ModuleMetadata, Scope } from '@nestjs/common';
import { Interval } from '@nestjs/schedule';
import { Test } from '@nestjs/testing';
import {
  getElectionToken,
  LeaderElectionModule,
  LeaderElectionService,
  LeaderElectionTestingModule,
  LeaderInterval,
  LeaderPoll,
  WhileLeader,
} from '@interrex/nestjs';
import { LeaderHealthIndicator } from '@interrex/nestjs/terminus';
import { current, type Leadership } from 'interrex';
import type { TestElection } from 'interrex/testing';
import { boot, closeAll, RecordingLogger, uniqueName, until } from '../support.js';

const HOUR = 3_600_000;
const leading = () => LeaderElectionTestingModule.forRoot({ leads: true, name: uniqueName() });

class Reminders {
  passes = 0;
  error: Error | undefined;

  @LeaderPoll(HOUR, { resignAfter: Infinity })
  async poll({ term }: Leadership) {
    await sleep(5);
    this.passes++;
    if (this.error) throw this.error;
    return term;
  }
}

describe('@LeaderPoll', () => {
  afterEach(closeAll);

  it('repeats without @nestjs/schedule, and a shutdown waits for its pass', async () => {
    const steps: string[] = [];
    class Slow {
      @LeaderPoll(1)
      async poll({ draining }: Leadership) {
        if (steps.push('begun') < 3) return;
        await until('the shutdown', () => draining.aborted);
        await sleep(50);
        steps.push('ended');
      }

      onModuleDestroy() {
        steps.push('destroyed');
      }
    }
    const options = { name: uniqueName(), url: 'memory:', drainLimit: 600_000 };
    const app = await boot({ imports: [LeaderElectionModule.forRoot(options)], providers: [Slow] });
    await until('three passes', () => steps.length === 3);
    await app.close();
    assert.deepEqual(steps, ['begun', 'begun', 'begun', 'ended', 'destroyed']);
  });

  it('makes exactly one pass for runJob() before init(), and none on a standby', async () => {
    const module = { imports: [leading()], providers: [Reminders] };
    const app = await Test.createTestingModule(module).compile();
    try {
      const [reminders, election] = [app.get(Reminders), app.get<TestElection>(getElectionToken())];
      assert.equal(await LeaderElectionTestingModule.runJob(reminders, 'poll'), election.term);
      await election.depose();
      assert.equal(await LeaderElectionTestingModule.runJob(reminders, 'poll'), undefined);
      assert.equal(reminders.passes, 1);
    } finally {
      await app.close();
    }
  });

  it('logs and records its failures until a pass succeeds', async () => {
    const logger = new RecordingLogger();
    const logged: [Error, string | undefined][] = [];
    logger.error = (error: unknown) => logged.push([error as Error, current()?.job]);
    const providers = [Reminders, LeaderHealthIndicator];
    const app = await boot({ imports: [leading()], providers }, logger);
    const reminders = app.get(Reminders);
    const pass = () => LeaderElectionTestingModule.runJob(reminders, 'poll');
    const health = async () => (await app.get(LeaderHealthIndicator).check('it')).it as object;
    await pass();
    reminders.error = new RangeError('no table at postgres://app:hunter2@db/shop');
    for (let n = 0; n < 3; n++) await assert.rejects(pass(), reminders.error);
    await until('the third failure is logged', () => logged.length === 3);
    const [error, job] = logged[2]!;
    assert.deepEqual(
      [error instanceof Error, error.name, job],
      [true, 'RangeError', 'Reminders.poll'],
    );
    assert.match(error.message, /@LeaderPoll on Reminders.poll failed \(attempt 3\).*: no table/);
    assert.doesNotMatch(`${error.message} ${error.stack}`, /hunter2/);
    const [record] = await app.get(LeaderElectionService).jobs();
    assert.deepEqual(
      [record!.job, record!.kind, record!.outcome],
      ['Reminders.poll', 'poll', 'failed'],
    );
    assert.ok('failures' in (await health()));
    reminders.error = undefined;
    await pass();
    assert.ok(!('failures' in (await health())));
  });

  it('is paused and run under its name, and is absent where it is disabled', async () => {
    const passes: (string | undefined)[] = [];
    class Tenant {
      readonly id = 'acme';

      @LeaderPoll(HOUR, { name: (it: Tenant) => `due-${it.id}` })
      async due() {
        passes.push(current()?.job);
      }

      @LeaderPoll(1, { name: 'off', disabled: 'true' })
      async off() {
        passes.push('off');
      }
    }
    const options = { name: uniqueName(), url: 'memory:' };
    const app = await boot({
      imports: [LeaderElectionModule.forRoot(options)],
      providers: [Tenant],
    });
    const service = app.get(LeaderElectionService);
    await until('the first pass', () => passes.length === 1);
    await service.pauseJob('due-acme');
    await service.runNow('due-acme');
    assert.deepEqual(passes, ['due-acme', 'due-acme']);
    const records = (await service.jobs()).map(({ job, paused }) => [job, paused]);
    assert.deepEqual(records, [['due-acme', true]]);
  });

  it('is logged with its own name', async () => {
    class Tenant {
      @LeaderPoll(HOUR, { name: 'due-acme' })
      async due() {
        throw new Error('no table');
      }
    }
    const errors: Error[] = [];
    const logger = new RecordingLogger();
    logger.error = (error: unknown) => errors.push(error as Error);
    await boot({ imports: [leading()], providers: [Tenant] }, logger);
    await until('the failure is logged', () => errors.length > 0);
    assert.match(errors[0]!.message, /@LeaderPoll on Tenant.due \("due-acme"\) failed/);
  });

  it('refuses bad arguments where it is written', () => {
    const apply = (...given: unknown[]) =>
      LeaderPoll(...(given as [number]))({}, 'poll', { value: async () => {} });
    assert.throws(() => apply(), /the interval is undefined, but must be from 1/);
    assert.throws(() => apply('1s'), /the interval is "1s"/);
    assert.throws(
      () => apply('due', 1000),
      /the interval comes first, as in .*1000, . name: "due"/,
    );
    assert.throws(() => apply(1000, { overlap: 'skip' }), /unknown option overlap/);
  });

  it('fails the startup if it would overlap itself, or never run', async () => {
    const refused = (module: ModuleMetadata, message: RegExp) =>
      assert.rejects(boot({ ...module, imports: [leading(), ...(module.imports ?? [])] }), message);
    for (const other of [
      Interval(1000),
      WhileLeader(),
      LeaderInterval(1000, { name: 'job', retry: false }),
    ]) {
      class Twice {
        @LeaderPoll(1000)
        @(other as MethodDecorator)
        async poll() {}
      }
      await refused({ providers: [Twice] }, /@LeaderPoll on Twice.poll also has @/);
    }
    @Module({ providers: [Reminders] })
    class Other {}
    await refused({ imports: [Other], providers: [Reminders] }, /two providers have a poll named/);
    @Injectable({ scope: Scope.REQUEST })
    class Scoped extends Reminders {}
    await refused({ providers: [Scoped] }, /Scoped.poll is never called/);
  });
});
