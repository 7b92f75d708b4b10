'use strict';
// The queue libraries that are fenced, each in a version of its own, as package.json beside this locks them. What differs
// between them in making, reading and closing a queue is known here alone.

const { execFileSync } = require('node:child_process');
const path = require('node:path');

const root = path.join(__dirname, '..', '..', '..');
// One at a time installs them, and only where that has not been done.
execFileSync('flock', [
  path.join(__dirname, 'package-lock.json'),
  path.join(root, 'nestjs-module', 'smoke', 'locked.sh'),
  path.relative(path.join(root, 'nestjs-module', 'smoke'), __dirname),
]);

const { Redis, Cluster } = require('ioredis');
// Loaded on use: its 600 files would be most of a producer's start.
const createClient = (options) => require('redis').createClient(options);

const bullmq = (copy) => {
  const library = require(copy);
  return {
    copy,
    library,
    subpath: 'interrex/bullmq',
    open: (name, connection, options) => new library.Queue(name, { connection, ...options }),
    work: (name, connection, run, options) =>
      new library.Worker(name, run, { connection, ...options }),
  };
};

const bull = (copy) => {
  const Queue = require(copy);
  const open = (name, redis, options) => new Queue(name, { redis: { ...redis }, ...options });
  return {
    copy,
    subpath: 'interrex/bull',
    open,
    work: (name, connection, run, { concurrency = 1, ...options } = {}) => {
      const queue = open(name, connection, options);
      queue.process('*', concurrency, run).catch(() => {});
      return queue;
    },
  };
};

const COPIES = ['bullmq-6', 'bullmq-5', 'bullmq-5-first', 'bull', 'bull-first'];

const load = (copy) => (copy.startsWith('bullmq') ? bullmq(copy) : bull(copy));

module.exports = { COPIES, load, Redis, Cluster, createClient };
