'use strict';
// pod.js JOURNAL OPTIONS TICK: a replica of the default set-up, and every kind of work in progress. Each piece of work writes
// one line for tests/support/work_journal.py as it begins, and then only waits, so that no period of its own adds to a failover.

const { once } = require('node:events');
const { appendFileSync } = require('node:fs');
const { Queue } = require('bullmq');
const { Election, Partitions } = require('interrex');
const { feedQueue } = require('interrex/bullmq');
const { dailyAt } = require('./daily.js');

const options = { profile: 'steady', successor: 'newest', ...JSON.parse(process.argv[3]) };
const election = new Election({ name: 'shop', ...options });
const group = new Partitions({ name: 'tenants', partitions: 12, ...options });
const queue = new Queue('events', { connection: { url: options.url } });

/** @param {string} name @param {import('interrex').Leadership} leadership */
async function work(name, leadership) {
  const seconds = Number(process.hrtime.bigint()) / 1e9;
  appendFileSync(process.argv[2], `${name} ${options.label} ${leadership.term} ${seconds}\n`);
  leadership.progress();
  if (!leadership.draining.aborted) await once(leadership.draining, 'abort');
}

async function main() {
  const daily = dailyAt(Number(process.argv[4]));
  election.every('job', daily, ({ leadership }) => work('job', leadership), {
    timeZone: 'UTC',
    retry: true,
  });
  feedQueue(queue, election, { name: 'feed' }, async function* ({ after = 0, leadership }) {
    yield { position: Number(after) + 1, jobs: [{ name: 'event', data: {} }] };
    await work('feed', leadership);
  });
  await Promise.all([election.start(), group.start()]);
  const keys = () => Array.from({ length: 12 }, (_, index) => `key:${index}`);
  await Promise.all([
    election.lead((leadership) => work('leader', leadership)),
    election
      .withLock('lock', (lock) => work('lock', lock), { wait: Infinity })
      .catch((error) => {
        if (error.code !== 'LOST') throw error;
      }),
    group.runKeys({ keys }, work),
  ]);
}

process.stdin.on('end', () => process.exit()).resume();
void main();
