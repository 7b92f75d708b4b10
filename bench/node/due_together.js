'use strict';
// One of three replicas whose jobs are all due at TICK. It answers each line of input with its runs so far and its peak memory.
//   due_together.js URL interrex|bullmq|bullmq-every JOBS WORK-MS TICK REPLICA

const { createInterface } = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const { dailyAt } = require('./daily.js');

const [url, kind] = process.argv.slice(2);
const [count, workMs, tick, replica] = process.argv.slice(4).map(Number);
const pattern = dailyAt(tick);
/** @type {number[]} */
const ran = [];
let lastMs = 0;

/** @param {number} tenant @param {{ signal?: AbortSignal }} [run] */
async function work(tenant, run) {
  if (workMs > 0) await sleep(workMs, null, { signal: run?.signal });
  ran.push(tenant);
  lastMs = Date.now() - tick;
}

async function startOurs() {
  const { Election } = require('interrex');
  const election = new Election({ name: 'digests', url, profile: 'steady', links: 'off' });
  for (let tenant = 0; tenant < count; tenant++)
    election.every(`digest:${tenant}`, pattern, (run) => work(tenant, run), {
      timeZone: 'UTC',
      retry: true,
    });
  await election.start();
}

async function startBullMq() {
  const { Queue, Worker } = require('bullmq');
  const connection = { url };
  const queue = new Queue('digests', { connection });
  const schedule =
    kind === 'bullmq' ? { pattern, tz: 'UTC' } : { every: 86_400_000, startDate: tick };
  for (let tenant = replica; tenant < count; tenant += 3) {
    const template = { data: { tenant }, opts: { attempts: 3, removeOnComplete: true } };
    await queue.upsertJobScheduler(`digest-${tenant}`, schedule, template);
  }
  // Interrex has all lasting jobs in progress at once, so the three workers together may too.
  const concurrency = workMs > 0 ? Math.ceil(count / 3) : 100;
  /** @type {import('bullmq').Processor} BullMQ makes a signal only for a function that takes one. */
  const run =
    workMs > 0
      ? (job, _, signal) => work(job.data.tenant, { signal })
      : (job) => work(job.data.tenant);
  await new Worker('digests', run, { connection, concurrency }).waitUntilReady();
}

async function main() {
  await (kind === 'interrex' ? startOurs() : startBullMq());
  createInterface({ input: process.stdin })
    .on('line', () => {
      console.log(JSON.stringify({ ran, lastMs, peakMb: process.resourceUsage().maxRSS / 1024 }));
    })
    .on('close', () => process.exit());
}

void main();
