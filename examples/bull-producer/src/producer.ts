/**
 * One of the three NestJS instances. Everything a singleton needs is in `Producer`: it begins when
 * this instance is elected and ends when it no longer leads. The rest is any Nest application.
 */
import { BullModule } from '@nestjs/bullmq';
import { Inject, Injectable, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { type FeedContext, FeedQueue, LeaderElectionModule } from '@interrex/nestjs';
import { redisStream } from 'interrex/sources';
import { Redis } from 'ioredis';
import { Belief } from './belief.js';
import { EVENTS, QUEUE, report, surroundings } from './names.js';
import { Probe } from './probe.js';

const { label, port, election, feed } = surroundings();
const connection = { host: '127.0.0.1', port };
// The source takes this client's settings, and opens a connection of its own.
const redis = new Redis({ ...connection, lazyConnect: true });

@Injectable()
class Producer {
  constructor(@Inject(Probe) private readonly probe: Probe) {}

  @FeedQueue(QUEUE, { name: feed })
  async *produce(context: FeedContext<string>) {
    const source = redisStream(redis, { key: EVENTS }, ({ fields }) => [
      { name: 'event', data: { n: Number(fields.n) } },
    ]);
    yield* this.probe.watch(source(context), context);
  }
}

@Module({
  imports: [
    BullModule.forRoot({ connection }),
    LeaderElectionModule.forRoot({
      name: election,
      redis: connection,
      label,
      candidate: true, // it has no server, and is a worker
      waitForStart: true,
      profile: 'fast', // by default, each pause in the demo would last 15 s
    }),
    BullModule.registerQueue({ name: QUEUE, defaultJobOptions: { removeOnComplete: true } }),
  ],
  providers: [Belief, Probe, Producer],
})
class Application {}

async function main(): Promise<void> {
  // Standard output belongs to the reports; what Nest has to say goes with the errors.
  const application = await NestFactory.createApplicationContext(Application, {
    logger: { log() {}, warn: console.error, error: console.error }, // stdout carries the reports
  });
  application.enableShutdownHooks(); // closes the queue after the handover
  report({ kind: 'ready' });
}

void main();
