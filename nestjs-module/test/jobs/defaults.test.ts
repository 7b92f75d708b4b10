/** What a job does if it has only the required options. tests/effects/jobs.json has the effects that `every` shares. */
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import {
  LeaderElectionService,
  LeaderElectionTestingModule,
  LeaderInterval,
} from '@interrex/nestjs';
import { LeaderCron } from '@interrex/nestjs/schedule';
import {
  boot,
  bootWith,
  closeAll,
  RecordingLogger,
  startRedis,
  tick,
  uniqueName,
  until,
} from '../support.js';

describe('a job that may be repeated', () => {
  afterEach(closeAll);

  it('runs at a single date, and at each fireOnTick()', async () => {
    const runs: string[] = [];
    class Work {
      @LeaderCron(new Date(Date.now() + 5000), { name: 'date', retry: true })
      async date() {
        runs.push('date');
      }
      @LeaderCron('0 0 1 1 *', { name: 'yearly', timeZone: 'UTC', retry: true })
      async yearly() {
        runs.push('yearly');
      }
    }
    const metadata = { imports: [ScheduleModule.forRoot()], providers: [Work] };
    const app = await bootWith({ name: uniqueName() }, metadata);
    await until('the date has come', () => runs.length > 0);
    const timer = app.get(SchedulerRegistry).getCronJob('yearly');
    await Promise.all([timer.fireOnTick(), timer.fireOnTick()]);
    await until('both calls have run', () => runs.length === 3);
    assert.deepEqual(runs, ['date', 'yearly', 'yearly']);
  });

  it('catches up in a testing module only if that is written', async () => {
    class Work {
      @LeaderInterval(20, { name: 'default', retry: true })
      async byDefault() {}
      @LeaderInterval(20, { name: 'written', retry: true, catchUp: true })
      async written() {}
    }
    const imports = [LeaderElectionTestingModule.forRoot({ leads: true })];
    const { election } = (await boot({ imports, providers: [Work] })).get(LeaderElectionService);
    const requests = mock.method(election, 'runOnce').mock;
    const requestOf = (job: string) => requests.calls.find((it) => it.arguments[0] === job);
    await until('both are due', () => Boolean(requestOf('default') && requestOf('written')));
    const catchesUp = (job: string): unknown =>
      Reflect.get(requestOf(job)!.arguments[3]!, Symbol.for('interrex.scheduler')).catchUp;
    assert.deepEqual([catchesUp('default'), catchesUp('written')], [false, true]);
  });
});

describe('a job with retry: false, on a backend without locks or a ledger', () => {
  it('keeps its runs apart, and lets a limited number of ticks wait', async () => {
    const servers = await Promise.all([startRedis(), startRedis(), startRedis()]);
    let release = () => {};
    const released = new Promise<void>((resolve) => (release = resolve));
    let [runs, running, most] = [0, 0, 0];
    class Work {
      @LeaderInterval(10, { name: 'work', retry: false, timeLimit: Infinity })
      async work() {
        most = Math.max(most, ++running);
        await released;
        if (++runs < 5) await tick();
        running--;
      }
    }
    try {
      const url = `redis+quorum://${servers.map(({ port }) => `127.0.0.1:${port}`).join()}`;
      const logger = new RecordingLogger();
      await bootWith({ name: uniqueName(), url }, { providers: [Work] }, logger);
      await until('a tick is skipped', () => logger.lines.some((it) => /was skipped/.test(it)));
      release();
      await until('the others have run', () => runs > 100);
      assert.equal(most, 1);
      const errors = logger.lines.filter((line) => line.startsWith('error'));
      assert.match(errors.join('\n'), /^error job "work": its ticks are not recorded.*$/);
    } finally {
      release();
      await closeAll();
      await Promise.all(servers.map((server) => server.stop()));
    }
  });
});
