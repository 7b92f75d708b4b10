'use strict';
// fenced_add.js URL ours|theirs: adds through a fenced view or the plain queue, as a contender of bench/harness/fenced_add.py.

const { Queue, createPostgresBackend } = require('bullmq');
const { takeTurns } = require('./turns.js');

const [url, side] = process.argv.slice(2);

async function open() {
  const queue = url.startsWith('postgres')
    ? new Queue(
        side,
        { connection: { connectionString: url, migrate: true } },
        createPostgresBackend,
      )
    : new Queue(side, { connection: { url } });
  if (side === 'theirs') return queue;
  const { Election } = require('interrex');
  const election = new Election({ name: 'bench', url, links: 'off', profile: 'steady' });
  await election.start();
  await election.whenLeader();
  return election.fence(queue);
}

const opened = open();

void takeTurns({
  /** The milliseconds of each add. @param {number} count */
  async add(count) {
    const queue = await opened;
    const times = [];
    for (let n = 0; n < count; n++) {
      const began = performance.now();
      await queue.add('remind', { customer: n });
      times.push(performance.now() - began);
    }
    return times;
  },
});
