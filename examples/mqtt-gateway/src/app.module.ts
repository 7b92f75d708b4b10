import { BullModule } from '@nestjs/bullmq';
import { Module } from '@nestjs/common';
import { LeaderElectionModule } from '@interrex/nestjs';
import { LeaderQueueModule } from '@interrex/nestjs/bullmq';
import { Redis } from 'ioredis';
import { Gateway } from './gateway.js';
import { TenantsController } from './tenants.controller.js';
import { Tenants } from './tenants.js';

const url = process.env.REDIS_URL ?? 'redis://localhost';

@Module({
  imports: [
    BullModule.forRoot({ connection: { url } }),
    LeaderElectionModule.forRoot({
      name: 'gateway',
      url,
      heartbeat: process.env.HEARTBEAT_MS, // if set, these override the profile
      timeout: process.env.TIMEOUT_MS,
      links: process.env.LINKS === 'off' ? 'off' : undefined,
    }),
    LeaderElectionModule.forPartitions({ name: 'tenants', partitions: 64 }),
    LeaderQueueModule.registerPartitionQueues({ name: 'events', group: 'tenants' }),
  ],
  controllers: [TenantsController],
  providers: [Gateway, Tenants, { provide: Redis, useFactory: () => new Redis(url) }],
})
export class AppModule {}
