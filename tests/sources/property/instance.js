'use strict';
// Runs feeds for trial.js: instance.js URL. Each has a stream and a queue of its own name. It reads [number, action, name, ...] as
// JSON lines, and answers [number, result]. instance.py does the same.

const crypto = require('node:crypto');

// Finding two entries with the same digest takes a second, so it is imitated. The library takes this function when it is loaded.
const { hash } = crypto;
crypto.hash = (algorithm, text, encoding) =>
  hash(algorithm, `${text}`.replace(/^.* value \d+=(.*)=/, '$1 value '), encoding);

const { createInterface } = require('node:readline');
const { Queue } = require('bullmq');
const { Election } = require('interrex');
const { feedQueue } = require('interrex/bullmq');
const { redisStream } = require('interrex/sources');
const { Redis } = require('ioredis');

/** A failover wakes no blocking read, so shorter ones save the trial most of its time. */
const BLOCK_MS = 200;

const url = process.argv[2];
const election = new Election({ name: 'shop', url, links: 'off', profile: 'steady' });
const connection = new Redis(url);
const toJobs = ({ id, fields }) => [{ name: 'event', data: { entry: `${id} ${fields.value}` } }];

/** Counts the source's calls, and the waits that follow a page, by which the trial knows that it has come to rest. */
class Site {
  #seen = { waits: 0, calls: 0, failedCall: 0 };
  #warnings = [];
  #yielded;
  #name;
  #queue;
  #feed;

  constructor(name) {
    [this.#name, this.#queue] = [name, new Queue(name, { connection })];
  }

  start() {
    const redis = new Redis(url, { lazyConnect: true });
    redis.duplicate = (settings) => {
      const own = new Redis(url, settings);
      let hasRead = false;
      own.multi = () => ((hasRead = true), Redis.prototype.multi.call(own));
      own.xread = (...words) => {
        // An idle source waits several times between two pages, and only a page shows a replaced stream.
        if (hasRead) this.#seen.waits++;
        hasRead = false;
        return own.call('XREAD', ...words.with(words.indexOf('BLOCK') + 1, BLOCK_MS));
      };
      return own;
    };
    const source = redisStream(redis, { key: this.#name }, toJobs);
    const options = { name: this.#name, maxWaiting: 10, requirePosition: false };
    this.#feed = feedQueue(this.#queue, election, options, (it) => this.#watch(source(it)));
  }

  async *#watch(items) {
    const call = ++this.#seen.calls;
    this.#yielded = undefined;
    try {
      for await (const item of items) {
        this.#yielded = item.position;
        yield item;
      }
    } catch (error) {
      // The feed reports a stop after a further read of its own.
      this.#seen.failedCall = call - 1;
      throw error;
    }
  }

  state() {
    const { isFull, isOwner, isStopped, lastError, position } = this.#feed.status();
    const isStored = (this.#yielded ?? position) === position;
    const error = lastError?.message;
    return { ...this.#seen, isFull, isStored, error, stop: isOwner && isStopped && error };
  }

  stop = () => this.#feed?.stop();
  seek = (position) => this.#feed.seek(position ?? undefined);
  warn = (message) => this.#warnings.push(message);
  warnings = () => this.#warnings.splice(0);
}

async function main() {
  const sites = {};
  election.on('warning', ({ feed, message }) => sites[feed]?.warn(message));
  await election.start();
  createInterface(process.stdin)
    .on('close', () => process.exit())
    .on('line', async (line) => {
      const [number, action, name, ...given] = JSON.parse(line);
      console.log(
        JSON.stringify([number, await (sites[name] ??= new Site(name))[action](...given)]),
      );
    });
}

void main();
