'use strict';
// node checkpoints.js URL COUNT PERIOD_MS: the member of bench/harness/checkpoints.py. Each partition's handler awaits one
// checkpoint per period.

const { writeSync } = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');
const { Partitions } = require('interrex');

const [url, count, periodMs] = process.argv.slice(2);
/** @param {string} kind @param {unknown[]} words */
const say = (kind, ...words) =>
  writeSync(1, `@${kind} ${process.hrtime.bigint()} ${words.join(' ')}\n`);
/** @param {{ message: string }} problem */
const complain = ({ message }) => say('trouble', message);

process.stdin.on('close', () => process.exit()).resume();
const group = new Partitions({
  name: 'bench',
  url,
  profile: 'fast',
  links: 'off',
  partitions: Number(count),
});
group.on('revoked', ({ partition, reason }) => say('defeated', partition, reason));
group.on('warning', complain).on('error', complain);
group.start().then(() =>
  group.run(async (partition, { draining }) => {
    say('leader', partition);
    for (let offset = 0; !draining.aborted; offset++) {
      const period = sleep(Number(periodMs));
      await group
        .election(partition)
        .publish(String(offset))
        .then(
          () => say('written', partition),
          () => say('refused', partition),
        );
      await period;
    }
  }),
);
