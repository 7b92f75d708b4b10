// Handlers of the election's events, and what only the leader may run.
import { Transactional } from '@nestjs-cls/transactional';
import { Controller, Get, Injectable, Module, Post, UseGuards } from '@nestjs/common';
import { Interval } from '@nestjs/schedule';
import {
  InjectElection,
  LeaderElectionModule,
  LeaderGuard,
  LeaderOnly,
  LeaderPoll,
  OnDefeated,
  OnElected,
  OnLeaderMessage,
} from '@interrex/nestjs';
import { SentryTraced } from '@sentry/nestjs';
import type { Defeat, Election, Leadership } from 'interrex';
import { Effects } from '../effects.js';
import { record, replica } from '../journal.js';

@Injectable()
class Handlers {
  constructor(private readonly effects: Effects) {}

  @OnElected()
  @SentryTraced()
  electedAbove({ term }: Leadership) {
    record('elected', { order: 'above', term });
  }

  @SentryTraced()
  @OnElected()
  electedBelow({ term }: Leadership) {
    record('elected', { order: 'below', term });
  }

  @OnDefeated()
  @SentryTraced()
  defeatedAbove({ term, reason }: Defeat) {
    record('defeated', { order: 'above', term, reason });
  }

  @SentryTraced()
  @OnDefeated()
  defeatedBelow({ term, reason }: Defeat) {
    record('defeated', { order: 'below', term, reason });
  }

  @OnLeaderMessage('news')
  @SentryTraced()
  messageAbove() {
    record('message', { order: 'above' });
  }

  @SentryTraced()
  @OnLeaderMessage('news')
  messageBelow() {
    record('message', { order: 'below' });
  }

  @LeaderOnly()
  @Transactional()
  @Interval(500)
  async sweepAbove() {
    await this.effects.work('sweep-above', replica, 300);
  }

  @Interval(500)
  @Transactional()
  @LeaderOnly()
  async sweepBelow() {
    await this.effects.work('sweep-below', replica, 300);
  }

  @LeaderPoll(500)
  @Transactional()
  async pollAbove() {
    await this.effects.work('poll-above', replica, 300);
  }

  @Transactional()
  @LeaderPoll(500)
  async pollBelow() {
    await this.effects.work('poll-below', replica, 300);
  }
}

@Controller('leadership')
class LeadershipController {
  constructor(@InjectElection('news') private readonly news: Election) {}

  @Get('guarded')
  @UseGuards(LeaderGuard())
  guarded() {}

  @Get('only')
  @LeaderOnly({ else: 'throw' })
  async only() {}

  @Post('announce')
  announce() {
    return this.news.send('all', 'sale');
  }
}

@Module({
  imports: [LeaderElectionModule.forFeature({ name: 'news' })],
  controllers: [LeadershipController],
  providers: [Handlers],
})
export class LeadershipModule {}
