'use strict';
// A Nest application with a daily job, on a clock that each line of input sets: daily_cron.js CHECKOUT CATCH-UP URL NOW.
// It says "started", "leads" once it has looked for missed ticks, and "ran" or "at" with the time.

const { createRequire } = require('node:module');
const { createInterface } = require('node:readline');

const [tree, mode, url, first] = process.argv.slice(2);
const load = createRequire(`${tree}/package.json`);
const catchUp = mode === 'true';
let now = first;
Date.now = () => Date.parse(now);

// The cron's own timer, the only one of hours, fires when the clock is set.
const HOUR_MS = 3_600_000;
const timers = [];
const { setTimeout: realTimeout } = globalThis;
globalThis.setTimeout = (callback, ms, ...rest) => {
  if (ms > HOUR_MS) timers.push(callback);
  return realTimeout(callback, ms, ...rest);
};

load('reflect-metadata');
const { Injectable, Module } = load('@nestjs/common');
const { NestFactory } = load('@nestjs/core');
const { ScheduleModule, SchedulerRegistry } = load('@nestjs/schedule');
const { LeaderElectionModule, LeaderElectionService } = load('@interrex/nestjs');
const { LeaderCron } = load('@interrex/nestjs/schedule');

let finished;
class Jobs {}
function job(name, value, options = {}) {
  const descriptor = { value, configurable: true, writable: true };
  const decorate = LeaderCron('0 0 * * *', {
    name,
    retry: false,
    catchUp,
    timeZone: 'UTC',
    ...options,
  });
  decorate(Jobs.prototype, name, descriptor);
  Object.defineProperty(Jobs.prototype, name, descriptor);
}
job('daily', async () => console.log('ran', now));
// As in cron.js, these queue behind the check for a missed tick and behind its run.
const MARKERS = [`first marker ${process.pid}`, `second marker ${process.pid}`];
for (const name of MARKERS) job(name, async () => finished(), { disabled: true });
Injectable()(Jobs);

class Shop {}
const election = LeaderElectionModule.forRoot({
  name: 'shop',
  url,
  timeout: 5000,
  candidate: true,
});
Module({ imports: [ScheduleModule.forRoot(), election], providers: [Jobs] })(Shop);

async function lead(application) {
  await application.get(LeaderElectionService).whenLeader();
  await new Promise(setImmediate);
  for (const name of MARKERS) {
    await new Promise((resolve) => {
      finished = resolve;
      application.get(SchedulerRegistry).getCronJob(name).fireOnTick();
    });
  }
  console.log('leads');
}

async function main() {
  const application = await NestFactory.createApplicationContext(Shop, { logger: ['error'] });
  lead(application);
  await application.get(LeaderElectionService).election.start();
  console.log('started');
  for await (now of createInterface(process.stdin)) {
    for (const fire of timers.splice(0)) fire();
    await new Promise(setImmediate);
    console.log('at', now);
  }
  await application.close();
  process.exit();
}

main();
