'use strict';
// leader.js ROUND: the trial's leader in Node.js or Nest. It writes what it does as lines of JSON.

const { execFile, fork } = require('node:child_process');
const cluster = require('node:cluster');
const { writeSync } = require('node:fs');
const http = require('node:http');
const { setTimeout: sleep } = require('node:timers/promises');
const { promisify } = require('node:util');
const { Election } = require('interrex');

const round = JSON.parse(process.argv[2]);
const say = (what, more) => void writeSync(1, `${JSON.stringify({ what, ...more })}\n`);

async function job(locks, run) {
  const { tick, signal } = run;
  const step = round.hasChild
    ? () => promisify(execFile)('sleep', [`${round.stepMs / 1000}`], { signal })
    : () => sleep(round.stepMs, null, { signal });
  say('begin', { tick });
  let done = 0;
  for (let item = 0; item < round.steps; item++) {
    if (round.watchesDrain && run.leadership.draining.aborted) return;
    if (!round.takesLocks) done += await step().then(() => 1);
    // As a job does that logs an item's error and goes on.
    else if (await locks.withLock(`item ${item}`, step).catch(() => null)) done++;
  }
  if (done === round.steps) say('end', { tick, isLate: signal.aborted });
}

async function plain() {
  const election = new Election(round.options);
  election.every('job', round.periodMs, (run) => job(election, run), { retry: true });
  const server = http.createServer().listen(0, '127.0.0.1').unref();
  const handle = (then) => process.on('SIGTERM', () => (say('handler'), then()));
  if (round.handler === 'exits') handle(() => server.close(() => process.exit(0)));
  if (round.handler === 'stops') handle(() => election.stop().then(() => process.exit(0)));
  if (round.handler === 'signal-exit') require('signal-exit').onExit(() => say('handler'));
  await election.start();
}

async function nest() {
  const { Injectable, Module } = require('@nestjs/common');
  const { NestFactory } = require('@nestjs/core');
  const {
    LeaderElectionModule,
    LeaderElectionService,
    LeaderInterval,
  } = require('@interrex/nestjs');
  class Jobs {
    async run(run) {
      await job(app.get(LeaderElectionService), run);
    }

    onApplicationShutdown() {
      say('handler');
    }
  }
  const decorators = [LeaderInterval(round.periodMs, { name: 'job', retry: true, passRun: true })];
  const method = Object.getOwnPropertyDescriptor(Jobs.prototype, 'run');
  Object.defineProperty(
    Jobs.prototype,
    'run',
    Reflect.decorate(decorators, Jobs.prototype, 'run', method),
  );
  Injectable()(Jobs);
  class App {}
  const elections = LeaderElectionModule.forRoot({ ...round.options, candidate: true });
  Module({ imports: [elections], providers: [Jobs] })(App);
  const app = await NestFactory.createApplicationContext(App, { logger: false });
  if (round.handler === 'hooks') app.enableShutdownHooks();
}

if (round.parent === 'cluster' && cluster.isPrimary) cluster.fork();
else if (round.parent === 'forwards' && !process.send) {
  const child = fork(__filename, process.argv.slice(2));
  process.on('SIGTERM', () => child.kill('SIGTERM'));
} else void (round.language === 'Nest' ? nest() : plain());
