/** Instances that serve one remote method through HTTP routes with `ClassSerializerInterceptor`. */
import {
  ClassSerializerInterceptor,
  Controller,
  Get,
  type INestApplication,
  Module,
  SerializeOptions,
  UseInterceptors,
} from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { ExpressAdapter } from '@nestjs/platform-express';
import {
  LeaderElectionModule,
  LeaderElectionService,
  LeaderExceptionFilter,
  RunOnLeader,
  type RunOnLeaderOptions,
} from '@interrex/nestjs';
import { closeAll, RecordingLogger, uniqueName } from '../support.js';

export type Classes = RunOnLeaderOptions['classes'];

export function shopWith(classes: Classes) {
  class Shop {
    runs = 0;
    make: (given: unknown) => unknown = (given) => given;
    @RunOnLeader({ classes }) async get(given?: unknown): Promise<unknown> {
      this.runs++;
      return this.make(given);
    }
  }
  return Shop;
}

const applications: INestApplication[] = [];

export async function closeSites(): Promise<void> {
  await Promise.all(applications.splice(0).map((it) => it.close()));
  await closeAll();
}

export async function startSite(name: string, classes: Classes) {
  const Shop = shopWith(classes);
  let handler: () => unknown;
  @Controller()
  @UseInterceptors(ClassSerializerInterceptor)
  class Routes {
    @Get('usual') usual() {
      return handler();
    }
    @Get('admin') @SerializeOptions({ groups: ['admin'], version: 1 }) admin() {
      return handler();
    }
    @Get('prefixes') @SerializeOptions({ excludePrefixes: ['_'] }) prefixes() {
      return handler();
    }
    @Get('strict') @SerializeOptions({ excludeExtraneousValues: true }) strict() {
      return handler();
    }
  }
  const imports = [LeaderElectionModule.forRoot({ name, url: 'memory:' })];
  @Module({ imports, providers: [Shop], controllers: [Routes] })
  class Site {}
  const logger = new RecordingLogger();
  const app = await NestFactory.create(Site, new ExpressAdapter(), { logger });
  applications.push(app);
  await app.useGlobalFilters(new LeaderExceptionFilter()).listen(0, '127.0.0.1');
  const shop = app.get(Shop);
  return {
    shop,
    logger,
    service: app.get(LeaderElectionService),
    /** The status and body of a route that returns what `handle` does, by default the remote method's result. */
    async respond(route = 'usual', handle: () => unknown = () => shop.get()) {
      handler = handle;
      const answer = await fetch(`${await app.getUrl()}/${route}`);
      return [answer.status, await answer.json()];
    },
  };
}

export async function startSites(onLeader: Classes, onStandby = onLeader) {
  const name = uniqueName();
  const leader = await startSite(name, onLeader);
  await leader.service.whenLeader();
  return { leader, standby: await startSite(name, onStandby) };
}

export const FAILED = [500, { statusCode: 500, message: 'Internal server error' }];
