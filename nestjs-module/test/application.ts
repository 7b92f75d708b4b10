/**
 * An application in a process of its own, for tests that send signals or await its end. `hooks` turns shutdown hooks
 * on, and so do `microservice` and `hybrid`, which are what they are called and not a context alone; `broken` has its boot
 * fail, which it survives; `unit-test` compiles it for a test and closes nothing; `working` has leader work.
 * A second argument is the election's URL.
 */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Injectable, type LogLevel, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { Transport } from '@nestjs/microservices';
import { ExpressAdapter } from '@nestjs/platform-express';
import { Test } from '@nestjs/testing';
import {
  LeaderElectionModule,
  LeaderElectionService,
  LeaderElectionTestingModule,
  OnDefeated,
  OnElected,
  WhileLeader,
} from '@interrex/nestjs';
import type { Leadership } from 'interrex';

const [, , kind, url = 'memory:'] = process.argv;
const say = (line: string) => process.stdout.write(`${line}\n`);

@Injectable()
class Handler {
  @OnElected()
  elected() {
    say('elected');
  }
  @OnDefeated()
  defeated({ reason }: { reason: string }) {
    say(`defeated ${reason}`);
  }
  onApplicationBootstrap() {
    if (kind === 'broken') throw new Error('no database');
  }
  onApplicationShutdown() {
    say('closed');
  }
}

@Injectable()
class Work {
  @WhileLeader()
  async run({ draining }: Leadership) {
    say('working');
    await once(draining, 'abort');
    await sleep(100);
    say('finished');
  }
}

@Module({
  imports: [LeaderElectionModule.forRoot({ name: 'application', url, candidate: true })],
  providers: kind === 'working' ? [Handler, Work] : [Handler],
})
class Application {}

async function unitTest(): Promise<void> {
  const imports = [LeaderElectionTestingModule.forRoot({ leads: true })];
  const testing = await Test.createTestingModule({ imports }).compile();
  say(`${testing.get(LeaderElectionService).isLeader()}`);
}

async function main(): Promise<void> {
  if (kind === 'unit-test') return unitTest();
  const options = {
    logger: kind === 'broken' ? false : (['warn', 'error'] as LogLevel[]),
    abortOnError: false,
  } as const;
  const tcp = { transport: Transport.TCP, options: { host: '127.0.0.1', port: 0 } } as const;
  if (kind === 'microservice') {
    const service = await NestFactory.createMicroservice(Application, { ...options, ...tcp });
    await service.enableShutdownHooks().listen();
  } else if (kind === 'hybrid') {
    const application = await NestFactory.create(Application, new ExpressAdapter(), options);
    application.connectMicroservice(tcp);
    await application.enableShutdownHooks().startAllMicroservices();
    await application.listen(0, '127.0.0.1');
  } else {
    const application = await NestFactory.createApplicationContext(Application, options);
    if (kind === 'hooks') application.enableShutdownHooks();
  }
  say('booted');
}

main().catch((error: Error) => say(`failed: ${error.message}`));
