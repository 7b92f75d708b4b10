'use strict';
// A member that uses its leadership only on request: idle.js CHECKOUT SETTINGS_AS_JSON.
// It reads [action] as JSON lines, and answers each with one line.
const { createRequire } = require('node:module');
const { createInterface } = require('node:readline');

const { Election } = createRequire(`${process.argv[2]}/`)('interrex');
const election = new Election({ name: 'shop', links: 'off', ...JSON.parse(process.argv[3]) });

const ACTIONS = {
  isLeader: () => election.isLeader(),
  shown: () => election.toJSON(),
  metas: () => election.members().map(({ meta }) => meta),
};

async function main() {
  await election.start();
  for await (const line of createInterface({ input: process.stdin }))
    console.log(JSON.stringify(ACTIONS[JSON.parse(line)[0]]()));
  await election.stop();
}

void main();
