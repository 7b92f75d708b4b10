'use strict';
// node partitions.js URL COUNT: one member of bench/harness/partitions.py, with an idle handler for each partition that
// it owns. With a count of 0 it leads a single election instead, as the baseline for memory.

const { once } = require('node:events');
const { writeSync } = require('node:fs');
const { Election, Partitions } = require('interrex');

const [url, count] = process.argv.slice(2);
/** @param {string} line */
const say = (line) => writeSync(1, `@${line}\n`);
const now = () => process.hrtime.bigint();
/** @param {{ message: string }} problem */
const complain = ({ message }) => say(`trouble ${now()} ${message}`);

/**
 * @param {string | number} partition
 * @param {import('interrex').Leadership} leadership
 */
async function hold(partition, { draining }) {
  say(`leader ${now()} ${partition}`);
  if (!draining.aborted) await once(draining, 'abort');
}

process.stdin.on('close', () => process.exit()).resume();
say(`starting ${now()}`);
if (count === '0') {
  const election = new Election({ name: 'single', url, profile: 'fast', links: 'off' });
  election.start().then(() => election.lead((leadership) => hold(0, leadership)));
} else {
  const group = new Partitions({
    name: 'bench',
    url,
    profile: 'fast',
    links: 'off',
    partitions: Number(count),
  });
  group.on('revoked', ({ partition, reason }) => say(`defeated ${now()} ${partition} ${reason}`));
  group.on('warning', complain).on('error', complain);
  group.start().then(() =>
    group.run((partition, leadership) => {
      void group.election(partition).value; // as a handler reads its checkpoint
      return hold(partition, leadership);
    }),
  );
}
