'use strict';
// Boots a Nest application at a fixed time and prints which cron jobs it caught up on: cron.js CHECKOUT URL NOW.

const { createRequire } = require('node:module');

const [tree, url, now] = process.argv.slice(2);
const load = createRequire(`${tree}/package.json`);
Date.now = () => Date.parse(now);

load('reflect-metadata');
const { Injectable, Module } = load('@nestjs/common');
const { NestFactory } = load('@nestjs/core');
const { ScheduleModule, SchedulerRegistry } = load('@nestjs/schedule');
const { LeaderElectionModule, LeaderElectionService } = load('@interrex/nestjs');
const { LeaderCron } = load('@interrex/nestjs/schedule');

const ran = [];
let finished;
class Jobs {}
function job(name, rule, value, options = {}) {
  const descriptor = { value, configurable: true, writable: true };
  const decorate = LeaderCron(rule, {
    name,
    retry: false,
    catchUp: true,
    timeZone: 'UTC',
    ...options,
  });
  decorate(Jobs.prototype, name, descriptor);
  Object.defineProperty(Jobs.prototype, name, descriptor);
}
job('daily', '0 0 * * *', async () => ran.push('daily'));
job('yearly', '0 0 1 1 *', async () => ran.push('yearly'));
// Jobs take turns at the tick record. The first marker queues behind the checks for missed ticks, and the second behind
// the ticks which those checks fire, so no sleep is needed to know that a job did not run.
const MARKERS = ['first marker', 'second marker'];
for (const name of MARKERS) job(name, '0 0 * * *', async () => finished(), { disabled: true });
Injectable()(Jobs);

class Shop {}
const election = LeaderElectionModule.forRoot({
  name: 'shop',
  url,
  timeout: 5000,
  candidate: true,
});
Module({ imports: [ScheduleModule.forRoot(), election], providers: [Jobs] })(Shop);

async function main() {
  const application = await NestFactory.createApplicationContext(Shop, { logger: ['error'] });
  await application.get(LeaderElectionService).whenLeader();
  await new Promise(setImmediate);
  for (const name of MARKERS) {
    await new Promise((resolve) => {
      finished = resolve;
      application.get(SchedulerRegistry).getCronJob(name).fireOnTick();
    });
  }
  await application.close();
  console.log(JSON.stringify(ran.sort()));
}

main();
