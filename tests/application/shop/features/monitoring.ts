// Jobs that fail, each run with a message of its own, for Sentry to report.
import { randomUUID } from 'node:crypto';
import { Injectable, Module } from '@nestjs/common';
import { LeaderCron, LeaderInterval } from '@interrex/nestjs/schedule';
import { SentryCron } from '@sentry/nestjs';
import { record } from '../journal.js';

function fail(job: string) {
  const message = `planned failure ${randomUUID()}`;
  record('failure', { job, message });
  throw new Error(message);
}

@Injectable()
class FailingJobs {
  @LeaderCron('* * * * * *', { name: 'timed-above', retry: false })
  @SentryCron('timed-above')
  async timedAbove() {
    fail('timed-above');
  }

  @SentryCron('timed-below')
  @LeaderCron('* * * * * *', { name: 'timed-below', retry: false })
  async timedBelow() {
    fail('timed-below');
  }

  @LeaderCron('0 3 29 2 *', { name: 'rare-above', timeZone: 'UTC', catchUp: true, retry: false })
  @SentryCron('rare-above')
  async rareAbove() {
    fail('rare-above');
  }

  @SentryCron('rare-below')
  @LeaderCron('0 3 29 2 *', { name: 'rare-below', timeZone: 'UTC', catchUp: true, retry: false })
  async rareBelow() {
    fail('rare-below');
  }

  @LeaderInterval(366 * 86_400_000, { name: 'rare-interval', retry: false })
  async rareInterval() {
    fail('rare-interval');
  }
}

@Module({ providers: [FailingJobs] })
export class MonitoringModule {}
