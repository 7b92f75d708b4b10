// The job's body in the Node.js recipes. It writes what it does to the journal, and decides nothing.
import { AsyncLocalStorage } from 'node:async_hooks';
import { appendFileSync, existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { current, Election } from 'interrex';

const { MACHINE, JOBS, BROKER } = process.env;

function note(what, job, tick) {
  appendFileSync('journal', `${what} ${job} ${tick} ${MACHINE} ${Date.now()}\n`);
}

function begin(job, tick) {
  note('start', job, tick);
  if (!existsSync('throw')) return;
  note('threw', job, tick);
  throw new Error('the job throws');
}

/** Lasts long enough for a fault to hit it. */
export async function work(job, tick) {
  begin(job, tick);
  await sleep(100);
  note('end', job, tick);
}

const WRITE = "return redis.call('RPUSH', KEYS[1], ARGV[1])";
let resource;

async function connect() {
  const [{ Redis }, { redis }] = await Promise.all([import('ioredis'), import('interrex/fence')]);
  const client = new Redis(BROKER).on('connect', () => client.stream.unref());
  return (job, tick, token) =>
    redis.run(client, {
      resource: job,
      token,
      script: WRITE,
      keys: [`{${job}}:writes`],
      args: [tick],
    });
}

/** Every fifth run outlasts two periods. It goes on whatever its signal says, and leaves its writes to the fence. */
export async function long(job, tick) {
  const { leadership, signal } = current();
  begin(job, tick);
  const alive = setInterval(() => {}, 1000); // the connection does not keep the process
  const write = await (resource ??= connect());
  for (let steps = (tick / 1000 + Number(job.slice(3))) % 5 ? 1 : 11; steps > 0; steps--) {
    try {
      await write(job, tick, leadership.token);
      note('wrote', job, tick);
    } catch (error) {
      if (error.code !== 'FENCED') throw error;
      note('rejected', job, tick);
    }
    await sleep(200);
    note(signal.aborted ? 'aborted' : 'unaware', job, tick);
  }
  note('end', job, tick);
  clearInterval(alive);
}

/** Stands for what a program does between joining the election and making its schedule. */
export async function prepare() {
  while (existsSync(`late-${MACHINE}`)) await sleep(50);
}

// A late run can't tell its tick from the clock, and the product's own word for it is what is tested.
const asked = new AsyncLocalStorage();
const { runOnce } = Election.prototype;
Election.prototype.runOnce = function (job, tick, fn, options) {
  return runOnce.call(this, job, tick, (run) => asked.run(tick, fn, run), options);
};

/** A run that went round the ledger belongs to the present second. */
export function askedTick() {
  return asked.getStore() ?? Math.floor(Date.now() / 1000) * 1000;
}

let added = 0;

export async function add(term, send) {
  const tick = process.pid * 1e6 + ++added;
  begin('job00', tick);
  const job = await send(`${term}-${tick}`);
  note('end', 'job00', tick);
  return job;
}

/** The timer around a program that the page shows for one tick. Ends at SIGTERM. */
export async function everySecond(call) {
  await prepare();
  let stopping = false;
  process.once('SIGTERM', () => (stopping = true));
  for (let tick = Math.ceil(Date.now() / 1000) * 1000; !stopping; tick += 1000) {
    while (Date.now() < tick && !stopping) await sleep(Math.min(tick - Date.now(), 100));
    if (stopping) return;
    for (const job of JOBS.split(' ')) call(job, tick).catch((error) => console.error(`${error}`));
  }
}
