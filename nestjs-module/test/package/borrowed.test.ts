/** Imitates changes to the undocumented members of other packages. Each has to fail the boot, with the versions. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { getQueueToken } from '@nestjs/bullmq';
import { Injectable, type Provider, type Type } from '@nestjs/common';
import { Module } from '@nestjs/core/injector/module.js';
import { EventEmitter2, EventEmitterModule } from '@nestjs/event-emitter';
import { ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import { Test } from '@nestjs/testing';
import { FeedQueue, LeaderElectionModule } from '@interrex/nestjs';
import { LeaderCron } from '@interrex/nestjs/schedule';
import { Queue } from 'bullmq';
import { bootWith, closeAll, startRedis, uniqueName, until } from '../support.js';

@Injectable()
class Work {
  @LeaderCron('0 0 1 1 *', { name: 'yearly', timeZone: 'UTC', retry: false }) async yearly() {}
}

describe('a change in another package', () => {
  const undo: (() => void)[] = [];
  afterEach(async () => {
    for (const it of undo.splice(0)) it();
    await closeAll().catch(() => {}); // Nest repeats the failure of a boot when it closes
  });

  function change(object: object, key: string, descriptor?: PropertyDescriptor) {
    const original = Object.getOwnPropertyDescriptor(object, key)!;
    undo.push(() => Object.defineProperty(object, key, original));
    if (descriptor) Object.defineProperty(object, key, descriptor);
    else Reflect.deleteProperty(object, key);
  }
  const boot = (providers: Provider[] = [Work]) =>
    bootWith({ name: uniqueName() }, { imports: [ScheduleModule.forRoot()], providers });
  const refused = (what: string, name: string) => ({
    code: 'CONFIG',
    message: new RegExp(`${what}.* This is ${name} \\d[\\d.]+, and versions .* are tested`),
  });
  const timer = async () => (await boot()).get(SchedulerRegistry).getCronJob('yearly');

  it("is noticed in a module's distance", async () => {
    change(Module.prototype, 'distance', { set() {} });
    await assert.rejects(boot(), refused('distance', '@nestjs/core'));
  });

  it("is noticed in the schedule's explorer", async () => {
    change((ScheduleModule.forRoot().providers![0] as Type).prototype, 'lookupSchedulers');
    await assert.rejects(boot(), refused('lookupSchedulers', '@nestjs/schedule'));
  });

  it("is noticed in cron's numbering of months", async () => {
    const prototype = Object.getPrototypeOf((await timer()).cronTime);
    const parse = prototype._parse;
    change(prototype, '_parse', {
      value(source: string) {
        parse.call(this, source.replace('feb', 'jan'));
      },
    });
    await assert.rejects(boot(), refused('parsed fields', '@nestjs/schedule'));
  });

  it("is noticed in a cron job's state", async () => {
    change(Object.getPrototypeOf(await timer()), 'isActive');
    await assert.rejects(boot(), refused('isActive', '@nestjs/schedule'));
  });

  it("is noticed in class-transformer's storage, which a process reads once", async () => {
    const program = `
      require('class-transformer/cjs/storage.js').defaultMetadataStorage._typeMetadatas = [];
      const { shopWith } = require('../calls/serializer-support.js');
      require('../support.js').bootWith({ name: 'shop' }, { providers: [shopWith({})] })
        .catch(({ code, message }) => console.log(JSON.stringify({ code, message })))
        .finally(() => process.exit());`;
    const run = promisify(execFile)(process.execPath, ['-e', program], { cwd: __dirname });
    const failure = Promise.reject(JSON.parse((await run).stdout));
    await assert.rejects(failure, refused('storage', 'class-transformer'));
  });

  it("is not suspected in a test's stub of a cron job", async () => {
    const stub = { stop() {}, nextDate: () => new Date(0) };
    change(SchedulerRegistry.prototype, 'getCronJob', { value: () => stub });
    const imports = [
      LeaderElectionModule.forRoot({ name: uniqueName(), url: 'memory:' }),
      ScheduleModule.forRoot(),
    ];
    await (await Test.createTestingModule({ imports, providers: [Work] }).compile()).close();
  });

  it("is noticed in a feed's queue", async () => {
    class Counting extends Queue {
      #bulks: unknown[] = [];
      override addBulk(jobs: never[]) {
        this.#bulks.push(jobs);
        return super.addBulk(jobs);
      }
    }
    @Injectable()
    class Orders {
      @FeedQueue('mail', { name: 'orders' }) async *read() {}
    }
    const server = await startRedis();
    const queue = new Counting('mail', { connection: { url: server.url } });
    try {
      await queue.waitUntilReady();
      const providers = [Orders, { provide: getQueueToken('mail'), useValue: queue }];
      await assert.rejects(boot(providers), refused('#private', 'bullmq'));
    } finally {
      await queue.close();
      await server.stop();
    }
  });

  it('does not matter if it only renames EventEmitterModule, as a minifier does', async () => {
    change(EventEmitterModule, 'name', { value: 'e' });
    let isTold = false;
    const useFactory = (bus: EventEmitter2) =>
      void bus.on('interrex.elected', () => (isTold = true));
    const providers = [{ provide: 'listener', useFactory, inject: [EventEmitter2] }];
    await bootWith({ name: uniqueName() }, { imports: [EventEmitterModule.forRoot()], providers });
    await until('the bus is told', () => isTold);
  });
});
