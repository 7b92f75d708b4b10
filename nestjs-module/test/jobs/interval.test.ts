/** `@LeaderInterval`, `jitter`, and the refusal of timers that count from the start of their process. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Inject, Injectable } from '@nestjs/common';
import { Cron, Interval, ScheduleModule, Timeout } from '@nestjs/schedule';
import { LeaderElectionService, LeaderInterval, LeaderOnly } from '@interrex/nestjs';
import { LeaderCron, LeaderScheduler } from '@interrex/nestjs/schedule';
import type { JobRun } from 'interrex';
import { bootWith, closeAll, refusalOf, uniqueName, until } from '../support.js';

describe('periods', () => {
  afterEach(closeAll);

  it('keep their rhythm through a rolling deploy, without ScheduleModule', async () => {
    const ticks: number[] = [];
    @Injectable()
    class Trash {
      @LeaderInterval(100, { name: 'cleanup', jitter: 100, retry: true })
      async empty({ tick }: JobRun) {
        ticks.push(tick);
      }
      @LeaderInterval(10, { name: 'Trash.never', disabled: true, retry: false })
      async never() {
        ticks.push(0);
      }
    }
    const place = { name: 'billing', namespace: uniqueName(), timeout: 10_000 };
    let old;
    for (let release = 0; release < 3; release++) {
      const app = await bootWith(place, { providers: [Trash] });
      await app.get(LeaderElectionService).whenCaughtUp();
      await old?.close();
      const count = ticks.length;
      await until('two more runs', () => ticks.length > count + 1);
      old = app;
    }
    assert.deepEqual(
      ticks,
      ticks.map((_, n) => ticks[0]! + n * 100),
    );
    const [record] = await old!.get(LeaderElectionService).jobs();
    assert.equal(record!.schedule, 'every 100 ms +48 ms'); // as in Node.js and Python
    assert.equal(ticks[0]! % 100, 48);
  });

  for (const period of [100, 365 * 86_400_000])
    it(`retry a run from several periods before the join (new period: ${period})`, async () => {
      const place = { name: uniqueName(), timeout: 10_000, drainLimit: 50 };
      const runs: JobRun[] = [];
      async function instance(periodMs: number) {
        @Injectable()
        class Work {
          @LeaderInterval(periodMs, { name: 'long', retry: true })
          async work(run: JobRun) {
            if (runs.push(run) === 1) await once(run.signal, 'abort');
            run.signal.throwIfAborted();
          }
        }
        return (await bootWith(place, { providers: [Work] })).get(LeaderElectionService).election;
      }
      const old = await instance(100);
      await until('a run is long', () => runs.length > 0 && Date.now() > runs[0]!.tick + 200);
      await (await instance(period)).jobs();
      await old.stop();
      await until('another run starts', () => runs.length > 1);
      assert.deepEqual([runs[1]!.tick, runs[1]!.attempt], [runs[0]!.tick, 2]);
    });

  it("run the ticks of a frozen leader with overlap: 'wait'", async () => {
    const ticks: number[] = [];
    @Injectable()
    class Work {
      @LeaderInterval(100, { name: 'Work.work', overlap: 'wait', retry: false })
      async work({ tick }: JobRun) {
        ticks.push(tick);
      }
    }
    await bootWith({ name: uniqueName(), timeout: 10_000 }, { providers: [Work] });
    await until('two ticks have run', () => ticks.length > 1);
    const before = ticks.length - 1;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 350);
    const thawedMs = Date.now();
    await until('it goes on', () => ticks.at(-1)! > thawedMs);
    assert.equal(ticks.at(-1)! - ticks[before]!, (ticks.length - 1 - before) * 100);
  });

  it('jitter delays the ticks of a cron job', async () => {
    const runs = new Map<string, { tick: number; at: number }>();
    @Injectable()
    class Rates {
      @LeaderCron('* * * * * *', {
        name: 'decorated',
        jitter: 1000,
        waitForCompletion: true,
        retry: false,
      })
      async fetch({ tick }: JobRun) {
        runs.set('decorated', { tick, at: Date.now() });
      }
    }
    const metadata = { imports: [ScheduleModule.forRoot()], providers: [Rates, LeaderScheduler] };
    const app = await bootWith({ name: 'jittered' }, metadata);
    const note = ({ tick }: JobRun) => runs.set('added', { tick, at: Date.now() });
    app.get(LeaderScheduler).add('added', '* * * * * *', note, { jitter: '60000', retry: false });
    await until('both have run', () => runs.size === 2);
    for (const { job, schedule } of await app.get(LeaderElectionService).jobs()) {
      const { tick, at } = runs.get(job)!;
      assert.equal(tick % 1000, Number(/ \+(\d+) ms$/.exec(schedule!)![1]) % 1000);
      assert.ok(at >= tick);
    }
  });

  it('refuse bad arguments', () => {
    for (const [decorator, message] of [
      [LeaderInterval('1h', { name: 'job', retry: false }), /the period is "1h"/],
      [LeaderInterval('trash', 100 as never), /\(100, { name: "trash" }\)/],
      [LeaderInterval(0, { name: 'job', retry: false }), /the period is 0/],
      [
        LeaderInterval(100, { name: 'job', jitter: 101, retry: false }),
        /must not exceed the period/,
      ],
      [LeaderInterval(100, { timeZone: 'UTC' } as never), /unknown option timeZone/],
      [LeaderCron('* * * * *', { name: 'job', jitter: -1, retry: false }), /jitter is -1/],
      [
        LeaderCron(new Date(), { name: 'job', jitter: 1, retry: false }),
        /requires a cron expression/,
      ],
    ] as const)
      assert.throws(() => decorator({}, 'job', { value: async () => {} }), message);
  });

  it('refuse a second timer on the method, in either order', async () => {
    for (const other of [Interval(60_000), Cron('0 0 * * *')]) {
      const both = [
        other,
        LeaderInterval(60_000, { name: 'job', retry: false }) as MethodDecorator,
      ] as const;
      for (const [Upper, Lower] of [both, [both[1], both[0]] as const]) {
        @Injectable()
        class Trash {
          @Upper
          @Lower
          async empty() {}
        }
        await assert.rejects(
          bootWith({ name: uniqueName() }, { providers: [Trash] }),
          /Trash.empty also has @(Interval|Cron), so it would run twice/,
        );
      }
    }
  });

  it('are required where @LeaderOnly guards a timer, except for a poll', async () => {
    @Injectable()
    class Timers {
      @Interval(60_000)
      @LeaderOnly()
      async clean() {}
      @LeaderOnly()
      @Timeout(0)
      async seed() {}
      @Cron('0 3 * * *')
      @LeaderOnly()
      async report() {}
      @Interval(1000)
      @LeaderOnly()
      async poll() {}
    }
    const refusal = await refusalOf({ providers: [Timers] });
    await closeAll().catch(() => {}); // Nest repeats the failure of a boot when it closes
    assert.match(refusal, /^3 jobs need a change/);
    assert.match(refusal, /@LeaderInterval\(60000, \{ name: .Timers.clean., retry: false \}\)/);
    assert.match(refusal, /Timers.seed:\n.*once per release/);
    assert.match(refusal, /@LeaderCron\(.0 3 \* \* \*., \{ name: .Timers.report., /);
  });

  it('runOnce with a build number runs once per release of a rolling deploy', async () => {
    const place = { name: uniqueName(), timeout: 10_000 };
    const builds: number[] = [];
    const [apps, calls] = [[] as { close(): unknown }[], [] as Promise<unknown>[]];
    for (const build of [1, 1, 2, 2, 3, 3]) {
      @Injectable()
      class Seeds {
        constructor(
          @Inject(LeaderElectionService) private readonly election: LeaderElectionService,
        ) {}
        onApplicationBootstrap() {
          const options = { retry: true, grace: Infinity };
          calls.push(this.election.runOnce('seeds', build, () => builds.push(build), options));
        }
      }
      if (apps.push(await bootWith(place, { providers: [Seeds] })) > 2) await apps.shift()!.close();
      if (calls.length % 2 === 0) await Promise.all(calls);
    }
    assert.deepEqual(builds, [1, 2, 3]);
  });
});
