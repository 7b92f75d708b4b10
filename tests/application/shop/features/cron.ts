// Scheduled jobs. In all features, "above" and "below" say where our decorator stands among the others.
import { Transactional } from '@nestjs-cls/transactional';
import { Controller, Get, Injectable, Module, Param, Post } from '@nestjs/common';
import { LeaderElectionService } from '@interrex/nestjs';
import { LeaderCron, LeaderScheduler } from '@interrex/nestjs/schedule';
import { SentryCron } from '@sentry/nestjs';
import { current, type JobRun } from 'interrex';
import { Span, Traceable } from 'nestjs-otel';
import { Effects } from '../effects.js';
import { record } from '../journal.js';
import { until } from '../waiting.js';

const EACH_SECOND = '* * * * * *';
const currentTick = () => (current() as JobRun).tick;

@Injectable()
class Jobs {
  constructor(
    private readonly effects: Effects,
    private readonly scheduler: LeaderScheduler,
  ) {}

  onModuleInit() {
    this.scheduler.add(
      'cron-added',
      EACH_SECOND,
      ({ tick }) => this.effects.work('cron-added', tick),
      { retry: false },
    );
  }

  // A run outlasts its period, so the kill and every handover meet one.
  @LeaderCron(EACH_SECOND, { name: 'cron-above', passRun: true, retry: false, overlap: 'allow' })
  @Span()
  @Transactional()
  async above({ tick }: JobRun) {
    await this.effects.work('cron-above', tick, 1200);
  }

  @Transactional()
  @Span()
  @LeaderCron(EACH_SECOND, { name: 'cron-below', retry: false })
  async below({ tick }: JobRun) {
    await this.effects.work('cron-below', tick);
  }

  @LeaderCron(EACH_SECOND, { name: 'cron-retry', retry: true })
  async retried({ tick }: JobRun) {
    await this.effects.work('cron-retry', tick, 200);
  }

  @LeaderCron(EACH_SECOND, { name: 'purge-monitored', retry: false })
  @SentryCron('purge')
  async purgeMonitored(force = false) {
    record('purge', { wrapper: 'SentryCron', force: Boolean(force) });
  }

  @LeaderCron(EACH_SECOND, { name: 'purge-traced', retry: false })
  @Span()
  async purgeTraced(force = false) {
    record('purge', { wrapper: 'Span', force: Boolean(force) });
  }

  @LeaderCron('0 0 29 2 *', { name: 'endless', overlap: 'skip', timeZone: 'UTC', retry: false })
  async endless({ leadership }: JobRun) {
    await until(() => leadership.draining.aborted);
  }
}

@Injectable()
@Traceable()
class TracedJobs {
  constructor(private readonly effects: Effects) {}

  @LeaderCron(EACH_SECOND, { name: 'cron-catch-up', catchUp: true, retry: false })
  async catchUp() {
    await this.effects.work('cron-catch-up', currentTick());
  }
}

@Controller('jobs')
class JobsController {
  constructor(private readonly election: LeaderElectionService) {}

  @Get()
  list() {
    return this.election.jobs();
  }

  @Post(':job/run')
  run(@Param('job') job: string) {
    return this.election.runNow(job);
  }

  @Post(':job/pause')
  pause(@Param('job') job: string) {
    return this.election.pauseJob(job);
  }
}

@Module({ controllers: [JobsController], providers: [LeaderScheduler, Jobs, TracedJobs] })
export class CronModule {}
