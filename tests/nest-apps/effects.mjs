// Boots one compiled Nest application of the pages, and checks that its work gets done: effects.mjs NAME FOLDER.
// An application that has no entry here fails, so that a new example gets one.
import 'reflect-metadata';
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { getQueueToken } from '@nestjs/bullmq';
import { Controller, Get, Module } from '@nestjs/common';
import { ModulesContainer, NestFactory } from '@nestjs/core';
import { ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import {
  getPartitionsToken,
  LeaderElectionModule,
  LeaderElectionService,
  LeaderInterval,
} from '@interrex/nestjs';
import { current, Election } from 'interrex';
import { Redis } from 'ioredis';

const [name, folder] = process.argv.slice(2);
const EACH_SECOND = '* * * * * *';
const LIMIT_MS = 60_000; // for a machine under load; nothing is measured
const place = { name: 'billing', url: process.env.REDIS_URL };

const printed = [];
console.log = (...words) => printed.push(words.join(' '));
const errors = [];
const logger = { log() {}, warn() {}, error: (error) => errors.push(String(error)) };

async function until(check) {
  const signal = AbortSignal.timeout(LIMIT_MS);
  while (!(await check())) {
    assert.ok(!signal.aborted, `never true: ${check}\n${[...printed, ...errors].join('\n')}`);
    await sleep(10);
  }
}

function load(file = readdirSync(folder).find((name) => name.endsWith('.js'))) {
  return import(pathToFileURL(`${folder}/${file}`));
}

/** Makes the job in this file due twice a second, instead of once a minute. */
function hurry(file) {
  const text = readFileSync(`${folder}/${file}`, 'utf8');
  writeFileSync(`${folder}/${file}`, text.replace(/\b60_?000\b/, '500'));
}

/** Runs this file in a process of its own. `output` has what it has written so far. */
function start(file, variables) {
  const child = spawn(process.execPath, ['--no-opt', `${folder}/${file}`], {
    env: { ...process.env, ...variables, NO_COLOR: '1' },
  });
  process.once('exit', () => child.kill('SIGKILL'));
  Object.assign(child, { output: '', ended: once(child, 'close') });
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (data) => (child.output += data));
  return child;
}

let app;
let service;

async function boot(module) {
  app = await NestFactory.create(module, { logger, abortOnError: false });
  await app.listen(0, '127.0.0.1');
  service = app.get(LeaderElectionService);
  await service.whenLeader();
}

/** For an example that shows only a part of an application. */
function bootWith({ imports = [], providers = [], controllers = [] }, settings = {}) {
  class Root {}
  // Work that ignores its drain then holds up a handover until the test fails.
  const options = { ...place, ...settings, drainLimit: 10 * LIMIT_MS };
  const roots = [ScheduleModule.forRoot(), LeaderElectionModule.forRoot(options)];
  Module({ imports: [...roots, ...imports], providers, controllers })(Root);
  return boot(Root);
}

async function bills() {
  process.env.INTERREX_URL = process.env.REDIS_URL;
  await boot((await load()).BillingModule);
  await until(async () => (await service.jobs()).length > 0);
  await service.runNow('nightly');
  await until(() => printed.some((line) => line.startsWith('billed')));
}

/** Makes every cron job due each second, and waits until each has finished a tick. */
async function runJobs() {
  const timers = [...app.get(SchedulerRegistry).getCronJobs().values()];
  for (const timer of timers) timer.setTime(new timer.cronTime.constructor(EACH_SECOND));
  const isDone = ({ outcome }) => outcome === 'done';
  await until(async () => (await service.jobs()).filter(isDone).length === timers.length);
}

/** Drains the work of an election or group, and lets it lead again. */
async function handOver(member) {
  await member.setEligible(false);
  await member.setEligible(true);
}

/**
 * The producer adds a fenced job for what is due, also after a handover. On a standby it adds none, and the plain queue still works.
 * `makeDue` stores the reminder of an id, and the ids count from 1. It is due at the time 0.
 */
async function addsReminders(makeDue) {
  const queue = app.get(getQueueToken('emails'));
  const jobOf = async (id) =>
    (await queue.getJobs(['waiting'])).find((job) =>
      new RegExp(`^remind-${id}-0(\\.0+)?$`).test(job.id),
    );
  await makeDue(1);
  await until(() => jobOf(1));
  const { name, opts } = await jobOf(1);
  assert.deepEqual([name, opts.interrex.term], ['remind', service.term]);

  await service.setEligible(false);
  await makeDue(2);
  await queue.add('welcome', {});
  assert.equal(await queue.getWaitingCount(), 2);
  await service.setEligible(true);
  await until(() => jobOf(2));
  assert.equal((await jobOf(2)).opts.interrex.term, service.term);
}

async function pollsTable() {
  await boot((await load('app.module.js')).AppModule);
  const db = app.get((await import('pg')).Pool);
  await addsReminders(() => db.query("INSERT INTO reminders VALUES (DEFAULT, 'ada', 'epoch')"));
  await service.setEligible(false);
  assert.equal((await db.query('SELECT FROM reminders WHERE queued')).rowCount, 2);
  await db.end();
}

/** Three instances of the tutorial's application. The last is `app`. */
async function bootThree() {
  process.env.INTERREX_CANDIDATE = 'true';
  const { BillingModule } = await load();
  const all = [];
  while (all.length < 3) {
    app = await NestFactory.createApplicationContext(BillingModule, {
      logger,
      abortOnError: false,
    });
    all.push(app);
  }
  return all;
}

const closeAll = (all) => Promise.all(all.map((one) => one.close()));

const get = async (path, headers) => fetch(`${await app.getUrl()}/${path}`, { headers });

/** The first update of a status page. */
async function firstEvent(path, headers) {
  let state = '';
  const { body } = await get(path, { accept: 'text/event-stream', ...headers });
  for await (const text of body.pipeThrough(new TextDecoderStream())) {
    if (/^data:.*\n/m.test((state += text))) break;
  }
  return state;
}

/** Each order becomes one job, also through a handover. */
async function feedsOrders() {
  const queue = app.get(getQueueToken('invoices'));
  await until(async () => (await queue.getWaitingCount()) >= 2);
  await handOver(service);
  const added = await queue.getWaitingCount();
  await until(async () => (await queue.getWaitingCount()) >= added + 2);
  for (const { id, name, data } of await queue.getWaiting())
    assert.deepEqual([name, data], ['invoice', { order: Number(id) }]);
}

/** Each entry of the stream becomes one job, also through a handover. */
async function feedsStream() {
  const [queue, redis] = [app.get(getQueueToken('invoices')), new Redis(place.url)];
  for (const order of ['1', '2']) {
    await redis.xadd('orders', '*', 'order', order);
    await until(() => queue.getJob(order));
    assert.deepEqual((await queue.getJob(order)).data, { order });
    await handOver(service);
  }
  await redis.quit();
}

const EFFECTS = {
  async 'README.md: A queue producer in NestJS'() {
    const { Reminders, RemindersModule } = await load('reminders.module.js');
    await boot(RemindersModule);
    const { redis } = app.get(Reminders);
    await addsReminders((id) => redis.zadd('due', 0, id));
    await service.setEligible(false);
    assert.equal(await redis.zcard('due'), 0);
    await redis.quit();
  },

  async 'README.md: A cron job in NestJS'() {
    const { Reminders, RemindersModule } = await load('reminders.module.js');
    const { BillingModule } = await load('billing.module.js');
    class Root {}
    Module({ imports: [RemindersModule, BillingModule] })(Root);
    const all = [];
    while (all.length < 3) {
      all.push(await NestFactory.create(Root, { logger, abortOnError: false }));
      await all.at(-1).listen(0, '127.0.0.1');
    }
    await until(() => printed.length >= 1);
    for (app of all) {
      assert.match(await (await get('status')).text(), /<html/);
      await until(async () => (await firstEvent('status')).includes('"invoices"'));
    }
    const clients = all.map((one) => one.get(Reminders).redis);
    const leader = all.find((one) => one.get(LeaderElectionService).isLeader());
    await leader.close();
    const before = printed.length;
    await until(() => printed.length > before);
    app = { close() {} };
    await closeAll(all.filter((one) => one !== leader));
    for (const client of clients) client.disconnect();
    const ticks = printed.map((line) => Date.parse(line.replace('sending invoices for ', '')));
    assert.deepEqual(ticks, [...new Set(ticks)]);
    for (const tick of ticks) assert.equal(tick % 5000, 0);
  },

  'docs/start/production.md: NestJS': () => bills(),

  async 'docs/start/production-programs.md: A feed in NestJS'() {
    await bills();
    await feedsStream();
  },

  'docs/guides/bull.md: In NestJS': pollsTable,

  'docs/guides/bull-recipes.md: With @nestjs/bull': pollsTable,

  async 'docs/guides/feeds.md: In NestJS'() {
    await boot((await load()).OrdersModule);
    await feedsOrders();
    assert.ok((await (await get('orders/position')).json()).position >= 4);
  },

  async 'docs/start/tutorial.md: 1. See the job run three times'() {
    const all = await bootThree();
    await until(() => printed.filter((line) => line === printed.at(-1)).length >= 3);
    await closeAll(all.slice(0, 2));
  },

  async 'docs/start/tutorial.md: 2. Run each tick once'() {
    const all = await bootThree();
    await until(() => printed.length >= 1);
    let leader;
    await until(() => (leader = all.find((one) => one.get(LeaderElectionService).isLeader())));
    await leader.close();
    const before = printed.length;
    await until(() => printed.length >= before + 2);
    assert.deepEqual(printed, [...new Set(printed)]);
    const others = all.filter((one) => one !== leader);
    app = others.pop();
    await closeAll(others);
  },

  async 'docs/start/tutorial.md: 3. Skip the ticks during a slow run'() {
    const all = await bootThree();
    await until(() => printed.length >= 3);
    // Step 4: a shutdown waits for the run.
    app = { close() {} };
    await closeAll(all);
    assert.match(`${printed.join('\n')}\n`, /^(sending invoices for .*\nsent\n){2,}$/);
  },

  async 'docs/languages/nestjs.md: NestJS'() {
    const { Billing } = await load('billing.js');
    const due = ['a', 'b', 'c'];
    Billing.prototype.due = async () => due.splice(0);
    await boot((await load('app.module.js')).AppModule);
    await runJobs();
    assert.deepEqual(printed, [
      `leading, term ${service.term}`,
      'charging a',
      'charging b',
      'charging c',
    ]);

    // A run that loses its leadership charges no further account.
    const charged = [];
    let signal;
    Billing.prototype.charge = async (account) => {
      charged.push(account);
      const run = current();
      await service.election.stop();
      signal = run.signal;
    };
    due.push('d', 'e');
    await until(() => signal);
    assert.deepEqual([charged, signal.reason.code], [['d'], 'NOT_LEADER']);
    // With retry, that is no error: the tick is left to the next leader.
    const successor = new Election({ ...place, name: 'accounts' }).on('warning', () => {});
    const attempts = [];
    successor.every('invoices', 1000, ({ attempt }) => attempts.push(attempt), { retry: true });
    await successor.start();
    await until(() => attempts.length > 0);
    await successor.stop();
    assert.equal(attempts[0], 2);
  },

  async 'docs/languages/nestjs.md: Configuring the module'() {
    await boot((await load()).AppModule);
    const observer = new Election({ ...place, name: 'accounts', candidate: false });
    await observer.start();
    await until(() => observer.leader?.id === service.id);
    await observer.stop();
  },

  async 'docs/languages/nestjs.md: Partitions'() {
    await bootWith({ imports: [(await load()).ImportsModule] });
    const group = app.get(getPartitionsToken('imports'));
    await until(() => group.owned().length === 64);
    await until(() => group.partitions.every((partition) => group.election(partition).value >= 2));
    const { term } = group.election(0);
    await handOver(group);
    await until(() => group.owns(0) && group.election(0).term > term);
    const checkpoint = group.election(0).value;
    assert.ok(checkpoint >= 2);
    await until(() => group.election(0).value > checkpoint);
  },

  async 'docs/languages/nestjs.md: Health checks'() {
    await bootWith({ imports: [(await load()).HealthModule] });
    const { status, role } = (await (await get('health')).json()).info.election;
    assert.deepEqual([status, role], ['up', 'leader']);
  },

  async 'docs/languages/nestjs.md: Answering errors with an HTTP status'() {
    class Jobs {
      run() {
        return service.runNow('unknown');
      }
    }
    Get('run')(Jobs.prototype, 'run', Object.getOwnPropertyDescriptor(Jobs.prototype, 'run'));
    Controller()(Jobs);
    await bootWith({ imports: [(await load()).ErrorsModule], controllers: [Jobs] });
    const response = await get('run');
    assert.deepEqual([response.status, (await response.json()).code], [503, 'NO_HANDLER']);
    assert.ok(response.headers.has('retry-after'));
  },

  async 'docs/operating/status.md: NestJS'() {
    await boot((await load()).AppModule);
    const login = (text) => ({ authorization: `Basic ${Buffer.from(text).toString('base64')}` });
    async function assertRefused(headers) {
      for (const accept of ['text/html', 'text/event-stream', 'application/json']) {
        const response = await get('ops/leader', { accept, ...headers });
        assert.equal(response.status, 401);
        assert.match(response.headers.get('www-authenticate'), /^Basic realm=/);
      }
    }
    await assertRefused(login('ops:undefined'));
    process.env.STATUS_PASSWORD = '';
    await assertRefused(login('ops:'));

    process.env.STATUS_PASSWORD = 'made-up: grün';
    for (const headers of [{}, login('ops:made-up'), login('other:made-up: grün')])
      await assertRefused(headers);
    const operator = login('ops:made-up: grün');
    assert.match(await (await get('ops/leader', operator)).text(), /<html/);
    const state = await firstEvent('ops/leader', operator);
    assert.match(state, /"name":"billing"/);
    assert.ok(state.includes(`:${process.pid}"`), 'the guard turns the details on, such as labels');
  },

  async 'docs/operating/monitoring.md: A span for each run'() {
    const { context, SpanStatusCode, trace } = await import('@opentelemetry/api');
    const { AsyncLocalStorageContextManager } = await import('@opentelemetry/context-async-hooks');
    const { TracerProvider } = await import('@opentelemetry/sdk-trace');
    const spans = [];
    const collect = { onStart() {}, onEnd: (span) => spans.push(span) };
    context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
    trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [collect] }));
    const tracer = trace.getTracer('application');

    hurry('exports.js');
    const { Exports } = await load();
    Exports.prototype.upload = async () => {
      await sleep(1);
      tracer.startSpan('query').end();
      if (spans.length === 1) throw new Error('the disk is full');
    };
    await tracer.startActiveSpan('startup', () => bootWith({ providers: [Exports] }));
    await until(() => spans.length >= 6);

    const [runs, queries] = ['export', 'query'].map((name) =>
      spans.filter((span) => span.name === name).slice(0, 3),
    );
    const { tick } = runs[0].attributes;
    assert.deepEqual(
      runs.map(({ attributes, status }) => [attributes, status.code]),
      [
        [{ tick, attempt: 1 }, SpanStatusCode.ERROR],
        [{ tick, attempt: 2 }, SpanStatusCode.UNSET],
        [{ tick: tick + 500, attempt: 1 }, SpanStatusCode.UNSET],
      ],
    );
    assert.equal(runs[0].events[0].attributes['exception.message'], 'the disk is full');
    assert.equal(new Set(runs.map((run) => run.spanContext().traceId)).size, 3);
    assert.deepEqual(
      queries.map((query) => query.parentSpanContext.spanId),
      runs.map((run) => run.spanContext().spanId),
    );
    assert.match(errors.pop(), /the disk is full/);
  },

  async 'docs/languages/nestjs.md: An API, a worker and a script'() {
    process.env.INTERREX_URL = place.url;
    hurry('shared.module.js');
    const ticksIn = (output) => output.match(/(?<=^cleaning up to )\d+/gm) ?? [];

    // The worker leads first, so the API has to take over for its own job.
    const worker = start('worker.js', { INTERREX_CANDIDATE: 'true' });
    await until(() => ticksIn(worker.output).length > 0);
    class Reports {
      async send() {
        console.log('reporting');
      }
    }
    const job = LeaderInterval(700, { name: 'report', retry: false });
    const method = Object.getOwnPropertyDescriptor(Reports.prototype, 'send');
    Object.defineProperty(
      Reports.prototype,
      'send',
      Reflect.decorate([job], Reports.prototype, 'send', method),
    );
    class Api {}
    Module({ imports: [(await load('shared.module.js')).SharedModule], providers: [Reports] })(Api);
    // As the page says, Nest 10 cannot refuse a script where @nestjs/microservices is found, as it is in this checkout.
    const undeclared = 'getRpcTargetRegistry' in new ModulesContainer() && start('script.js');
    await boot(Api);
    await until(() => printed.includes('reporting'));
    const [passes, { term }] = [worker.output.split('importing').length, service];

    if (undeclared) {
      assert.deepEqual(await undeclared.ended, [1, null]);
      assert.match(undeclared.output, /run it with INTERREX_CANDIDATE=false/);
    }
    const script = start('script.js', { INTERREX_CANDIDATE: 'false' });
    assert.deepEqual(await script.ended, [0, null], script.output);
    const cleanup = async () => (await service.jobs()).find(({ job }) => job === 'cleanup');
    await until(async () => (await cleanup()).manual?.outcome === 'done');
    assert.deepEqual([ticksIn(script.output), service.term], [[], term]);

    await until(() => worker.output.split('importing').length > passes);
    worker.kill();
    await worker.ended;
    assert.doesNotMatch(worker.output, /ERROR|WARN/);
    // Apart from the manual run, each tick of the shared job has run once, in one program or the other.
    const ticks = ticksIn(worker.output + printed.join('\n')).map(Number);
    const isOffSchedule = (tick, index) => tick !== ticks[0] + 500 * index;
    ticks.splice(ticks.findIndex(isOffSchedule), 1);
    assert.ok(!ticks.some(isOffSchedule), String(ticks));
    assert.ok(ticks.length > ticksIn(worker.output).length);
  },

  async 'docs/guides/calls.md: In NestJS'() {
    const { Prices } = await load();
    await bootWith({ providers: [Prices] });
    app.get(Prices).cache.set('tea', 3);
    const observer = new Election({ ...place, hidden: true });
    await observer.start();
    assert.equal(await observer.ask('Prices.priceOf', ['tea']), 3);
    await observer.stop();
    await assert.rejects(app.get(Prices).priceOf('milk'), { status: 404 });
  },

  async 'docs/guides/leader-work.md: A subscription that restarts when it stalls'() {
    const sockets = [];
    const accept = (socket) => socket.resume().write(`event ${sockets.push(socket)}`);
    createServer(accept).listen('feed.sock').unref();
    await bootWith({ providers: [(await load()).Feed] });
    await until(() => printed.length === 2 && sockets[0].closed);
    assert.deepEqual(printed, ['event 1', 'event 2']);
    assert.match(errors.pop(), /no progress/);
    await handOver(service);
    await until(() => printed.includes('event 3') && sockets[1].closed);
  },

  async 'docs/guides/jobs.md: Cron in NestJS'() {
    await bootWith({ providers: [(await load()).Reports] });
    await runJobs();
    const jobs = new Set(printed.map((line) => line.split(' ', 2)[1]));
    assert.deepEqual([...jobs].sort(), ['five', 'night']);
  },

  async 'docs/guides/schedules.md: A schedule from ConfigService'() {
    writeFileSync('.env', `BACKUP_CRON=${EACH_SECOND}\n`);
    const { BackupsModule } = await load();
    await bootWith({ imports: [BackupsModule] });
    await until(async () => (await service.jobs())[0]?.lastSuccess);
    const [{ job, schedule, lastSuccess }] = await service.jobs();
    assert.deepEqual([job, schedule], ['backup', `${EACH_SECOND} UTC`]);
    assert.ok(printed.includes(`backing up ${lastSuccess}`));

    await app.close();
    process.env.BACKUP_CRON = 'nightly';
    await assert.rejects(bootWith({ imports: [BackupsModule] }), /backup.*nightly/);
    app = { close() {} };
  },

  async 'docs/guides/jobs.md: Periods in NestJS'() {
    await bootWith({ providers: [(await load()).Trash] });
    await until(async () => /^every 3600000 ms \+/.test((await service.jobs())[0]?.schedule));
    await service.runNow('empty');
    await until(() => printed.includes('emptying the trash'));
  },

  async 'docs/start/converting.md: Run a task once per release'() {
    process.env.BUILD_NUMBER = '412';
    await bootWith({ providers: [(await load()).Seeds] });
    await until(async () => (await service.jobs())[0]?.outcome === 'done');
    assert.deepEqual(printed, ['installing the templates of build 412']);
    const { Seeds } = await load();
    const standby = new Election({ ...place, name: 'waiting', candidate: false });
    await standby.start();
    new Seeds(standby).onApplicationBootstrap();
    await standby.stop();
    await sleep(0);
    assert.deepEqual(errors, []);
  },

  async 'nestjs-module/README.md: @interrex/nestjs'() {
    await boot((await load()).AppModule);
    await runJobs();
    assert.equal((await service.jobs())[0].job, 'invoices');
  },
};

assert.ok(name in EFFECTS, `add what "${name}" must do to tests/nest-apps/effects.mjs`);
await EFFECTS[name]();
assert.deepEqual(errors, []);
await app.close();
