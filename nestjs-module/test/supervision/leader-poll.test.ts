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
import type { Leadership } from 'interrex';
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

  it('logs its failures, and is a problem until a pass succeeds', async () => {
    const logger = new RecordingLogger();
    const providers = [Reminders, LeaderHealthIndicator];
    const app = await boot({ imports: [leading()], providers }, logger);
    const reminders = app.get(Reminders);
    const pass = () => LeaderElectionTestingModule.runJob(reminders, 'poll');
    const health = async () => (await app.get(LeaderHealthIndicator).check('it')).it as object;
    await pass();
    reminders.error = new RangeError('no table');
    for (let n = 0; n < 3; n++) await assert.rejects(pass(), reminders.error);
    while (!('problems' in (await health()))) await sleep(5);
    const [problem] = await app.get(LeaderElectionService).problems();
    assert.deepEqual([problem!.kind, problem!.name], ['work-failing', 'Reminders.poll']);
    assert.match(JSON.stringify(logger), /@LeaderPoll on Reminders.poll failed \(attempt 3\)/);
    assert.ok('failures' in (await health()));
    reminders.error = undefined;
    await pass();
    assert.ok(!('failures' in (await health())));
  });

  it('refuses bad arguments where it is written', () => {
    const apply = (...given: unknown[]) =>
      LeaderPoll(...(given as [number]))({}, 'poll', { value: async () => {} });
    assert.throws(() => apply(), /the interval is undefined, but must be from 1/);
    assert.throws(() => apply('1s'), /the interval is "1s"/);
    assert.throws(() => apply('due', 1000), /named after its method/);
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
    await refused({ imports: [Other], providers: [Reminders] }, /two providers have that name/);
    @Injectable({ scope: Scope.REQUEST })
    class Scoped extends Reminders {}
    await refused({ providers: [Scoped] }, /Scoped.poll is never called/);
  });
});
