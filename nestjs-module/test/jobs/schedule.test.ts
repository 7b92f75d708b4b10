/** `@LeaderCron`: where a tick runs, and what becomes of one that nobody was there for. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Injectable, SetMetadata } from '@nestjs/common';
import { Interval, ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import {
  getElectionToken,
  InjectElection,
  LeaderElectionModule,
  LeaderElectionService,
  LeaderElectionTestingModule,
  LeaderOnly,
} from '@interrex/nestjs';
import { LeaderCron } from '@interrex/nestjs/schedule';
import { Election, type JobRecord, type JobRun } from 'interrex';
import type { TestElection } from 'interrex/testing';
import { boot, bootWith, closeAll, RecordingLogger, tick, until, uniqueName } from '../support.js';

const EACH_SECOND = '* * * * * *';

/** The cron expression of one second of the day, and how long it is until then. */
function in2Seconds() {
  const at = new Date(Math.ceil(Date.now() / 1000) * 1000 + 2000);
  const expression = `${at.getUTCSeconds()} ${at.getUTCMinutes()} ${at.getUTCHours()} * * *`;
  return { expression, isPast: () => Date.now() > at.getTime() + 100 };
}

describe('@LeaderCron', () => {
  afterEach(closeAll);

  it('ticks on the leader alone, as work that a shutdown waits for', async () => {
    const calls = new Set<string>();
    const name = uniqueName();
    let finish = () => {};
    async function instance(candidate: boolean) {
      const say = (what: string) => calls.add(`${what} ${candidate}`);
      @Injectable()
      class Work {
        @SetMetadata('above', 1)
        @LeaderCron(EACH_SECOND, { name: 'work', retry: false })
        @SetMetadata('below', 2)
        async work() {
          say('begins');
          await new Promise<void>((resolve) => (finish = resolve));
          say('ends');
        }
        @Interval(20)
        @LeaderOnly()
        async interval() {
          say('interval');
        }
      }
      assert.equal(Reflect.getMetadata('above', Work.prototype.work), 1);
      assert.equal(Reflect.getMetadata('below', Work.prototype.work), 2);
      const imports = [ScheduleModule.forRoot()];
      return bootWith({ name, candidate }, { imports, providers: [Work] });
    }
    const follower = await instance(false);
    const ticked = () => follower.get(SchedulerRegistry).getCronJob('work').lastDate() !== null;
    const leader = await instance(true);
    await until('both tick', () => ticked() && calls.has('begins true'));
    await until('the interval has come', () => calls.has('interval true'));
    const closing = leader.close();
    await tick();
    assert.equal(leader.get(LeaderElectionService).role, 'draining');
    finish();
    await closing;
    const expected = ['begins true', 'ends true', 'interval true'];
    assert.deepEqual([...calls].sort(), expected);
  });

  it('with catchUp makes up a tick that nobody was there for, once, and runs none twice', async () => {
    const { expression, isPast } = in2Seconds();
    const name = uniqueName();
    const calls: string[] = [];
    async function instance(label: string, onElected?: (election: Election) => unknown) {
      @Injectable()
      class Reports {
        constructor(@InjectElection() election: Election) {
          if (onElected) election.on('elected', () => void onElected(election));
        }
        @LeaderCron(expression, { name: 'reports', timeZone: 'UTC', catchUp: true, retry: false })
        async reports() {
          calls.push(label);
        }
        @LeaderCron('0 0 1 1 *', { name: 'yearly', catchUp: true, timeZone: 'UTC', retry: false })
        async yearly() {
          calls.push('yearly');
        }
      }
      const imports = [ScheduleModule.forRoot()];
      const app = await bootWith({ name, label }, { imports, providers: [Reports] });
      const election = app.get(LeaderElectionService);
      return { app, election, job: app.get(SchedulerRegistry).getCronJob('reports') };
    }
    const memory = new Election<null, object>({
      name: `${name}.cron`,
      url: 'memory:',
      candidate: false,
    });
    await memory.start();
    const first = await instance('first');
    await until('it is written down when both are due', () => {
      return Object.keys(memory.value ?? {}).length === 2;
    });
    await first.app.close();
    await until('the tick has passed without a leader', isPast);

    // This one is elected, and gives leadership up before it has made the tick up.
    let resigning: Promise<void> | undefined;
    const second = await instance('second', (election) => (resigning ??= election.stop()));
    await until('it resigns', () => resigning !== undefined);
    await resigning;
    await second.app.close();
    assert.deepEqual(calls, []);

    const third = await instance('third');
    await until('it is made up', () => calls.length > 0);
    void third.job.fireOnTick(); // as a clock that is behind would
    await tick();
    await third.app.close();
    const fourth = await instance('fourth');
    await fourth.election.whenLeader();
    await until('it has looked', () => memory.leader?.label === 'fourth');
    void fourth.job.fireOnTick();
    await tick();
    await fourth.app.close();
    assert.deepEqual(calls, ['third']);
    await memory.stop();
  });

  it('with catchUp goes by the times that its job is given later', async () => {
    const calls: number[] = [];
    @Injectable()
    class Reports {
      @LeaderCron('0 0 1 1 *', { name: 'reports', catchUp: true, timeZone: 'UTC', retry: false })
      async reports() {
        calls.push(Date.now());
      }
    }
    const imports = [ScheduleModule.forRoot()];
    const name = uniqueName();
    const memory = new Election({ name: `${name}.cron`, url: 'memory:', candidate: false });
    await memory.start();
    const app = await bootWith({ name }, { imports, providers: [Reports] });
    const job = app.get(SchedulerRegistry).getCronJob('reports');
    await until('the next year is written down', () => memory.value != null);
    const CronTime = job.cronTime.constructor as new (source: string) => typeof job.cronTime;
    job.setTime(new CronTime(EACH_SECOND));
    await until('it runs each second', () => calls.length === 2);
    await app.close();
    await memory.stop();
  });

  it('with catchUp ticks on, no tick twice, when leadership passes on', async () => {
    const seconds: number[] = [];
    const name = uniqueName();
    @Injectable()
    class Work {
      @LeaderCron(EACH_SECOND, { name: 'work', catchUp: true, retry: false })
      async work() {
        seconds.push(Math.floor(Date.now() / 1000));
      }
    }
    const metadata = { imports: [ScheduleModule.forRoot()], providers: [Work] };
    const both = [await bootWith({ name }, metadata), await bootWith({ name }, metadata)];
    const services = both.map((app) => app.get(LeaderElectionService));
    await until('it ticks', () => seconds.length > 0);
    const [leader, other] = services[0]!.isLeader() ? services : [...services].reverse();
    await leader!.transfer(other!.election.id!);
    await until('it ticks on', () => seconds.length > 2);
    assert.ok(seconds.length <= seconds.at(-1)! - seconds[0]! + 1, String(seconds));
  });

  it('with catchUp ticks in a unit test without a server, while the test has it lead', async () => {
    let calls = 0;
    @Injectable()
    class Work {
      @LeaderCron(EACH_SECOND, { name: 'work', catchUp: true, election: 'reports', retry: false })
      async work() {
        calls++;
      }
    }
    const reports = { name: 'reports', url: 'redis://127.0.0.1:1' }; // nobody listens there
    const app = await boot({
      imports: [
        ScheduleModule.forRoot(),
        LeaderElectionTestingModule.forRoot({ leads: true }),
        LeaderElectionModule.forFeature(reports),
      ],
      providers: [Work],
    });
    await until('it ticks', () => calls > 0);
    const election = app.get<TestElection>(getElectionToken('reports'));
    await election.depose();
    const before = calls;
    await app.get(SchedulerRegistry).getCronJob('work').fireOnTick();
    assert.equal(calls, before);
    await election.elect();
    await until('it ticks again', () => calls > before);
  });

  it('with catchUp is no cron of a subclass that has the method anew without it', async () => {
    const calls: string[] = [];
    class Work {
      @LeaderCron(EACH_SECOND, { name: 'work', catchUp: true, retry: false })
      async work() {
        calls.push('work');
      }
    }
    @Injectable()
    class Quiet extends Work {
      override async work() {
        calls.push('quiet');
      }
    }
    @Injectable()
    class Heir extends Work {}
    const logger = new RecordingLogger();
    const imports = [ScheduleModule.forRoot()];
    const app = await bootWith({ name: uniqueName() }, { imports, providers: [Quiet] }, logger);
    await app.get(LeaderElectionService).whenLeader();
    assert.equal(app.get(SchedulerRegistry).getCronJobs().size, 0);
    await assert.rejects(app.get(LeaderElectionService).runNow('work'), { code: 'NO_HANDLER' });
    await app.close();
    assert.deepEqual(calls, []);
    await bootWith({ name: uniqueName() }, { imports, providers: [Heir] });
    await until('an heir has it', () => calls.length > 0);
    assert.deepEqual(logger.lines, []);
  });

  it('with catchUp has nothing to say where the jobs are not there yet, or switched off', async () => {
    @Injectable()
    class Work {
      @LeaderCron(EACH_SECOND, { name: 'work', catchUp: true, retry: false })
      async work() {}
    }
    for (const cronJobs of [true, false]) {
      const logger = new RecordingLogger();
      const imports = [
        ScheduleModule.forRoot({ cronJobs }),
        LeaderElectionTestingModule.forRoot({ leads: true }),
      ];
      const app = await boot({ imports, providers: [Work] }, logger);
      await app.get(LeaderElectionService).whenLeader();
      await tick();
      assert.deepEqual(logger.lines, []);
    }
  });

  it('runs the tick of a failover on the next leader, and repeats an interrupted one with retry', async () => {
    const name = uniqueName();
    const runs: string[] = [];
    async function instance(label: string) {
      @Injectable()
      class Work {
        @LeaderCron(EACH_SECOND, { name: 'Work.work', retry: true })
        async work({ signal }: JobRun) {
          runs.push(label);
          if (label === 'first') await once(signal, 'abort');
        }
      }
      const metadata = { imports: [ScheduleModule.forRoot()], providers: [Work] };
      return bootWith({ name, label, drainLimit: 50 }, metadata);
    }
    const { election: hanging } = (await instance('first')).get(LeaderElectionService);
    await hanging.whenLeader();
    await until('a run hangs', () => runs.length > 0);
    const [{ job, tick: interrupted }] = (await hanging.jobs()) as [JobRecord];
    assert.equal(job, 'Work.work');
    const { election } = (await instance('second')).get(LeaderElectionService);
    const warnings: string[] = [];
    election.on('warning', ({ message }) => warnings.push(message));
    await hanging.stop();
    await until('it goes on', () => runs.length > 2);
    assert.ok((await election.jobs())[0]!.tick! > interrupted!);
    assert.deepEqual([...new Set(runs)], ['first', 'second']);
    assert.match(warnings[0]!, /job "Work.work": tick \S+ was interrupted: first stopped/);
  });

  it('asks with retry for the ticks that its timer dropped while the process was frozen', async () => {
    const ticks: number[] = [];
    @Injectable()
    class Work {
      @LeaderCron(EACH_SECOND, { name: 'Work.work', retry: true })
      async work({ tick }: JobRun) {
        ticks.push(tick);
      }
    }
    const metadata = { imports: [ScheduleModule.forRoot()], providers: [Work] };
    await bootWith({ name: uniqueName() }, metadata);
    await until('two ticks have run', () => ticks.length >= 2);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3500);
    const thawedMs = Date.now();
    await until('it goes on', () => ticks.at(-1)! > thawedMs);
    const distinct = [...new Set(ticks)];
    assert.deepEqual(
      distinct,
      distinct.map((_, index) => ticks[0]! + 1000 * index),
    );
  });

  for (const options of [{ retry: true }, { overlap: 'wait' }]) {
    it(`runs the first ticks of an instance that blocks after its boot (${Object.keys(options)[0]})`, async () => {
      const ticks: number[] = [];
      @Injectable()
      class Work {
        @LeaderCron(EACH_SECOND, { name: 'work', retry: false, ...options })
        async work({ tick }: JobRun) {
          ticks.push(tick);
        }
      }
      const metadata = { imports: [ScheduleModule.forRoot()], providers: [Work] };
      await bootWith({ name: uniqueName() }, metadata);
      const first = (Math.floor(Date.now() / 1000) + 1) * 1000;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3500);
      await until('it goes on', () => ticks.at(-1)! >= first + 3000);
      assert.deepEqual(
        ticks.filter((tick) => tick >= first).slice(0, 4),
        [0, 1000, 2000, 3000].map((offset) => first + offset),
      );
    });
  }

  describe("with overlap: 'allow' and no retry, ticks that a blocked timer dropped", () => {
    /** Returns how many ticks never ran. `before` may hand over to a member that lacks the job. */
    async function lostTicks(before: (own: Election, other: Election) => unknown, catchUp = false) {
      const ticks: number[] = [];
      @Injectable()
      class Work {
        @LeaderCron(EACH_SECOND, { name: 'work', catchUp, retry: false, overlap: 'allow' })
        async work({ tick }: JobRun) {
          ticks.push(tick);
        }
      }
      const options = { name: uniqueName(), url: 'memory:', timeout: 60_000, stallLimit: 60_000 };
      const metadata = { imports: [ScheduleModule.forRoot()], providers: [Work] };
      const election = (await bootWith(options, metadata)).get<Election>(getElectionToken());
      await until('two ticks have run', () => ticks.length >= 2);
      const other = new Election(options);
      try {
        await other.start();
        await until('both are members', () => election.members().length === 2);
        await before(election, other);
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3500);
      } finally {
        await other.stop();
      }
      const thawedMs = Date.now();
      await until('it goes on', () => ticks.at(-1)! > thawedMs);
      assert.equal(new Set(ticks).size, ticks.length);
      return (ticks.at(-1)! - ticks[0]!) / 1000 + 1 - ticks.length;
    }

    for (const catchUp of [false, true]) {
      it(`run when a standby takes over (catchUp: ${catchUp})`, async () => {
        assert.equal(await lostTicks((own, other) => own.transfer(other.id!), catchUp), 0);
      });
    }

    it('do not pile up on a leader that stays', async () => {
      assert.ok((await lostTicks(() => {})) >= 2);
    });
  });

  it('gives classes of one name a job each, and runs fireOnTick() whenever it is called', async () => {
    const calls: string[] = [];
    const provider = (label: string) => {
      @Injectable()
      class Work {
        @LeaderCron(EACH_SECOND, { name: label, retry: false })
        async work() {
          calls.push(label);
        }
        @LeaderCron('0 0 1 1 *', { name: `yearly ${label}`, timeZone: 'UTC', retry: false })
        async yearly() {
          calls.push('yearly');
        }
      }
      return Work;
    };
    const metadata = { imports: [ScheduleModule.forRoot()], providers: ['a', 'b'].map(provider) };
    const app = await bootWith({ name: uniqueName() }, metadata);
    await until('both tick', () => calls.includes('a') && calls.includes('b'));
    const records = await app.get(LeaderElectionService).election.jobs();
    const expected = ['a', 'b', 'yearly a', 'yearly b'];
    assert.deepEqual(records.map(({ job }) => job).sort(), expected);
    const job = app.get(SchedulerRegistry).getCronJob('yearly a');
    await Promise.all([job.fireOnTick(), job.fireOnTick()]);
    await until('both calls ran', () => calls.filter((call) => call === 'yearly').length === 2);
  });

  it('refuses what it can not do', async () => {
    const refused = (decorate: () => unknown, rule: RegExp) => assert.throws(decorate, rule);
    refused(() => {
      class Once {
        @LeaderCron(new Date(), { catchUp: true, name: 'once', retry: false })
        async work() {}
      }
      return Once;
    }, /@LeaderCron on Once\.work has catchUp, and a date/);
    refused(() => {
      class Getter {
        // @ts-expect-error: no method
        @LeaderCron(EACH_SECOND, { name: 'Getter.work', retry: false })
        get work() {
          return 1;
        }
      }
      return Getter;
    }, /@LeaderCron is applied to work, which is not an instance method/);
    class Plain {
      // @ts-expect-error: it returns no promise
      @LeaderCron(EACH_SECOND, { name: 'Plain.work', retry: false })
      work() {}
    }
    assert.ok(Plain);
    class Null {
      // @ts-expect-error: in JavaScript, the startup refuses it
      @LeaderCron(EACH_SECOND, null)
      async work() {}
    }
    assert.ok(Null);
  });

  it('says which election is missing', async () => {
    @Injectable()
    class Lost {
      @LeaderCron(EACH_SECOND, { name: 'Lost.work', election: 'nobody', retry: false })
      async work() {}
    }
    const imports = [ScheduleModule.forRoot()];
    await assert.rejects(
      bootWith({ name: uniqueName() }, { imports, providers: [Lost] }),
      /Lost\.work names the election 'nobody'/,
    );
  });
});
