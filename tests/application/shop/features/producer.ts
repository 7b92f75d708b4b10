// The leader adds through a view of an injected queue, which Observe has wrapped. A route adds to the same queue on every replica.
import { BullModule, InjectQueue } from '@nestjs/bullmq';
import { Controller, Module, Post } from '@nestjs/common';
import { LeaderElectionService } from '@interrex/nestjs';
import type { Queue } from 'bullmq';

@Controller('emails')
class Emails {
  private readonly fenced: Queue;

  constructor(
    @InjectQueue('emails') private readonly queue: Queue,
    election: LeaderElectionService,
  ) {
    this.fenced = election.fence(queue);
  }

  @Post('welcome')
  async welcome() {
    return { id: (await this.queue.add('welcome', {})).id };
  }

  @Post('remind')
  remind() {
    return this.fenced.add('remind', {}).then(
      ({ id }) => ({ id }),
      (error: { code?: string }) => {
        if (error.code !== 'NOT_LEADER' && error.code !== 'FENCED') throw error;
        return { refused: error.code };
      },
    );
  }
}

@Module({ imports: [BullModule.registerQueue({ name: 'emails' })], controllers: [Emails] })
export class ProducerModule {}
