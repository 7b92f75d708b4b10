/** `@LeaderCron` where instances differ in their jobs or clocks, and where a job is registered twice. */
import assert from 'node:assert/strict';
import { Inject, Injectable, Module, type ModuleMetadata } from '@nestjs/common';
import { ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import { LeaderElectionService } from '@interrex/nestjs';
import { LeaderCron } from '@interrex/nestjs/schedule';
import { LeaderHealthIndicator } from '@interrex/nestjs/terminus';
import { Election, type JobRun } from 'interrex';
import { bootWith, closeAll, RecordingLogger, tick, until, uniqueName } from '../support.js';

const EACH_SECOND = '* * * * * *';

function moduleOf(metadata: ModuleMetadata) {
  @Module(metadata)
  class Feature {}
  return Feature;
}

async function instance(
  name: string,
  options: { name: string; disabled?: true },
  expression = EACH_SECOND,
) {
  const ticks: number[] = [];
  @Injectable()
  class Work {
    @LeaderCron(expression, { retry: false, ...options, timeZone: 'UTC' })
    async work(run: JobRun) {
      ticks.push(run.tick);
    }
  }
  const logger = new RecordingLogger();
  const providers = [Work, LeaderHealthIndicator];
  const metadata = { imports: [ScheduleModule.forRoot()], providers };
  const app = await bootWith({ name, timeout: 1000 }, metadata, logger);
  const service = app.get(LeaderElectionService);
  await service.whenCaughtUp();
  return { app, service, ticks, logger };
}

describe('@LeaderCron on instances that differ', () => {
  afterEach(closeAll);

  it('moves leadership to the standby whose job is not disabled', async () => {
    const name = uniqueName();
    const api = await instance(name, { name: 'report', disabled: true });
    await api.service.whenLeader();
    assert.deepEqual(await api.service.jobs(), []);
    const worker = await instance(name, { name: 'report' });
    await until('the worker runs it', () => worker.ticks.length > 0);
    assert.deepEqual(api.ticks, []);
  });

  it('hands over when the leader deletes the job, which it can add again', async () => {
    const name = uniqueName();
    const api = await instance(name, { name: 'report' });
    await until('the API runs it', () => api.ticks.length > 0);
    const worker = await instance(name, { name: 'report' });
    const registry = api.app.get(SchedulerRegistry);
    const timer = registry.getCronJob('report');
    registry.deleteCronJob('report');
    await until('the worker runs it', () => worker.ticks.length > 0);
    await worker.app.close();
    assert.equal((await api.service.jobs())[0]!.schedule, `${EACH_SECOND} UTC`);
    registry.addCronJob('report', timer);
    timer.start();
    await until('the API runs it again', () => api.ticks.at(-1)! > worker.ticks[0]!);
  });

  it('does not repeat the ticks of a job that a deploy has renamed', async () => {
    const name = uniqueName();
    const old = await instance(name, { name: 'send' });
    await until('it runs', () => old.ticks.length > 0);
    const renamed = await instance(name, { name: 'sendInvoices' });
    await until('ticks have waited', () => renamed.service.jobConflict !== null);
    await old.app.close();
    await until('it runs under its new name', () => renamed.ticks.length > 0);
    assert.ok(renamed.ticks[0]! > old.ticks.at(-1)!);
  });

  it('lists a job before its first run, and reports a conflict once on each side', async () => {
    const name = uniqueName();
    const leader = await instance(name, { name: 'yearly' }, '0 0 1 1 *');
    while ((await leader.service.jobs()).length === 0) await tick();
    const { job, outcome, schedule } = (await leader.service.jobs())[0]!;
    assert.deepEqual([job, outcome, schedule], ['yearly', 'none', '0 0 1 1 * UTC']);
    assert.equal(leader.service.jobConflict, null);
    await leader.service.election.runOnce('migration', Date.now(), () => {}); // which allows no turns
    const standby = await instance(name, { name: 'report' });
    const { logger } = standby; // the last logger serves both
    await until('both have logged it', () => logger.lines.length > 1);
    const line = `error ${name}: ${leader.service.jobConflict}`;
    assert.deepEqual(logger.lines, [line, line]);
    for (const { app, service } of [leader, standby]) {
      assert.match(service.jobConflict!, /leader lacks "report".* lacks "yearly"/);
      const { it } = await app.get(LeaderHealthIndicator).check('it');
      assert.deepEqual(
        [it!.status, it!.jobConflict],
        ['degraded', 'The candidates have different jobs'],
      );
    }
    assert.equal(leader.service.isLeader(), true);
  });

  it('runs the ticks that a leader with a slower clock had not reached', async () => {
    const name = uniqueName();
    const slow = new Election({ name, url: 'memory:' });
    await slow.start();
    const last = Math.floor(Date.now() / 1000) * 1000 - 4000;
    const scheduler = { [Symbol.for('interrex.scheduler')]: { schedule: `${EACH_SECOND} UTC` } };
    await slow.runOnce('report', last, () => {}, { next: last + 1000, ...scheduler });
    const { service, ticks, logger } = await instance(name, { name: 'report' });
    await service.jobs();
    await slow.stop();
    await until('it has caught up', () => ticks.length >= 5);
    const offsets = ticks.slice(0, 5).map((due) => due - last);
    assert.deepEqual(offsets, [1000, 2000, 3000, 4000, 5000]);
    assert.deepEqual(logger.lines, []);
  });
});

describe('a @LeaderCron method that is registered twice', () => {
  afterEach(closeAll);

  @Injectable()
  class Client {
    constructor(@Inject('region') readonly region: { name: string }) {}
  }

  /** Who has run in one tick, once a later one has begun; and the warnings. */
  async function runsOf(layout: (Sync: new (client: Client) => object) => ModuleMetadata) {
    const runs: [number, string][] = [];
    @Injectable()
    class Sync {
      constructor(@Inject(Client) private readonly client: Client) {}
      get job() {
        return `${this.constructor.name} ${this.client.region.name}`;
      }
      @LeaderCron(EACH_SECOND, { name: (it: Sync) => it.job, retry: false })
      async run(run?: JobRun) {
        runs.push([run!.tick, run!.job!]);
      }
    }
    const { imports = [], providers = [] } = layout(Sync);
    const logger = new RecordingLogger();
    const metadata = { imports: [ScheduleModule.forRoot(), ...imports], providers };
    await bootWith({ name: uniqueName() }, metadata, logger);
    await until('it runs', () => runs.length > 0);
    const second = runs[0]![0] + 1000;
    await until('a third tick runs', () => runs.at(-1)![0] >= second + 1000);
    const between = runs.filter(([due]) => due >= second && due < second + 1000);
    return [between.map(([, who]) => who).sort(), logger.lines.join()] as const;
  }
  const inRegion = (name: string) => [Client, { provide: 'region', useValue: { name } }];

  it('runs once with ScheduleModule twice, and under an alias', async () => {
    const runs = await runsOf((Sync) => ({
      imports: [moduleOf({ imports: [ScheduleModule.forRoot()] })],
      providers: [Sync, { provide: 'alias', useExisting: Sync }, ...inRegion('eu')],
    }));
    assert.deepEqual(runs, [['Sync eu'], '']);
  });

  it('runs once with its provider in two modules, and warns', async () => {
    const [runs, logged] = await runsOf((Sync) => ({
      imports: ['eu', 'eu'].map((name) => moduleOf({ providers: [Sync, ...inRegion(name)] })),
    }));
    assert.deepEqual(runs, ['Sync eu']);
    assert.match(logged, /^warn @LeaderCron on Sync\.run: the class is provided 2 times/);
  });

  it('runs for each subclass, and for each configuration of a class, under the name that its function gives', async () => {
    const [runs, logged] = await runsOf((Sync) => {
      class Orders extends Sync {}
      class Stock extends Sync {}
      return {
        imports: ['eu', 'us'].map((name) => moduleOf({ providers: [Sync, ...inRegion(name)] })),
        providers: [Orders, Stock, ...inRegion('eu')],
      };
    });
    assert.deepEqual(runs, ['Orders eu', 'Stock eu', 'Sync eu', 'Sync us']);
    assert.equal(logged, '');
  });
});
