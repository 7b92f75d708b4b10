'use strict';
// feed_fleet.js URL COUNT PROFILE: an instance with that many feeds, each from its own Redis Stream. It stops when its input ends, and
// prints its number of warnings and errors, and its peak resident kilobytes.

const { once } = require('node:events');
const { Queue } = require('bullmq');
const { Election } = require('interrex');
const { feedQueue } = require('interrex/bullmq');
const { redisStream } = require('interrex/sources');
const { Redis } = require('ioredis');

/** @param {any} [profile] */
async function main(url = '', count = '', profile) {
  let warnings = 0;
  const election = new Election({ name: 'fleet', url, links: 'off', profile });
  election.on('warning', () => warnings++).on('error', () => warnings++);
  const queue = new Queue('events', { connection: { url } });
  const redis = new Redis(url, { lazyConnect: true });
  for (let n = 0; n < Number(count); n++) {
    const key = `orders-${n}`;
    feedQueue(
      queue,
      election,
      { name: key },
      redisStream(redis, { key }, ({ id }) => [{ name: key, data: id }]),
    );
  }
  await election.start();
  console.log('started');
  await once(process.stdin.resume(), 'end');
  await election.stop();
  await queue.close();
  console.log(warnings, process.resourceUsage().maxRSS);
}

void main(...process.argv.slice(2));
