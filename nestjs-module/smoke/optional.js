'use strict';
// What this package does with packages that an application may have or not: the cron of @nestjs/schedule, the health checks
// of @nestjs/terminus, the event bus of @nestjs/event-emitter, and the guard on both HTTP platforms and in a microservice.
// And that it loads without them. optional.js VERSION. Prints one line.

const assert = require('node:assert/strict');
const Module = require('node:module');
require('reflect-metadata');

const LIMIT_MS = 60_000; // for a machine under load; nothing is measured
const OPTIONAL = /^@nestjs\/(schedule|terminus|event-emitter|microservices)\b/;

/** Our package loads where none of them is installed. */
function loadsWithoutThem() {
  const resolve = Module._resolveFilename;
  Module._resolveFilename = function (request, parent, ...rest) {
    const isOurs = /node_modules\/@interrex\/nestjs\//.test(parent?.filename ?? '');
    if (isOurs) assert.doesNotMatch(request, OPTIONAL);
    return Reflect.apply(resolve, this, [request, parent, ...rest]);
  };
  const loaded = require('@interrex/nestjs');
  assert.throws(() => require('@interrex/nestjs/schedule'), /@nestjs\/schedule/);
  Module._resolveFilename = resolve;
  return loaded;
}

const { LeaderElectionModule, LeaderElectionService, LeaderGuard } = loadsWithoutThem();
const { Controller, Get, Inject, Injectable, Logger, UseGuards } = require('@nestjs/common');
const { NestFactory } = require('@nestjs/core');
const { EventEmitterModule, OnEvent } = require('@nestjs/event-emitter');
const { ClientProxyFactory, MessagePattern, Transport } = require('@nestjs/microservices');
const { ExpressAdapter } = require('@nestjs/platform-express');
const { FastifyAdapter } = require('@nestjs/platform-fastify');
const { ScheduleModule } = require('@nestjs/schedule');
const { HealthCheckService, TerminusModule } = require('@nestjs/terminus');
const { LeaderCron, LeaderScheduler } = require('@interrex/nestjs/schedule');
const { LeaderHealthIndicator } = require('@interrex/nestjs/terminus');

async function until(what, check) {
  const signal = AbortSignal.timeout(LIMIT_MS);
  while (!(await check())) {
    if (signal.aborted) throw new Error(`in vain: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}

// Nest 10 takes port 0 for 3000. This file runs from nest-*/node_modules.
const { freePort } = require('../../../../tests/node/support/redis.js');

function decorate(type, method, ...decorators) {
  for (const decorator of decorators.reverse()) {
    const descriptor = Object.getOwnPropertyDescriptor(type.prototype, method);
    decorator(type.prototype, method, descriptor);
    Object.defineProperty(type.prototype, method, descriptor);
  }
}

/** A whole application: HTTP and TCP, a cron, health checks, an event bus. */
async function start(adapter, options, said) {
  class Routes {
    constructor(health, leader) {
      Object.assign(this, { health, leader });
    }
    only() {
      return { served: true };
    }
    check(disconnected) {
      return this.health.check([() => this.leader.check('election', { disconnected })]);
    }
    ready() {
      return this.check('degraded');
    }
    strict() {
      return this.check('down');
    }
  }
  decorate(Routes, 'only', Get('only'), MessagePattern('only'), UseGuards(LeaderGuard()));
  decorate(Routes, 'ready', Get('ready'));
  decorate(Routes, 'strict', Get('strict'));
  Inject(HealthCheckService)(Routes, undefined, 0);
  Inject(LeaderHealthIndicator)(Routes, undefined, 1);
  Controller()(Routes);

  class Work {
    async tick() {
      said.push('tick');
    }
    heard({ term }, name) {
      said.push(`elected ${term > 0} ${name}`);
    }
    led(leader) {
      if (leader !== null) said.push(`leader ${leader.label}`);
    }
  }
  decorate(Work, 'tick', LeaderCron('* * * * * *', { name: 'tick', catchUp: true, retry: false }));
  decorate(Work, 'heard', OnEvent('interrex.elected'));
  decorate(Work, 'led', OnEvent('interrex.leader'));
  Injectable()(Work);

  class Application {}
  const module = {
    module: Application,
    imports: [
      EventEmitterModule.forRoot(),
      ScheduleModule.forRoot(),
      TerminusModule.forRoot({ logger: false }),
      LeaderElectionModule.forRoot({ name: 'optional', url: 'memory:', ...options }),
    ],
    controllers: [Routes],
    providers: [Work, LeaderHealthIndicator, LeaderScheduler],
  };
  const app = await NestFactory.create(module, adapter, { logger: false });
  const tcp = { transport: Transport.TCP, options: { host: '127.0.0.1', port: await freePort() } };
  app.connectMicroservice(tcp);
  await app.startAllMicroservices();
  await app.listen(0, '127.0.0.1');
  const { port } = app.getHttpServer().address();
  return {
    app,
    election: app.get(LeaderElectionService),
    /** The status of an answer, `Retry-After`, and the body. */
    async get(path) {
      const answer = await fetch(`http://127.0.0.1:${port}/${path}`);
      return [answer.status, answer.headers.get('retry-after'), await answer.json()];
    },
    async ask() {
      const client = ClientProxyFactory.create(tcp);
      try {
        return await new Promise((next, error) =>
          client.send('only', {}).subscribe({ next, error }),
        );
      } finally {
        await client.close();
      }
    },
  };
}

async function main() {
  const [wanted] = process.argv.slice(2);
  const { version } = require('@nestjs/core/package.json');
  assert.equal(version.split('.')[0], wanted, `this is Nest ${version}`);
  Logger.overrideLogger(false);

  const said = [];
  const silence = [];
  const leader = await start(new ExpressAdapter(), { label: 'one' }, said);
  await leader.election.whenLeader();
  const follower = await start(new FastifyAdapter(), { label: 'two', candidate: false }, silence);
  await until('the follower knows', () => follower.election.leader !== null);

  // The guard: who leads serves, the other says who does.
  assert.deepEqual(await leader.get('only'), [200, null, { served: true }]);
  const { id } = follower.election.leader;
  const refusal = {
    statusCode: 503,
    error: 'Service Unavailable',
    message: `Only the leader of optional serves this, which is ${id}`,
    leader: id,
  };
  assert.deepEqual(await follower.get('only'), [503, '2', refusal]);
  assert.deepEqual(await leader.ask(), { served: true });
  await assert.rejects(follower.ask(), refusal);

  // Health: both are, until the store is out of reach.
  const [status, , body] = await follower.get('ready');
  assert.equal(status, 200);
  assert.deepEqual(body.details.election, {
    status: 'up',
    role: 'follower',
    connected: true,
    leader: id,
  });
  await until('it ticks, and the follower has heard', () => {
    return said.includes('tick') && silence.length > 0;
  });
  assert.deepEqual(silence, ['leader one']);
  assert.deepEqual(said.slice(0, 2).sort(), ['elected true optional', 'leader one']);
  // It makes its timers with internals of this version of @nestjs/schedule.
  leader.app
    .get(LeaderScheduler)
    .add('added', '* * * * * *', () => said.push('added'), { retry: false });
  await until('the added job runs', () => said.includes('added'));
  await Promise.all([leader.app.close(), follower.app.close()]);

  const url = 'redis://127.0.0.1:1'; // nobody listens there
  const alone = await start(new ExpressAdapter(), { url }, []);
  const [refused, , nobody] = await alone.get('only');
  assert.equal(refused, 503);
  assert.match(nobody.message, /no leader is known/);
  const [calm, , degraded] = await alone.get('ready');
  assert.equal(calm, 200);
  assert.equal(degraded.details.election.status, wanted === '12' ? 'degraded' : 'up');
  assert.match(degraded.details.election.message, /is unreachable/);
  const [alarmed, , down] = await alone.get('strict');
  assert.equal(alarmed, 503);
  assert.equal(down.error.election.status, 'down');
  await alone.app.close();
  console.log(`  ✔ cron, guard, health and events on Nest ${version}`);
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
