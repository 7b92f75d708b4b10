'use strict';
// feed_sources.js REDIS-URL POSTGRES-URL ours|theirs: a feed or a bare loop, as a contender of bench/harness/feed_sources.py.

const { setTimeout: sleep } = require('node:timers/promises');
const { Queue } = require('bullmq');
const { Redis } = require('ioredis');
// @ts-expect-error - the project does not install pg's types
const { Pool } = require('pg');
const { takeTurns } = require('./turns.js');

/** @typedef {{ name: string, table: string | null, after: string, end: string, select: string }} Task */

const [url = '', connectionString, side] = process.argv.slice(2);
const queue = new Queue('events', { connection: { url, db: 1 } });
const redis = new Redis(url);
const pool = new Pool({ connectionString });

/** @returns {Promise<(task: Task) => Promise<void>>} */
async function ours() {
  const { Election } = require('interrex');
  const { feedQueue } = require('interrex/bullmq');
  const { postgresOutbox, redisStream } = require('interrex/sources');
  const election = new Election({ name: 'sources', url, links: 'off', profile: 'steady' });
  await election.start();
  return async ({ name, table, after, end }) => {
    const source = table
      ? postgresOutbox(pool, { table })
      : redisStream(redis, { key: 'orders' }, ({ fields }) => [{ name: 'order', data: fields }]);
    const observer = feedQueue(queue, election, { name, candidate: false }, source);
    await observer.seek(after);
    await observer.stop();
    const running = feedQueue(queue, election, { name }, source);
    while (!`${running.status().position}`.startsWith(end)) await sleep(5);
    await running.stop();
  };
}

/** @param {Task} task */
async function bareStream({ after }) {
  for (let reply; (reply = await redis.xread('COUNT', 500, 'STREAMS', 'orders', after));) {
    const jobs = [];
    for (const [id, [, n, , customer]] of reply[0][1]) {
      jobs.push({ name: 'order', data: { n, customer } });
      after = id;
    }
    await queue.addBulk(jobs);
  }
}

/** @param {Task} task */
async function bareOutbox({ after, select }) {
  for (;;) {
    /** @type {{ rows: { id: string, type: string, payload: unknown }[] }} */
    const { rows } = await pool.query(select.replace('%s', '$1'), [after]);
    if (rows.length === 0) return;
    await queue.addBulk(rows.map(({ type, payload }) => ({ name: type, data: payload })));
    after = rows[rows.length - 1].id;
  }
}

/** @param {Task} task */
const theirs = (task) => (task.table ? bareOutbox(task) : bareStream(task));

async function main() {
  const read = side === 'ours' ? await ours() : theirs;
  await takeTurns({
    async catchUp(task) {
      const begun = performance.now();
      await read(task);
      return (performance.now() - begun) / 1000;
    },
  });
}

void main();
