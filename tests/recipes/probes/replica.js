'use strict';
// replica.js JOURNAL OPTIONS [QUEUE-URL]: a steady replica with a leader's task, a job, a lock, a feed and twelve keys.
// A second feed has the defaults, and only adds its positions to the queue `exact`.
// Each appends `WORK LABEL TERM SECONDS` as it goes on, with the monotonic time. It ends with its input.

const { appendFileSync } = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');
const { Queue } = require('bullmq');
const { Election, Partitions } = require('interrex');
const { feedQueue } = require('interrex/bullmq');

const options = { profile: 'steady', ...JSON.parse(process.argv[3]) };
const election = new Election({ name: 'shop', ...options });
const group = new Partitions({ name: 'tenants', partitions: 12, ...options });
const queue = new Queue('events', { connection: { url: process.argv[4] ?? options.url } });
const report = ({ message }) => console.error(options.label, message);
for (const each of [election, group, queue]) each.on('error', report);

// The time is read before the check, so a freeze between them cannot look like an overlap.
function note(work, leadership) {
  const seconds = Number(process.hrtime.bigint()) / 1e9;
  if (!leadership.check()) return;
  appendFileSync(process.argv[2], `${work} ${options.label} ${leadership.term} ${seconds}\n`);
}

async function keepWorking(work, leadership) {
  while (!leadership.signal.aborted && !leadership.draining.aborted) {
    note(work, leadership);
    await sleep(100);
  }
}

async function main() {
  await Promise.all([election.start(), group.start()]);
  void election.lead((leadership) => keepWorking('leader', leadership));
  election.every('job', 1000, ({ leadership }) => note('job', leadership), { retry: false });
  // By default two owners may read the source, and only their writes are kept apart.
  const feed = { name: 'feed', takeover: 'safe' };
  feedQueue(queue, election, feed, async function* ({ after = 0, signal, leadership }) {
    for (let position = after + 1; ; position++) {
      yield { position, jobs: [{ name: 'event', data: position }] };
      note('feed', leadership);
      await sleep(100, null, { signal });
    }
  });
  const exact = new Queue('exact', queue.opts).on('error', report);
  feedQueue(exact, election, { name: 'exact' }, async function* ({ after = 0, signal }) {
    for (let position = after + 1; ; position++) {
      yield { position, jobs: [{ name: 'event', data: position }] };
      await sleep(100, null, { signal });
    }
  });
  const keys = () => Array.from({ length: 12 }, (_, index) => `key:${index}`);
  void group.runKeys({ keys }, (key, leadership) => {
    leadership.progress();
    return keepWorking(key, leadership);
  });
  for (;;) {
    await election
      .withLock('lock', (lock) => keepWorking('lock', lock), { wait: 60_000 })
      .catch(report);
    await sleep(100);
  }
}

process.stdin.on('end', () => process.exit()).resume();
void main();
