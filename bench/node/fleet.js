'use strict';
// Many members of one election in one process, speaking member.js's lines.
//
//     node fleet.js URL MEMBERS
//
// They start at SIGUSR2, and stop at SIGTERM.

const { Election } = require('interrex');

const [url, count] = process.argv.slice(2);
const now = () => process.hrtime.bigint();

/** @param {...(string | number | bigint)} words */
const say = (...words) => process.stdout.write(`@${words.join(' ')}\n`);

const members = Array.from({ length: Number(count) }, (_, index) => {
  const member = new Election({ name: 'fleet', url, profile: 'fast', links: 'off' });
  member.on('elected', () => say('leader', now(), index));
  member.on('defeated', ({ reason }) => say('defeated', now(), index, reason));
  member.on('warning', (error) => say('trouble', now(), error.message));
  member.on('error', (error) => say('trouble', now(), error.message));
  return member;
});

process.on('SIGUSR2', async () => {
  await Promise.all(members.map((member) => member.start()));
  say('started');
});
process.on('SIGTERM', async () => {
  await Promise.all(members.map((member) => member.stop()));
  process.exit(0);
});
process.stdin.on('data', () => say('answer', now(), members.filter((it) => it.isLeader()).length));
process.stdin.on('end', () => process.exit(0));
