'use strict';
// A Nest application with feeds and supervised work: worker.js CHECKOUT SETTINGS_AS_JSON.
// It reads [action, argument, ...] as JSON lines, and answers each with one line.
const assert = require('node:assert/strict');
const { realpathSync } = require('node:fs');
const { createRequire } = require('node:module');
const { createInterface } = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');

const tree = realpathSync(process.argv[2]);
const { work = [], ...options } = JSON.parse(process.argv[3]);
const load = createRequire(`${tree}/nestjs-module/`);
assert.ok(load.resolve('interrex').startsWith(`${tree}/bindings/`), 'another checkout was loaded');
const { Module } = load('@nestjs/common');
const { NestFactory } = load('@nestjs/core');
const { LeaderElectionModule, LeaderElectionService, WhileLeader } = load('@interrex/nestjs');

let failing = null;
class Work {}
for (const name of work) {
  const value = async (leadership) => {
    while (!leadership.draining.aborted) {
      if (failing === name) throw new Error('no disk');
      leadership.progress();
      await sleep(100);
    }
  };
  const decorator = WhileLeader({ maxRestartDelay: 250, resignAfter: Infinity });
  Object.defineProperty(
    Work.prototype,
    name,
    Reflect.decorate([decorator], Work.prototype, name, {
      value,
      configurable: true,
      writable: true,
    }),
  );
}

class App {}
const imports = [
  LeaderElectionModule.forRoot({ name: 'shop', links: 'off', candidate: true, ...options }),
];
Module({ imports, providers: [Work] })(App);

/** One feed for each type of position, with the positions of its events. */
const POSITIONS = {
  number: (n) => n,
  string: (n) => `Zürich:${n}`,
  bigint: (n) => 2n ** 63n + BigInt(n),
};

/** The source has `count` events. A position that comes back changed starts it over, which the queue shows. */
function openFeed(queue, election, name, count) {
  const positions = Array.from({ length: count }, (_, n) => POSITIONS[name](n));
  return load('interrex/bullmq').feedQueue(queue, election, { name }, async function* ({ after }) {
    for (let n = positions.indexOf(after) + 1; n < count; n++)
      yield { position: positions[n], jobs: [{ name, data: { n } }] };
  });
}

async function main() {
  const app = await NestFactory.createApplicationContext(App, { logger: false });
  const { election } = app.get(LeaderElectionService);
  await election.whenCaughtUp();
  let queue, feeds, lock;
  const passes = [];
  const actions = {
    produce: () =>
      void election.poll('due', 100, async () => {
        const began = Date.now();
        await sleep(50);
        passes.push([began, Date.now()]);
      }),
    passes: () => passes,
    schedule: (name, period) => void election.every(name, period, () => {}, { retry: false }),
    feed(port, count) {
      queue = new (load('bullmq').Queue)('mail', { connection: { host: '127.0.0.1', port } });
      feeds = Object.keys(POSITIONS).map((name) => openFeed(queue, election, name, count));
    },
    feeds: () =>
      feeds
        .map((feed) => feed.status())
        .map(({ owner, position }) => [owner?.label ?? owner, typeof position]),
    queued: async () => (await queue.getWaiting()).map(({ name, data }) => [name, data.n]),
    /** Answers with the run's `lastSuccess`, or with the error that it was told to throw. */
    async tick(tick, error) {
      let seen;
      const run = ({ lastSuccess }) => {
        if (error) throw new Error(error);
        seen = lastSuccess;
      };
      return election.runOnce('export', tick, run).then(
        () => seen,
        ({ message }) => message,
      );
    },
    fail: (name) => (failing = name),
    /** Answers with the lock's term, and keeps the lock until it is lost; null if it is taken. */
    hold: (key, wait) =>
      new Promise((resolve, reject) => {
        const keep = (held) => {
          resolve((lock = held).term);
          return new Promise((end) => held.signal.addEventListener('abort', end));
        };
        election.withLock(key, keep, { wait }).then(resolve, reject);
      }),
    holds: () => lock.check(),
    get: (property) => election[property],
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
