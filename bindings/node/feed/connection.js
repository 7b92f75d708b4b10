'use strict';
// Sends a feed's requests over the queue's client, and over a spare connection while that client does not lead to the primary.
// Making the client reconnect instead would resend the application's commands, which can double a job. The feed's own are safe
// to repeat.

const { clearTimeout, setTimeout } = require('node:timers'); // taken now, before a test fakes them
const { databaseOf } = require('../common/redis-database.js');
const { ANSWER_MS } = require('./reach.js');

/** @typedef {(client: any) => Promise<any>} Request */

const CONNECTING = ['close', 'reconnecting', 'connecting', 'connect'];
/** Soon enough for the spare to answer before the feed counts as failing. */
const SILENT_MS = 3000;
const SPARE_ANSWER_MS = 10_000;
/** Longer than an idle feed waits between two reads. */
const SPARE_IDLE_MS = 18_000;
const RETRY_MS = 1000;
const SPARE_SETTINGS = {
  retryStrategy: null,
  sentinelRetryStrategy: null,
  reconnectOnError: null,
  disconnectTimeout: 0,
};
const NO_ANSWER = Symbol('no answer');

/** Whether a former primary has refused the request. @param {any} error */
const isDemotion = (error) =>
  /\b(READONLY|MASTERDOWN|MOVED \d+)\b|read only replica/.test(error?.message);

/** @param {unknown} error */
const unlessDemotion = (error) => (isDemotion(error) ? NO_ANSWER : Promise.reject(error));
/** @param {Promise<any>} answer */
const pendingIfDemoted = (answer) =>
  answer.catch((error) => (isDemotion(error) ? new Promise(() => {}) : answer));

/** @param {number} ms @param {Promise<any>} answer @returns {Promise<any>} */
function within(ms, answer) {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, ms, NO_ANSWER).unref();
    void answer.then(resolve, reject).then(() => clearTimeout(timer));
  });
}

/** A copy of the queue's client, which closes at its first failure or when it is idle. */
class Spare {
  isClosed = false;
  #client;
  #ready;
  #pending = 0;
  /** It may have been connected before a further failover. */
  #hasAnswered = false;
  /** @type {NodeJS.Timeout | undefined} */
  #idle;

  /** @param {any} original */
  constructor(original) {
    // BullMQ's adapter and ioredis disagree on the arguments for a cluster. The adapters of other drivers ignore them.
    const client = original.isCluster
      ? original.duplicate()
      : original.duplicate({ ...SPARE_SETTINGS, db: databaseOf(original) });
    this.#client = client;
    this.#ready = new Promise((resolve, reject) => {
      client.once('ready', resolve);
      client.once('close', reject);
      client.on('error', reject); // the queue reports an outage
      if (client.status === 'wait') client.connect().catch(reject);
    });
  }

  /** Rejects only if Redis refuses the request itself. @param {Request} request */
  async send(request) {
    clearTimeout(this.#idle);
    this.#pending++;
    let answer = NO_ANSWER;
    try {
      const sent = this.#ready.then(
        () => request(this.#client),
        () => NO_ANSWER,
      );
      answer = await within(this.#hasAnswered ? SILENT_MS : SPARE_ANSWER_MS, sent);
      this.#hasAnswered = true;
    } catch (error) {
      if (this.#hasAnswered && isDemotion(error)) return NO_ANSWER;
      // Only ioredis marks the server's errors.
      const isOtherDriver = typeof this.#client.getBuiltinCommands !== 'function';
      if (isOtherDriver ? this.#client.status === 'ready' : Object(error).name === 'ReplyError')
        throw error;
    } finally {
      if (answer === NO_ANSWER) this.close();
      else if (--this.#pending === 0)
        this.#idle = setTimeout(() => this.close(), SPARE_IDLE_MS).unref();
    }
    return answer;
  }

  close() {
    if (!this.isClosed) this.#client.disconnect();
    this.isClosed = true;
  }
}

class Connection {
  #client;
  /** @type {Promise<void> | undefined} */
  #ready;
  /** From an overdue request or a former primary's refusal, until the client gets another answer. */
  #isBypassed = false;
  /** @type {Spare | undefined} */
  #spare;
  #releases = 0;

  /** @param {any} client */
  constructor(client) {
    this.#client = client;
  }

  /** @param {Request} request */
  async send(request) {
    const [releases, deadline] = [this.#releases, performance.now() + ANSWER_MS];
    let direct;
    if (!this.#isBypassed) {
      const answer = await within(SILENT_MS, (direct = this.#sendDirectly(request))).catch(
        unlessDemotion,
      );
      if (answer !== NO_ANSWER) return answer;
      this.#isBypassed = true;
    }
    const isWanted = () => releases === this.#releases && performance.now() < deadline;
    while (isWanted() && this.#client.status !== 'end') {
      if (!this.#spare || this.#spare.isClosed) this.#spare = new Spare(this.#client);
      const spare = this.#spare.send(request);
      let answer = await (direct ? Promise.race([pendingIfDemoted(direct), spare]) : spare);
      if (answer === NO_ANSWER)
        answer = await within(RETRY_MS, pendingIfDemoted((direct ??= this.#sendDirectly(request))));
      if (answer !== NO_ANSWER) return answer;
    }
    return direct ?? this.#sendDirectly(request);
  }

  /** Closes the spare, which would keep the process alive. The present requests open no other. */
  release() {
    this.#releases++;
    this.#spare?.close();
  }

  /** @param {Request} request */
  async #sendDirectly(request) {
    // A command in ioredis's offline queue would keep queue.close() waiting for the server.
    if (CONNECTING.includes(this.#client.status)) {
      await (this.#ready ??= new Promise((resolve) => this.#client.once('ready', resolve)));
      this.#ready = undefined;
    }
    try {
      const answer = await request(this.#client);
      this.#isBypassed = false;
      return answer;
    } catch (error) {
      this.#isBypassed = isDemotion(error);
      throw error;
    }
  }
}

module.exports = { Connection };
