'use strict';
// node keys.js member|alone URL AMOUNT: the processes of bench/harness/keys.py. Each answers in lines of JSON. Times are
// seconds on the monotonic clock, which all processes share.

const { readFileSync } = require('node:fs');
const { createInterface } = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const { Partitions } = require('interrex');

const [role, url, amount] = process.argv.slice(2);
const group = new Partitions({ name: 'bench', url, profile: 'fast', links: 'off', partitions: 64 });
const now = () => Number(process.hrtime.bigint()) / 1e9;
/** @param {unknown} value */
const say = (value) => console.log(JSON.stringify(value));
/** @param {number} length */
const tenants = (length, first = 0) => Array.from({ length }, (_, i) => `tenant-${first + i}`);

const tasks = { running: 0, startedAt: 0 };

/** @param {string} _key @param {import('interrex').Leadership} leadership */
async function idle(_key, leadership) {
  tasks.running++;
  tasks.startedAt = now();
  leadership.progress();
  await new Promise((resolve) => leadership.draining.addEventListener('abort', resolve));
  tasks.running--;
}

/** AMOUNT is a file with the number of keys; with 0, it runs partitions without keys. Answers each line of input. */
async function member() {
  const count = () => Number(readFileSync(amount, 'utf8'));
  await group.start();
  if (count() > 0) void group.runKeys({ keys: () => tenants(count()) }, idle);
  else void group.run((_, leadership) => idle('', leadership));
  for await (const line of createInterface({ input: process.stdin })) {
    const at = now();
    if (line === 'refresh') await group.refreshKeys();
    say({ ...tasks, at, owned: group.owned().length });
  }
}

/** Seconds until `isDone`, and the longest that the event loop was blocked. @param {() => unknown} begin @param {() => boolean} isDone */
async function measure(begin, isDone) {
  const began = now();
  let [last, blocked] = [began, 0];
  let hasReturned = false;
  void Promise.resolve(begin()).then(() => (hasReturned = true));
  do {
    await sleep(1);
    blocked = Math.max(blocked, now() - last);
    last = now();
  } while (!hasReturned || !isDone());
  return { seconds: last - began, blocked };
}

function heap() {
  globalThis.gc?.();
  return process.memoryUsage().heapUsed;
}

/** One process starts AMOUNT keys, lists them again, replaces a tenth, and stops. */
async function alone() {
  const count = Number(amount);
  /** @type {string[]} */
  let keys = [];
  /** @param {string[]} next */
  const list = (next) =>
    measure(
      () => ((keys = next), group.refreshKeys()),
      () => tasks.running === next.length,
    );
  await group.start();
  void group.runKeys({ keys: () => keys, refresh: 3_600_000 }, idle);
  while (group.owned().length < 64) await sleep(10);
  await list(tenants(2000, count * 2)); // for the compiler
  await list([]);
  const [all, replaced] = [tenants(count), tenants(count, count / 10)];
  const before = heap();
  const start = await list(all);
  const bytes = heap() - before;
  const [same, churn] = [await list(all), await list(replaced)];
  const stop = await measure(
    () => group.stop(),
    () => tasks.running === 0,
  );
  say({ bytes, start, same, churn, stop });
}

void (role === 'member' ? member() : alone());
