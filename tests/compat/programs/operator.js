'use strict';
// A Nest application with locks, calls and a job: operator.js CHECKOUT URL LABEL.
// It reads [action, argument, ...] as JSON lines, and answers each with one line.
const { createRequire } = require('node:module');
const { createInterface } = require('node:readline');

const [tree, url, label] = process.argv.slice(2);
const load = createRequire(`${tree}/nestjs-module/`);
const { Module } = load('@nestjs/common');
const { NestFactory } = load('@nestjs/core');
const { LeaderElectionModule, LeaderElectionService, RunOnLeader } = load('@interrex/nestjs');
const { LeaderScheduler } = load('@interrex/nestjs/schedule');

class Prices {
  async quote(item) {
    if (item === 'nothing') throw new (load('@nestjs/common').NotFoundException)('no such item');
    return { item, by: label };
  }
}
const quote = Object.getOwnPropertyDescriptor(Prices.prototype, 'quote');
Object.defineProperty(
  Prices.prototype,
  'quote',
  Reflect.decorate([RunOnLeader()], Prices.prototype, 'quote', quote),
);

class App {}
const imports = [
  LeaderElectionModule.forRoot({ name: 'shop', url, label, timeout: 5000, candidate: true }),
];
Module({ imports, providers: [Prices, LeaderScheduler] })(App);

async function main() {
  const app = await NestFactory.createApplicationContext(App, { logger: false });
  const { election } = app.get(LeaderElectionService);
  app.get(LeaderScheduler).add('report', '0 0 29 2 *', () => {}, { timeZone: 'UTC', retry: false });
  election.handle('echo', (payload) => [label, payload]);
  await election.whenCaughtUp();
  let release;
  const actions = {
    /** Answers with the lock's term, and keeps the lock; null if it is taken. */
    hold: (key, wait) =>
      new Promise((resolve, reject) => {
        const keep = ({ term }) => (resolve(term), new Promise((end) => (release = end)));
        election.withLock(key, keep, { wait }).then(resolve, reject);
      }),
    release: () => release(),
    tick: async (job, tick) => (await election.runOnce(job, tick, () => {})) !== null,
    quote: (item) =>
      app
        .get(Prices)
        .quote(item)
        .catch((error) => error.getStatus?.() ?? error.message),
    version: () => load('interrex').version,
    close: () => app.close(),
  };
  for await (const line of createInterface({ input: process.stdin })) {
    const [action, ...given] = JSON.parse(line);
    console.log(
      JSON.stringify((await (actions[action] ?? election[action]).apply(election, given)) ?? null),
    );
  }
}

void main();
