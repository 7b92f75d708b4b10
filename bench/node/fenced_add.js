'use strict';
// fenced_add.js URL ours|theirs: adds through a fenced view or the plain queue, as a contender of bench/harness/fenced_add.py.

const { Queue, createPostgresBackend } = require('bullmq');
const { takeTurns } = require('./turns.js');

const [url, side] = process.argv.slice(2);

/** @returns {Promise<{ plain: any, fence: () => any }>} */
async function open() {
  /** @type {any} */
  const plain = url.startsWith('postgres')
    ? new Queue(
        side,
        { connection: { connectionString: url, migrate: true } },
        createPostgresBackend,
      )
    : new Queue(side, { connection: { url } });
  if (side === 'theirs') return { plain, fence: () => plain };
  const { Election } = require('interrex');
  const election = new Election({ name: 'bench', url, links: 'off' });
  await election.start();
  await election.whenLeader();
  return { plain, fence: () => election.fence(plain) };
}

const opened = open();

void takeTurns({
  /**
   * The milliseconds of each step.
   *
   * @param {{ steps: number, at_once: number, bulk: number, size: number, is_new_view: boolean }} shape
   */
  async add({ steps, at_once: atOnce, bulk, size, is_new_view: isNewView }) {
    const { plain, fence } = await opened;
    const [kept, text] = [fence(), 'x'.repeat(size)];
    const times = [];
    for (let customer = 0; customer < steps; customer++) {
      const data = size ? { customer, text } : { customer };
      const jobs = Array.from({ length: bulk }, () => ({ name: 'remind', data }));
      const began = performance.now();
      const queue = isNewView ? fence() : kept;
      if (bulk) await queue.addBulk(jobs);
      else if (atOnce === 1) await queue.add('remind', data);
      else await Promise.all(Array.from({ length: atOnce }, () => queue.add('remind', data)));
      times.push(performance.now() - began);
    }
    await plain.drain();
    return times;
  },
});
