'use strict';
// node calls.js serve|echo|time|flood URL [AMOUNT]: the processes of bench/harness/calls.py. Each answers in a line of JSON.

const { once } = require('node:events');
const { createInterface } = require('node:readline');
const { Election } = require('interrex');
const { Redis } = require('ioredis');

const [role, url, amount] = process.argv.slice(2);
const PAYLOAD = { region: 'eu', item: 'x'.repeat(64) };
const WARM_UP = 3000;
const OPEN_CALLS = 512;

const election = new Election({ name: 'bench', url, links: 'off', candidate: role === 'serve' });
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

/** One exchange at a time, in turns, so that both kinds meet the same load. */
async function time() {
  /** @type {Map<number, (payload: unknown) => void>} */
  const open = new Map();
  const publisher = await subscribe('replies', ({ id, payload }) => {
    open.get(id)?.(payload);
    open.delete(id);
  });
  await election.start();
  /** @type {Record<string, (id: number) => Promise<unknown>>} */
  const kinds = {
    call: () => election.ask('echo', PAYLOAD),
    bare: (id) =>
      new Promise((resolve) => {
        open.set(id, resolve);
        void publisher.publish('requests', JSON.stringify({ id, payload: PAYLOAD }));
      }),
  };
  /** @type {Record<string, number[]>} */
  const micros = { call: [], bare: [] };
  for (let i = -WARM_UP; i < Number(amount); i++) {
    for (const [kind, exchange] of Object.entries(kinds)) {
      const began = performance.now();
      await exchange(i);
      if (i >= 0) micros[kind].push(Math.round((performance.now() - began) * 1000));
    }
  }
  say(micros);
}

/** Says each second how many calls have ended so far. */
async function flood() {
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
const ROLES = { serve, echo, time, flood };
ROLES[role]().then(() => process.stdout.write('', () => process.exit()));
