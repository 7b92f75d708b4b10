'use strict';
// One Nest instance with many daily jobs, each at its own time. It answers each line of input with its figures since the last.
//   scheduler.js URL JOBS interrex|cron

const { monitorEventLoopDelay } = require('node:perf_hooks');
const { createInterface } = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const need = require('node:module').createRequire(`${__dirname}/../../nestjs-module/package.json`);

const [url, count, kind] = process.argv.slice(2);
const ZONES = [
  'UTC',
  'Europe/Vienna',
  'America/New_York',
  'Asia/Tokyo',
  'Asia/Kolkata',
  'Australia/Sydney',
  'America/Sao_Paulo',
];

/** @param {NodeJS.CpuUsage} since */
function cpuMs(since) {
  const { user, system } = process.cpuUsage(since);
  return (user + system) / 1000;
}

async function untilIdle() {
  for (;;) {
    const since = process.cpuUsage();
    await sleep(1000);
    if (cpuMs(since) < 60) return;
  }
}

/** @param {(cronTime: string, timeZone: string, index: number) => void} add */
function addJobs(add) {
  for (let i = 0; i < Number(count); i++)
    add(`${i % 60} ${Math.floor(i / 60) % 24} * * *`, ZONES[i % ZONES.length], i);
}

/** Loads no Interrex, whose CPU time would count as the rival's. */
async function theirs() {
  const { CronJob } = need('cron');
  const since = process.cpuUsage();
  addJobs((cronTime, timeZone) => CronJob.from({ cronTime, timeZone, onTick() {}, start: true }));
  await untilIdle();
  createInterface({ input: process.stdin })
    .on('line', () => console.log(JSON.stringify({ cpu: cpuMs(since) })))
    .on('close', () => process.exit());
}

async function ours() {
  const { Module } = need('@nestjs/common');
  const { NestFactory } = need('@nestjs/core');
  const { LeaderElectionModule, LeaderElectionService } = need('@interrex/nestjs');
  const { LeaderScheduler } = need('@interrex/nestjs/schedule');
  class Application {}
  const imports = [
    LeaderElectionModule.forRoot({ name: 'digests', url, profile: 'fast', candidate: true }),
  ];
  Module({ imports, providers: [LeaderScheduler] })(Application);
  const app = await NestFactory.createApplicationContext(Application, { logger: false });
  const [service, scheduler] = [app.get(LeaderElectionService), app.get(LeaderScheduler)];
  let since = process.cpuUsage();
  addJobs((cronTime, timeZone, i) =>
    scheduler.add(`digest:${i}`, cronTime, () => {}, { timeZone, overlap: 'skip', retry: false }),
  );
  const delays = monitorEventLoopDelay({ resolution: 10 });
  for await (const line of createInterface({ input: process.stdin })) {
    if (line === 'resign') await service.resign();
    await untilIdle();
    const figures = { cpu: cpuMs(since), block: delays.max / 1e6, leads: service.isLeader() };
    const recorded = (await service.jobs()).length;
    delays.enable();
    await sleep(50);
    delays.reset();
    since = process.cpuUsage();
    console.log(JSON.stringify({ ...figures, recorded }));
  }
  process.exit();
}

void (kind === 'cron' ? theirs() : ours());
