/** The option `onError` with each decorator. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { getQueueToken } from '@nestjs/bullmq';
import { ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import { Test } from '@nestjs/testing';
import {
  FeedQueue,
  ForEachKey,
  LeaderElectionModule,
  LeaderElectionService,
  LeaderElectionTestingModule,
  LeaderInterval,
  OnDefeated,
  OnElected,
  WhileLeader,
  WhileOwner,
} from '@interrex/nestjs';
import { LeaderCron, LeaderScheduler } from '@interrex/nestjs/schedule';
import { current, type FailedWork, type JobRun } from 'interrex';
import { bootWith, closeAll, RecordingLogger, tick, until, uniqueName } from '../support.js';

const EACH_SECOND = '* * * * * *';
const YEARLY = '0 0 1 1 *';

describe('onError', () => {
  afterEach(closeAll);

  it('gets each error once, with the kind and name of the work', async () => {
    const thrown = new Set<string>();
    const reported: string[][] = [];
    const failOnce = (work: string) => {
      if (thrown.has(work)) return;
      thrown.add(work);
      throw new Error(work);
    };
    class Work {
      @LeaderCron(EACH_SECOND, { name: 'Work.cron', retry: false })
      async cron() {
        failOnce('job Work.cron');
      }
      @LeaderCron(YEARLY, { name: 'fired', timeZone: 'UTC', retry: false })
      async fired() {
        failOnce('job fired');
      }
      @LeaderCron(YEARLY, { name: 'Work.called', timeZone: 'UTC', retry: false })
      async called({ attempt }: JobRun) {
        throw new Error(`for the caller of attempt ${attempt}`);
      }
      @LeaderInterval(1000, { name: 'Work.interval', retry: false })
      async interval() {
        failOnce('job Work.interval');
      }
      @WhileLeader()
      async loop() {
        failOnce('leader Work.loop');
      }
      @OnElected()
      elected() {
        failOnce('handler Work.elected');
      }
      @OnDefeated()
      async defeated() {
        failOnce('handler Work.defeated');
      }
      @FeedQueue('work', { name: 'orders' })
      async *feed() {
        failOnce('feed orders');
        yield* [];
      }
      @WhileOwner('tenants')
      async partition() {
        failOnce('partition 0 of tenants');
      }
      @ForEachKey('tenants', { keys: 'list' })
      async key() {
        failOnce('key acme of tenants');
      }
      list() {
        failOnce('keys tenants of tenants');
        return ['acme'];
      }
    }
    const onError = (error: unknown, { kind, name, group }: FailedWork) =>
      reported.push([(error as Error).message, `${kind} ${name}${group ? ` of ${group}` : ''}`]);
    const builder = Test.createTestingModule({
      imports: [
        ScheduleModule.forRoot(),
        LeaderElectionModule.forRoot({ name: uniqueName(), url: 'memory:', onError }),
        LeaderElectionModule.forPartitions({ name: 'tenants', partitions: 1 }),
      ],
      providers: [
        Work,
        LeaderScheduler,
        { provide: getQueueToken('work'), useValue: { add() {} } },
      ],
    }).setLogger(new RecordingLogger());
    const app = await LeaderElectionTestingModule.override(builder, { leads: true }).compile();
    try {
      await app.init();
      app
        .get(LeaderScheduler)
        .add('added', EACH_SECOND, () => failOnce('job added'), { retry: false });
      await app.get(SchedulerRegistry).getCronJob('fired').fireOnTick();
      await assert.rejects(
        LeaderElectionTestingModule.runJob(app.get(Work), 'called'),
        /attempt 1/,
      );
      await assert.rejects(
        LeaderElectionTestingModule.runJob(app.get(Work), 'absent' as 'called'),
        /the provider has no method absent/,
      );
      await until(
        () => [...thrown].join(),
        () => thrown.size === 10,
      );
    } finally {
      await app.close();
    }
    await tick();
    assert.equal(thrown.size, 11);
    assert.deepEqual(reported.sort(), [...thrown].map((it) => [it, it]).sort());
  });

  it('is not called for work that a shutdown aborts', async () => {
    const reported: unknown[] = [];
    let running = 0;
    const wait = async () => {
      const { draining } = current()!.leadership;
      running++;
      await once(draining, 'abort');
      draining.throwIfAborted();
    };
    class Work {
      @LeaderCron(YEARLY, { name: 'job', timeZone: 'UTC', retry: false, overlap: 'allow' })
      job() {
        return wait();
      }
      @WhileLeader()
      loop() {
        return wait();
      }
      @OnElected()
      elected() {
        return wait();
      }
    }
    const app = await bootWith(
      { name: uniqueName(), onError: (error) => reported.push(error) },
      { imports: [ScheduleModule.forRoot()], providers: [Work] },
    );
    await app.get(LeaderElectionService).runNow('job');
    void app.get(SchedulerRegistry).getCronJob('job').fireOnTick();
    await until('all run', () => running === 4);
    await app.close();
    await tick();
    assert.deepEqual(reported, []);
  });
});
