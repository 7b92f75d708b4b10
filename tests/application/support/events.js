'use strict';
// Both ends of a feed: numbered events in a Redis Stream, and a worker for the jobs that they become.

const assert = require('node:assert/strict');
const { Worker } = require('bullmq');
const { until } = require('./instance.js');

class Events {
  count = 0;
  handled = [];
  #worker;

  constructor(redis, stream, queue = stream) {
    Object.assign(this, { redis, stream, queue });
  }

  async append(count = 1) {
    while (count-- > 0) await this.redis.command('XADD', this.stream, '*', 'n', `${++this.count}`);
  }

  startWorker() {
    const handle = async ({ data }) => void this.handled.push(Number(data.n));
    this.#worker = new Worker(this.queue, handle, { connection: { url: this.redis.url } });
  }

  stopWorker() {
    return this.#worker?.close();
  }

  /** Waits for the first `count` events, each of which must have had one job, in order. */
  async delivered(count = this.count) {
    await until(() => this.handled.includes(count), `event ${count} of ${this.stream} has its job`);
    assert.deepEqual(
      this.handled,
      this.handled.map((_, index) => index + 1),
    );
  }
}

module.exports = { Events };
