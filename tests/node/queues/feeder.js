'use strict';
// An instance with two feeds of one Redis Stream: redisStream for BullMQ, and the recipe of 0.5 for Bull.

const { Election } = require('interrex');
const { redisStream } = require('interrex/sources');
const { streamRecipe } = require('../support/recipes-0.5.js');
const { Redis, load } = require('./libraries.js');

const connection = { host: '127.0.0.1', port: Number(process.env.PORT) };
const election = new Election({
  name: 'shop',
  redis: connection,
  profile: 'fast',
  label: `${process.pid}`,
});
election.on('error', () => {}).on('warning', ({ message }) => console.log(message));
const redis = new Redis({ ...connection, lazyConnect: true });

const toJobs = ({ fields }) => [{ name: 'order', data: { fields: ['n', fields.n] } }];
const sources = {
  'bullmq-6': redisStream(redis, { key: 'orders' }, toJobs),
  bull: streamRecipe(redis),
};

for (const [name, source] of Object.entries(sources)) {
  const { open, subpath } = load(name);
  const queue = open(name, connection, { defaultJobOptions: { removeOnComplete: true } });
  queue.on('error', () => {});
  require(subpath).feedQueue(queue, election, { name, maxRestartDelay: 500 }, source);
}
process.once('SIGTERM', () => election.stop().then(() => process.exit(0)));
election.start().then(() => console.log('started'));
