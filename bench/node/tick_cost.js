'use strict';
// What runOnce costs with so many recorded jobs: `tick_cost.js URL JOBS SAMPLES`. Prints one line of JSON, and then leads
// without work until its input ends.

const { once } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');
const { Election } = require('interrex');

const [jobs, samples] = [Number(process.argv[3]), Number(process.argv[4])];
const election = new Election({ name: 'bench', url: String(process.argv[2]), profile: 'fast' });

/** @param {number} job @param {number} tick */
async function tickMs(job, tick) {
  const begun = performance.now();
  const ran = await election.runOnce(`job-${job}`, tick, async () => {});
  if (ran === null) throw new Error(`tick ${tick} of job ${job} did not run`);
  return performance.now() - begun;
}

/** @param {number} tick */
async function roundMs(tick) {
  let sum = 0;
  for (let job = 0; job < jobs; job++) sum += await tickMs(job, tick);
  return sum;
}

async function main() {
  await election.start();
  await tickMs(0, 1); // waits for the leadership
  const [first, again] = [await roundMs(2), await roundMs(3)];
  const single = [];
  for (let sample = 0; sample < samples; sample++) {
    await sleep(2); // a scheduler's tick finds the connection idle
    single.push(await tickMs((sample * 7919) % jobs, 4 + sample));
  }
  console.log(JSON.stringify({ first, again, single }));
  await once(process.stdin.resume(), 'end');
  await election.stop();
}

void main();
