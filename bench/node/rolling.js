'use strict';
// node rolling.js URL TAKEOVER: one peer of bench/harness/rolling.py. It publishes each number that comes on stdin, and
// stops at SIGTERM. It reports its value before it reports that it has caught up.

const { writeSync } = require('node:fs');
const { createInterface } = require('node:readline');
const { Election } = require('interrex');

const [url, takeover] = process.argv.slice(2);
const election = new Election({
  name: 'bench',
  url,
  takeover: takeover === 'safe' ? 'safe' : 'fast',
});
/** @param {string} line */
const say = (line) => writeSync(1, `@${line}\n`);
const now = () => process.hrtime.bigint();

election.on('elected', () => say(`leader ${now()} 0`));
election.on('defeated', ({ reason }) => say(`defeated ${now()} 0 ${reason}`));
election.on('value', ({ value }) => say(`value ${value}`));
election.on('warning', () => {}).on('error', () => {});
election.start();
election.whenCaughtUp().then(() => say('caught-up'));

createInterface(process.stdin)
  .on('line', (line) => election.publish(Number(line)))
  .on('close', () => process.exit());
process.on('SIGTERM', () => {
  say(`stopping ${now()}`);
  election.stop().then(() => process.exit());
});
