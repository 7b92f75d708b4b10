'use strict';
// node calls.js URL serve|echo|ours|theirs|flood: the processes of bench/harness/calls.py. Each answers in a line of JSON.

const { once } = require('node:events');
const { createInterface } = require('node:readline');
const { Redis } = require('ioredis');
const { takeTurns } = require('./turns.js');

const [url, role] = process.argv.slice(2);
const PAYLOAD = { region: 'eu', item: 'x'.repeat(64) };
const OPEN_CALLS = 512;

function open() {
  const { Election } = require('interrex'); // never in the rival's processes
  const candidate = role === 'serve';
  return new Election({ name: 'bench', url, profile: 'steady', links: 'off', candidate });
}

/** @param {unknown} value */
const say = (value) => console.log(JSON.stringify(value));

/** The bare exchange: JSON over two channels. @param {string} channel @param {(message: any, publisher: Redis) => void} listener */
async function subscribe(channel, listener) {
  const [publisher, subscriber] = [new Redis(url), new Redis(url)];
  subscriber.on('message', (_, text) => listener(JSON.parse(text), publisher));
  await subscriber.subscribe(channel);
  return publisher;
}

/** Answers each line of input with the number of leaderships lost. */
async function serve() {
  const election = open();
  let lost = 0;
  election.on('defeated', () => lost++);
  election.handle('echo', (payload) => payload);
  await election.start();
  await election.whenLeader();
  const input = createInterface({ input: process.stdin }).on('line', () => say(lost));
  await once(input, 'close');
}

/** Apart from the leader, whose AsyncLocalStorage would slow its promises. */
async function echo() {
  await subscribe('requests', (message, to) => to.publish('replies', JSON.stringify(message)));
  say('subscribed');
  await once(process.stdin.resume(), 'close');
}

/** Answers with the microseconds of each exchange, one at a time. @param {(id: number) => Promise<unknown>} exchange */
function contend(exchange) {
  return takeTurns({
    async time(count) {
      const micros = [];
      for (let id = 0; id < count; id++) {
        const began = performance.now();
        await exchange(id);
        micros.push(Math.round((performance.now() - began) * 1000));
      }
      return micros;
    },
  });
}

async function ours() {
  const election = open();
  await election.start();
  await contend(() => election.ask('echo', PAYLOAD));
}

async function theirs() {
  /** @type {Map<number, (payload: unknown) => void>} */
  const waiting = new Map();
  const publisher = await subscribe('replies', ({ id, payload }) => {
    waiting.get(id)?.(payload);
    waiting.delete(id);
  });
  await contend(
    (id) =>
      new Promise((resolve) => {
        waiting.set(id, resolve);
        void publisher.publish('requests', JSON.stringify({ id, payload: PAYLOAD }));
      }),
  );
}

/** Says each second how many calls have ended so far. */
async function flood() {
  const election = open();
  const counts = { answered: 0, failed: 0 };
  await election.start();
  for (let i = 0; i < OPEN_CALLS; i++) {
    void (async () => {
      for (;;) {
        await election.ask('echo', PAYLOAD).then(
          () => counts.answered++,
          () => counts.failed++,
        );
      }
    })();
  }
  setInterval(() => say(counts), 1000);
  await once(process.stdin.resume(), 'close');
}

/** @type {Record<string, () => Promise<void>>} */
const ROLES = { serve, echo, ours, theirs, flood };
ROLES[role]().then(() => process.stdout.write('', () => process.exit()));
