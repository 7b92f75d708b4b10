'use strict';
// An application that writes orders to a stream, feeds them to a queue, works on them and runs a long scheduled job, all on one
// Redis behind Sentinel. It prints what happens as lines of JSON, and winds down on SIGUSR2, as instance.py does.

const { setTimeout: sleep } = require('node:timers/promises');
const { Queue, Worker } = require('bullmq');
const { Election } = require('interrex');
const { feedQueue } = require('interrex/bullmq');
const { redisStream } = require('interrex/sources');
const { Redis } = require('ioredis');

const { id, url, sentinelPorts } = JSON.parse(process.argv[2]);
const report = (event, value) => console.log(JSON.stringify([event, value]));
const warn = ({ message }) => console.error(message);
let isEnding = false;
process.once('SIGUSR2', () => (isEnding = true));

const sentinels = sentinelPorts.map((port) => ({ host: '127.0.0.1', port }));
const connection = { sentinels, name: 'main' };
const redis = new Redis(connection).on('error', warn);
const queue = new Queue('invoices', { connection }).on('error', warn);
const election = new Election({ name: 'billing', url, profile: 'steady', links: 'off' });
election.on('error', warn).on('warning', warn);

const toJobs = ({ fields }) => [{ name: 'invoice', data: fields }];
const source = redisStream(redis, { key: 'orders' }, toJobs);
feedQueue(queue, election, { name: 'orders' }, source);

// Jobs take a while, so that some end during the outage.
async function invoice({ data }) {
  report('ran', data.order);
  await sleep(200);
}
new Worker('invoices', invoice, { connection, concurrency: 10 }).on('error', warn);

async function longRun({ signal }) {
  report('began', id);
  while (!isEnding && !signal.aborted) await sleep(50);
  if (signal.aborted) report('aborted', id);
}
election.every('report', 1000, longRun, { overlap: 'skip', retry: false });

async function write() {
  for (let n = 0; !isEnding; n++) {
    const order = `${id}-${n}`;
    await redis.xadd('orders', '*', 'order', order).then(
      () => report('acknowledged', order),
      () => report('refused', order),
    );
    await sleep(50);
  }
  report('ended', id);
}
election.start().then(write);
