/** `@WhileLeader`: restarts, resignation, and how failed leader work is reported. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import { Module } from '@nestjs/common';
import { LazyModuleLoader } from '@nestjs/core';
import type { TestingModule } from '@nestjs/testing';
import {
  getElectionToken,
  LeaderElectionModule,
  LeaderElectionTestingModule,
  OnElected,
  WhileLeader,
  type WhileLeaderOptions,
} from '@interrex/nestjs';
import { LeaderHealthIndicator } from '@interrex/nestjs/terminus';
import type { Election, Leadership } from 'interrex';
import type { TestElection } from 'interrex/testing';
import { boot, bootWith, closeAll, RecordingLogger, uniqueName, until } from '../support.js';

const native = createRequire(__filename)('../../../bindings/node/native/native.js') as {
  samples(): Record<string, { labels: { name: string }; value: number }[]>;
};
const counted = (name: string) =>
  native.samples().interrex_work_failures_total!.find(({ labels }) => labels.name === name)!.value;

/** No leadership expires, however loaded the machine is. */
const LASTING = { heartbeat: 100, timeout: 600_000, drainLimit: 600_000 };
const QUICK = { restartDelay: 1, maxRestartDelay: 4 };

function worker(options: WhileLeaderOptions, body: (leadership: Leadership) => Promise<unknown>) {
  class Worker {
    @WhileLeader(options)
    async work(leadership: Leadership) {
      await body(leadership);
    }
  }
  return Worker;
}

const electionOf = (app: TestingModule, name?: string) => app.get<Election>(getElectionToken(name));
const health = async (app: TestingModule, options = {}) =>
  (await app.get(LeaderHealthIndicator).check('it', options)).it as Record<string, unknown>;

async function testing(...providers: (new () => object)[]) {
  const [name, logger] = [uniqueName(), new RecordingLogger()];
  const imports = [LeaderElectionTestingModule.forRoot({ leads: true, name })];
  const app = await boot({ imports, providers: [...providers, LeaderHealthIndicator] }, logger);
  return { app, name, logger, election: electionOf(app) as TestElection };
}

describe('@WhileLeader', () => {
  afterEach(closeAll);

  it('is a problem in the health details while it keeps failing, and leaves the status up', async () => {
    const { app, election } = await testing(
      worker({ restartDelay: 5 }, () => Promise.reject(new Error('no'))),
    );
    while (!('problems' in (await health(app)))) await sleep(5);
    const [problem] = await election.problems();
    assert.deepEqual([problem!.kind, problem!.name], ['work-failing', 'Worker.work']);
    assert.equal((await health(app)).status, 'up');
  });

  it('restarts with a growing delay, and reports the failures until the method recovers', async () => {
    const starts: number[] = [];
    let finish = () => {};
    const { app, name, logger, election } = await testing(
      worker({ restartDelay: 20, maxRestartDelay: 50 }, async () => {
        if (starts.push(performance.now()) <= 3) throw new Error('one add failed\nmore');
        await new Promise<void>((resolve) => (finish = resolve));
      }),
    );
    await until('the fourth run', () => starts.length === 4);
    const delays = logger.lines.map((line) => Number(/restarting in (\d+) ms/.exec(line)![1]));
    assert.deepEqual(delays, [20, 40, 50]);
    assert.ok(starts[3]! - starts[0]! >= 55, 'the delays are waited for');
    assert.equal(counted(name), 3);
    assert.deepEqual((await health(app)).failures, [
      { handler: '@WhileLeader on Worker.work', count: 3 },
    ]);
    finish();
    await sleep(100);
    assert.equal((await health(app)).failures, undefined);
    assert.equal(starts.length, 4, 'a method that returned is done');
    assert.ok(election.isLeader());
  });

  it('logs a method that returns while it leads, and not one that returns at the drain', async () => {
    const early = await testing(worker({}, async () => {}));
    await until('it is logged', () => early.logger.lines.length > 0);
    assert.match(
      early.logger.lines.join('\n'),
      /^warn .*@WhileLeader on Worker\.work has returned while this instance still leads.*$/,
    );
    let runs = 0;
    const lasting = await testing(
      worker({}, async ({ draining }) => {
        runs++;
        await new Promise((resolve) => draining.addEventListener('abort', resolve));
      }),
    );
    await until('it runs', () => runs === 1);
    await lasting.app.close();
    assert.deepEqual(lasting.logger.lines, []);
  });

  it('keeps trying alone, and resigns once another instance can lead', async () => {
    const options = { name: uniqueName(), ...LASTING };
    const terms: number[] = [];
    const broken = worker({ ...QUICK, resignAfter: 2 }, async ({ term }) => {
      terms.push(term);
      throw Object.create(null); // not even a string can be made of it
    });
    const first = await bootWith(options, { providers: [broken] });
    await bootWith({ ...options, candidate: false });
    await until('many attempts', () => terms.length > 10);
    assert.equal(new Set(terms).size, 1);
    let works = false;
    await bootWith(options, { providers: [worker({}, async () => (works = true))] });
    await until('the other instance works', () => works);
    assert.equal(electionOf(first).metrics().defeatedBy.resigned, 1);
  });

  it('resigns after exactly resignAfter failures in each leadership', async () => {
    let runs = 0;
    const { election } = await testing(
      worker({ ...QUICK, resignAfter: 3 }, () => Promise.reject(new Error(`run ${++runs}`))),
    );
    for (const round of [1, 2]) {
      await until('it resigns', () => election.metrics().defeatedBy.resigned === round);
      assert.equal(runs, 3 * round);
      if (round === 1) await election.elect();
    }
  });

  it('forgets failures after a run that lasted', async () => {
    let runs = 0;
    const { election } = await testing(
      worker({ ...QUICK, resignAfter: 2, resetAfter: 5 }, async () => {
        await sleep(10);
        throw new Error(`run ${++runs}`);
      }),
    );
    await until('more failures than resignAfter', () => runs > 4);
    assert.equal(election.metrics().defeated, 0);
  });

  it('holds a shutdown for the run in progress, but not for a delay', async () => {
    const order: string[] = [];
    const slow = worker({}, async (leadership) => {
      order.push('begun');
      await once(leadership.draining, 'abort');
      await sleep(30);
      order.push(`ended, leading: ${leadership.check()}`);
    });
    const waiting = worker({ restartDelay: 600_000 }, () => Promise.reject(new Error('no')));
    const name = uniqueName();
    const app = await bootWith({ name, ...LASTING }, { providers: [slow, waiting] });
    await until('both have run', () => order.length === 1 && counted(name) === 1);
    await app.close();
    assert.deepEqual(order, ['begun', 'ended, leading: true']);
  });

  it('does not count an aborted wait as a failure, and runs again when re-elected', async () => {
    let runs = 0;
    const { name, logger, election } = await testing(
      worker({}, ({ draining }) => sleep(600_000, ++runs, { signal: draining })),
    );
    await until('it runs', () => runs === 1);
    await election.depose();
    await election.elect();
    await until('it runs again', () => runs === 2);
    assert.deepEqual([counted(name), logger.lines], [0, []]);
  });

  it('never overlaps a run from an earlier leadership, and resigns if that one is stuck', async () => {
    const ends: (() => void)[] = [];
    const { logger, election } = await testing(
      worker({ ...QUICK, resignAfter: 1 }, () => new Promise<void>((end) => ends.push(end))),
    );
    await until('it runs', () => ends.length === 1);
    await election.depose();
    await election.elect();
    await until('it resigns', () => logger.lines.length > 0 && election.role === 'follower');
    assert.match(logger.lines[0]!, /resigning.*earlier leadership has not returned/);
    await election.elect();
    assert.equal(ends.length, 1);
    ends[0]!();
    await until('the next run', () => ends.length === 2);
    ends[1]!();
  });

  it('restarts a run that makes no progress, and resigns if one does not return', async () => {
    const outcomes: unknown[] = [];
    const { logger, election } = await testing(
      worker({ ...QUICK, progressTimeout: 200 }, async (leadership) => {
        if (outcomes.length > 0) return new Promise(() => outcomes.push('restarted'));
        await once(leadership.draining, 'abort');
        await leadership.publish('late').catch(({ code }) => outcomes.push(code));
      }),
    );
    await until('it resigns', () => election.metrics().defeatedBy.resigned === 1);
    assert.deepEqual([outcomes, logger.lines.length], [['NOT_LEADER', 'restarted'], 2]);
    assert.match(logger.lines[0]!, /Worker.work failed \(attempt 1\).*no progress for 200 ms/);
  });

  it('refuses the publish of a run from an earlier leadership, as of an @OnElected handler', async () => {
    const [outcomes, resumes] = [[] as unknown[], [] as (() => void)[]];
    const late = async () => {
      if (resumes.length === 2) return;
      await new Promise<void>((resume) => resumes.push(resume));
      outcomes.push(await election.publish('late').catch(({ code }) => code));
    };
    class Handler {
      @OnElected()
      elected() {
        return late();
      }
    }
    const { election } = await testing(worker({}, late), Handler);
    await until('both run', () => resumes.length === 2);
    await election.depose();
    await election.elect();
    for (const resume of resumes) resume();
    await until('both have tried', () => outcomes.length === 2);
    assert.deepEqual([outcomes, election.value], [['NOT_LEADER', 'NOT_LEADER'], null]);
  });

  it('works in a lazy module, for the root election and one of forFeature', async () => {
    const other = uniqueName();
    const runs = { root: 0, other: 0 };
    const failsOnce = (key: keyof typeof runs) => async () => assert.ok(++runs[key] > 1);
    @Module({
      imports: [LeaderElectionModule.forFeature({ name: other })],
      providers: [
        worker(QUICK, failsOnce('root')),
        worker({ ...QUICK, election: other }, failsOnce('other')),
      ],
    })
    class Lazy {}
    const app = await bootWith({ name: uniqueName(), ...LASTING });
    await electionOf(app).whenLeader();
    await app.get(LazyModuleLoader).load(() => Lazy);
    await until('both were restarted', () => runs.root === 2 && runs.other === 2);
    assert.equal(counted(other), 1);
  });

  it('refuses bad options and bad combinations', async () => {
    const bad: [unknown, RegExp][] = [
      ['reports', /the argument is 'reports', but must be an object/],
      [{ election: 7 }, /election is 7/],
      [{ restartDelay: 0 }, /restartDelay is 0/],
      [{ restartDelay: 50, maxRestartDelay: 10 }, /maxRestartDelay is 10, but must be from 50/],
      [{ resetAfter: NaN }, /resetAfter is NaN/],
      [{ progressTimeout: 0 }, /progressTimeout is 0/],
      [{ resignAfter: 1.5 }, /resignAfter is 1.5/],
      [{ retries: 3 }, /@WhileLeader on Worker.work: unknown option retries/],
    ];
    for (const [options, message] of bad) {
      assert.throws(() => worker(options as never, async () => {}), { code: 'CONFIG', message });
    }
    class Twice {
      @OnElected()
      @WhileLeader()
      async work() {}
    }
    const refused = (provider: new () => object, message: RegExp) =>
      assert.rejects(testing(provider), { code: 'CONFIG', message });
    await refused(Twice, /would run twice/);
    await refused(
      worker({ election: 'nobody' }, async () => {}),
      /names the election 'nobody'/,
    );
    await closeAll().catch(() => {}); // close() rejects with the error of the failed boot
  });
});

describe('a failed @OnElected handler', () => {
  afterEach(closeAll);

  it('keeps the leadership, and shows in the log, the metrics and the health details', async () => {
    class Handler {
      @OnElected()
      elected() {
        throw new Error('one add failed');
      }
    }
    const { app, name, logger, election } = await testing(Handler);
    await until('it is logged', () => logger.lines.length === 1);
    assert.match(logger.lines[0]!, /one add failed[^]*Use @WhileLeader\(\)/);
    assert.equal(counted(name), 1);
    const { status, role, failures } = await health(app);
    assert.deepEqual([status, role], ['up', 'leader']);
    assert.deepEqual(failures, [{ handler: '@OnElected on Handler.elected', count: 1 }]);
    assert.equal((await health(app, { failing: 'degraded' })).status, 'degraded');
    assert.equal((await health(app, { failing: 'down' })).status, 'down');
    await assert.rejects(health(app, { failing: 'dead' }), { code: 'CONFIG' });
    await election.depose();
    const after = await health(app, { failing: 'down' });
    assert.deepEqual([after.status, after.failures], ['up', undefined]);
  });
});
