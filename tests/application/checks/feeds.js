'use strict';
// The test appends the events and is the queue's only worker, so no fault can make a job run twice.

const assert = require('node:assert/strict');
const { Worker } = require('bullmq');
const { Client } = require('pg');
const { outboxSchema } = require('../../../bindings/node/sources.js');
const { until } = require('../support/instance.js');

const STREAMS = ['orders', 'refunds', 'returns'];
const handled = { orders: [], refunds: [], returns: [] };
let appended = 0;
let database;
let worker;

const ownersOf = (site, stream) =>
  site.journal
    .events('feeding')
    .filter((entry) => entry.stream === stream)
    .map(({ replica }) => replica);

function caughtUp(count) {
  return until(() => STREAMS.every((it) => handled[it].at(-1) >= count), 'all feeds catch up');
}

exports.prepare = async (site) => {
  database = new Client(site.postgres.url);
  await database.connect();
  await database.query('create table stream_events (stream text, n int, primary key (stream, n))');
  await database.query(outboxSchema('outbox'));
  worker = new Worker('events', async ({ name, data }) => void handled[name].push(data.n), {
    connection: { url: site.redis.url },
  });
  worker.on('error', (error) => error.code === 'ECONNREFUSED' || console.error(error)); // an incident stops Redis
  site.closers.push(
    () => worker.close(),
    () => database.end(),
  );
};

exports.clients = [
  async (site) => {
    const n = ++appended;
    await database.query("insert into outbox (type, payload) values ('orders', $1)", [{ n }]);
    await site.redis.command('XADD', 'refunds', '*', 'n', `${n}`);
    await database.query("insert into stream_events values ('returns', $1)", [n]);
    return site.request('GET /feeds');
  },
];

exports.settled = () => caughtUp(appended + 1);
exports.finish = async () => {
  await caughtUp(appended);
  const isEmpty = async () => (await database.query('select from outbox')).rowCount === 0;
  await until(isEmpty, 'the delivered rows are deleted');
};

/** A feed has its own election, so the leader need not be its owner. */
exports.killing = async (site, victim) => {
  for (const stream of STREAMS) {
    const command = 'node_modules/.bin/interrex transfer "$1" --name "$2" --url "$3"';
    const words = [victim.name, `shop.feed.${stream}`, site.redis.url];
    await until(async () => {
      if (ownersOf(site, stream).at(-1) === victim.name) return true;
      // The command gives up after five seconds, which a loaded machine can exceed.
      await site.project.run(command, ...words).catch(console.error);
      return false;
    }, `${victim.name} runs the feed ${stream}`);
  }
  await caughtUp(appended + 1);
};

exports.afterwards = {
  async 'each event becomes one job, in order, although completed jobs are removed'(site, t) {
    const counts = await site.queue('events').getJobCounts();
    assert.deepEqual(
      Object.entries(counts).filter(([, count]) => count > 0),
      [],
    );
    const events = Array.from({ length: appended }, (_, index) => index + 1);
    for (const stream of STREAMS) {
      t.diagnostic(`${stream}: ${appended} events, fed by ${ownersOf(site, stream).join(', ')}`);
      assert.deepEqual(handled[stream], events);
    }
  },
};
