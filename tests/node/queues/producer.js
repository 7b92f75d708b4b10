'use strict';
// One of the producers of rounds.js: while it leads it adds a job for each number, from where the queue ends. SIGUSR2 makes
// it stop itself between the question whether it leads and the add.

const { Election } = require('interrex');
const { load } = require('./libraries.js');

const { copy, port, name, fenced } = JSON.parse(process.argv[2]);
const PACE_MS = 5;
/** Short for many rounds, and kept by a machine that is busy. */
const TIMING = { profile: 'fast', heartbeat: 100, timeout: 800 };
const say = (...words) => process.stdout.write(`${words.join(' ')}\n`);

const { open, subpath } = load(copy);
const { claim, during } = require(subpath);

let stopNext = false;
process.on('SIGUSR2', () => (stopNext = true));
function stopIfAsked() {
  if (!stopNext) return;
  stopNext = false;
  say('stops');
  process.kill(process.pid, 'SIGSTOP');
}

const election = new Election({ name, url: `redis://127.0.0.1:${port}`, ...TIMING });
election.on('error', () => {});
election.on('warning', () => {});
const plain = open(name, { host: '127.0.0.1', port });
plain.on('error', () => {});
// A slot is asked for when the token has been taken and nothing is sent yet.
const queue = fenced ? election.fence(plain, { slot: () => stopIfAsked() }) : plain;

async function produce(leadership) {
  if (fenced) await claim(queue);
  for (let n = (await queue.getWaitingCount()) + 1; leadership.check(); n++) {
    if (!fenced) stopIfAsked();
    await queue.add('number', { n, term: leadership.term });
    await new Promise((resolve) => setTimeout(resolve, PACE_MS));
  }
}

async function main() {
  await election.start();
  say('ready');
  for (;;) {
    const leadership = await election.whenLeader();
    say('leads', leadership.term);
    try {
      await during(leadership, () => produce(leadership));
    } catch (error) {
      if (error.code !== 'FENCED' && error.code !== 'NOT_LEADER') throw error;
      say(error.code);
    }
    // The leadership may be over for Redis before it is here.
    await new Promise((resolve) => setTimeout(resolve, PACE_MS));
  }
}

process.stdin.on('end', () => process.exit()).resume();
void main();
