// What the features share. The generated AppModule imports this module beside Observe's.
import { flushCompileCache } from 'node:module';
import { ClsPluginTransactional } from '@nestjs-cls/transactional';
import { TransactionalAdapterTypeOrm } from '@nestjs-cls/transactional-adapter-typeorm';
import { BullModule } from '@nestjs/bullmq';
import { ClassSerializerInterceptor, Global, Module } from '@nestjs/common';
import { APP_FILTER, APP_INTERCEPTOR } from '@nestjs/core';
import { ScheduleModule } from '@nestjs/schedule';
import { TypeOrmModule } from '@nestjs/typeorm';
import { LeaderElectionModule, LeaderExceptionFilter } from '@interrex/nestjs';
import * as Sentry from '@sentry/nestjs';
import { SentryGlobalFilter, SentryModule } from '@sentry/nestjs/setup';
import { ClsModule } from 'nestjs-cls';
import { DataSource } from 'typeorm';
import { Effects } from './effects.js';
import * as features from './features/index.js';
import { replica } from './journal.js';

const url = process.env.REDIS_URL!;

@Global()
@Module({
  imports: [
    SentryModule.forRoot(),
    TypeOrmModule.forRoot({ type: 'postgres', url: process.env.DATABASE_URL, poolSize: 20 }),
    ClsModule.forRoot({
      global: true,
      middleware: {
        mount: true,
        setup: (cls, request) => cls.set('tenant', request.headers['x-tenant']),
      },
      plugins: [
        new ClsPluginTransactional({
          adapter: new TransactionalAdapterTypeOrm({ dataSourceToken: DataSource }),
        }),
      ],
    }),
    ScheduleModule.forRoot(),
    BullModule.forRoot({ connection: { url } }),
    // With these limits, a loaded machine neither ends a lease nor cuts a drain short.
    LeaderElectionModule.forRoot({
      name: 'shop',
      url,
      label: replica,
      profile: 'wide',
      drainLimit: 60_000,
      links: 'off', // as between containers, whose kernel reports no death
      onError: (error, { kind, name }) => Sentry.captureException(error, { tags: { kind, name } }),
    }),
    ...Object.values(features),
  ],
  providers: [
    Effects,
    { provide: APP_INTERCEPTOR, useClass: ClassSerializerInterceptor },
    { provide: APP_FILTER, useClass: SentryGlobalFilter },
    { provide: APP_FILTER, useClass: LeaderExceptionFilter },
  ],
  exports: [Effects],
})
export class ShopModule {
  onModuleInit() {
    flushCompileCache(); // speeds up later replicas; an exit by a signal does not write it
  }
}
