// A second service, because the module of docs/production.md has its own forRoot. The test copies that module here.
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { BillingModule } from './billing.module.js';
import { ReportingModule } from './reporting.js';

@Module({ imports: [BillingModule, ReportingModule] })
class AppModule {}

const app = await NestFactory.create(AppModule);
app.enableShutdownHooks();
await app.listen(process.env.PORT!, '127.0.0.1');
