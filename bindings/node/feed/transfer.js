'use strict';
// Moves the items of one call of a source into the queue. One write is in flight at a time, and whatever is read meanwhile
// makes the next one, so a backlog is batched and a live event waits for no timer. It never retries: the next call does.

const { randomUUID } = require('node:crypto');
const { clearTimeout, setTimeout } = require('node:timers'); // taken now, before a test fakes them
const { setImmediate: nextTurn } = require('node:timers/promises');
const { refusal } = require('../common/arguments.js');
const { WRITE } = require('../supervision/current.js');
const { failure } = require('../supervision/interruption.js');
const { onAbort } = require('../common/signals.js');
const { Checkpoints, checkpointsOf } = require('./checkpoints.js');
const { History, histories } = require('./history.js');
const { checkItem, timeOf } = require('./item.js');
const { ANY, Order } = require('./order.js');
const { decode, describe, encode, toJson } = require('./position.js');
const { FeedStop } = require('./stop.js');

/** @import { Leadership } from '../index.js' */
/** @import { Activity } from './activity.js' */
/** @import { Derived } from './checkpoints.js' */
/** @import { Reach } from './reach.js' */
/** @import { Report } from './report.js' */
/** @import { Entry, Stop, Store, Stored } from './store-types.js' */
/** @import { FeedItem, FeedPosition, FeedSource } from './types.js' */
/**
 * @typedef {object} Parts - what the transfers of one feed share
 * @property {Store} store
 * @property {Reach} reach
 * @property {Report} report
 * @property {Activity} activity
 * @property {Derived} derived
 * @property {number} maxWaiting
 * @property {boolean | undefined} requirePosition
 * @property {(kind: string, text: string) => void} warnOnce - the text follows "the source of the feed"
 */

/** A batch ends at any of these, so that it holds Redis up for milliseconds only. */
const BATCH_MAX = 100;
const BATCH_BYTES = 2 ** 20;
/** Larger items fill a batch before there are `BATCH_MAX` of them. */
const TURN_BYTES = BATCH_BYTES / BATCH_MAX;
/** How often an idle feed reviews its source, and a full one looks for room. */
const IDLE_POLL_MS = 1000;
const FULL_POLL_MS = 100;
/** An idle feed looks for a seek or a loss of data ever more rarely, but after so many reviews at most. */
const REVIEWS_PER_READ_MAX = 16;
/** How long an aborted source has to end. */
const CLOSE_MS = 1000;

/** After 1, 2, 4 and 8 idle reviews too. @param {number} reviews */
const isReadDue = (reviews) =>
  REVIEWS_PER_READ_MAX % reviews === 0 || reviews % REVIEWS_PER_READ_MAX === 0;

const emptyBatch = () => ({ entries: /** @type {Entry[]} */ ([]), jobs: 0, bytes: 0, at: NaN });

class Transfer {
  /** The source has returned, and so holds no subscription. */
  isClosed = false;
  /** @type {Stop | undefined} An item was out of order. */
  stop;
  #parts;
  #order;
  #checkpoints;
  #history;
  #stored;
  #leadership;
  #controller = new AbortController();
  #batch = emptyBatch();
  #jobsInFlight = 0;
  /** Since the last write, or the last reason to look. */
  #reviews = 0;
  /** @type {{ error?: unknown } | null} How the source has ended. */
  #end = null;
  #wakeReader = () => {};
  #wakeWriter = () => {};

  /** @param {Parts} parts @param {Stored} stored @param {Leadership} leadership */
  constructor(parts, stored, leadership) {
    this.#parts = parts;
    this.#stored = stored;
    this.#order = new Order(decode(stored.position), stored.digest);
    this.#leadership = leadership;
    this.#checkpoints = new Checkpoints(
      parts.store,
      () => this.#appendCheckpoints(),
      parts.derived.at(stored.stamp),
    );
    checkpointsOf.set(leadership, this.#checkpoints);
    this.#history = new History(stored, parts.requirePosition);
    histories.set(leadership, this.#history);
  }

  /** Reads the stored position now, instead of at the next poll. */
  look() {
    this.#reviews = 0;
    this.#wakeWriter();
  }

  /**
   * After `moved`, the stored position is no longer this transfer's.
   *
   * @param {FeedSource} source @returns {Promise<'ended' | 'drained' | 'moved'>}
   */
  async run(source) {
    const { draining } = this.#leadership;
    const forget = onAbort(draining, () => this.#abort(draining.reason));
    void this.#read(source)
      .then(
        () => (this.#end = {}),
        (error) => (this.#end = { error }),
      )
      .then(() => {
        this.isClosed = true;
        this.#wakeWriter();
      });
    try {
      return await this.#write();
    } finally {
      forget();
      this.#abort();
      if (!this.isClosed) await this.#pause(CLOSE_MS);
    }
  }

  /** @param {unknown} [reason] */
  #abort(reason) {
    this.#controller.abort(reason);
    this.#batch = emptyBatch();
    this.#wakeReader();
    this.#wakeWriter();
  }

  // ---- reading ---------------------------------------------------------------------------------

  /** @param {FeedSource} source */
  async #read(source) {
    const { signal } = this.#controller;
    const after = this.#order.position;
    // After a seek to "now", the source must be asked at once where that is, even if the queue is full.
    let isEarly = this.#stored.seek > 0 && this.#stored.digest === ANY;
    if (!isEarly) await this.#room();
    if (signal.aborted) return;
    const items = await source({ after, signal, leadership: this.#leadership });
    if (!(Symbol.asyncIterator in Object(items) || Symbol.iterator in Object(items)))
      throw refusal("the source's result", items, 'iterable: write an `async function*`', '');
    for await (const item of items) {
      if (signal.aborted) return;
      this.#parts.activity.noteItem();
      try {
        const entry = await this.#prepare(item);
        if (isEarly && entry.jobs.length > 0) await this.#room();
        isEarly = false;
        if (signal.aborted) return;
        this.#append(item, entry);
      } catch (error) {
        // The writer is told now, because the source's clean-up may wait for its signal.
        this.#end = { error };
        this.#wakeWriter();
        throw error;
      }
      this.#wakeWriter();
      if (!this.#hasRoom()) await this.#room();
      else if (this.#hasUsedTurn()) await nextTurn();
      if (signal.aborted) return;
    }
  }

  /** @param {FeedItem} item */
  async #prepare(item) {
    let position;
    try {
      if (item?.position === undefined)
        throw refusal('the item', item, 'an object { position, jobs }', 'object');
      position = encode(item.position);
      checkItem(item);
      return await this.#parts.store.prepare(position, item.jobs, this.#leadership.token);
    } catch (error) {
      if (!position)
        throw failure(`the item after ${describe(this.#order.position)} is refused`, error);
      const refused = failure(`the item at ${describe(item.position)} is refused`, error);
      // A restart would read past it, so its place in the order is what counts.
      if (!this.#order.follows(item.position)) throw this.#stopAt(item.position);
      throw Object.assign(refused, { feedPosition: item.position });
    }
  }

  /** @param {FeedItem} item @param {Entry} entry */
  #append(item, entry) {
    const { activity, warnOnce } = this.#parts;
    this.#history.check(item);
    entry.isStart = entry.jobs.length === 0 && item.at == null && this.#order.isAtStart;
    entry.checkpoints = this.#checkpoints.take(item.position);
    const verdict = this.#order.admit(item);
    if (verdict === 'disordered') throw this.#stopAt(item.position);
    if (verdict === 'unmoved') activity.noteIdle();
    if (verdict === 'redelivered') {
      entry = { ...entry, jobs: [], bytes: 0, count: undefined };
      warnOnce(
        'redelivery',
        `has delivered the event at ${describe(item.position)} again, which gets no second job. If that was ` +
          'another event, give each item a position of its own',
      );
    }
    const batch = this.#batch;
    batch.entries.push(entry);
    batch.jobs += entry.jobs.length;
    batch.bytes += entry.bytes;
    if (item.at == null) return;
    batch.at = timeOf(item.at);
    if (Number.isNaN(batch.at))
      warnOnce(
        'at',
        "gives no lag: an item's `at` must be a Date, Unix milliseconds or an ISO 8601 string",
      );
  }

  /** An item would pass through the application's code, which does not expect the stored position again. */
  #appendCheckpoints() {
    const { position } = this.#order;
    const checkpoints = position === undefined ? '' : this.#checkpoints.take(position);
    if (!checkpoints || this.#controller.signal.aborted) return;
    this.#batch.entries.push({ position: encode(position), jobs: [], bytes: 0, checkpoints });
    this.#wakeWriter();
  }

  /** @param {FeedPosition} position */
  #stopAt(position) {
    const cause =
      `the item at ${describe(position)} is refused: it does not follow ${describe(this.#order.position)}. Make the ` +
      'source yield only what comes after its starting position, and give each item a position of its own. The ' +
      'refused event gets a job only if you then seek to a position before it';
    this.stop = { cause, position: toJson(position), advice: 'To skip the refused event' };
    return new FeedStop(cause);
  }

  /** A large batch must not hold up the application, or the write that is on its way. */
  #hasUsedTurn() {
    const { entries } = this.#batch;
    const last = entries.at(-1);
    return last !== undefined && (entries.length % BATCH_MAX === 0 || last.bytes >= TURN_BYTES);
  }

  #hasRoom() {
    const { entries, jobs, bytes } = this.#batch;
    return (
      Math.max(entries.length, jobs) < (this.#parts.store.batchMax ?? BATCH_MAX) &&
      bytes < BATCH_BYTES &&
      this.#stored.waiting + this.#jobsInFlight + jobs < this.#parts.maxWaiting
    );
  }

  async #room() {
    while (!this.#hasRoom() && !this.#controller.signal.aborted)
      await new Promise((resolve) => (this.#wakeReader = () => resolve(null)));
  }

  // ---- writing ---------------------------------------------------------------------------------

  async #write() {
    const { activity, maxWaiting, report } = this.#parts;
    for (;;) {
      const isFull = this.#stored.waiting >= maxWaiting;
      report.note({ isFull, untakenAt: this.#stored.untakenAt });
      if (isFull) preventStall(this.#leadership); // waiting for the workers is no stall
      if (this.#batch.entries.length === 0 && !this.#end) activity.review(isFull);
      if (this.#batch.entries.length === 0 && !this.#end && !this.#controller.signal.aborted)
        await this.#pause(isFull ? FULL_POLL_MS : IDLE_POLL_MS);
      if (this.#controller.signal.aborted) return 'drained';
      // What the source gave before its end or its error is written first.
      if (this.#batch.entries.length === 0 && this.#end) {
        if ('error' in this.#end) throw this.#end.error;
        return 'ended';
      }
      if (this.#batch.entries.length > 0 || isFull) this.#reviews = 0;
      else if (!isReadDue(++this.#reviews)) continue;
      if (!(await this.#exchange())) return 'moved';
      report.noteRunning();
      this.#wakeReader();
    }
  }

  /** Writes the batch, or only reads if it is empty. False if another write has come between. */
  async #exchange() {
    const { activity, reach, report, store } = this.#parts;
    const { entries, jobs, at } = this.#batch;
    const leadership = this.#leadership;
    const before = this.#stored;
    if (entries.length === 0) {
      this.#stored = await reach.answer(store.read(leadership.token), leadership);
      return this.#stored.stamp === before.stamp;
    }
    const stamp = randomUUID();
    const batch = { entries, digest: this.#order.digest, stop: JSON.stringify(this.stop) ?? '' };
    const request = store.write(batch, stamp, before.stamp, leadership.token);
    this.#batch = emptyBatch();
    this.#jobsInFlight = jobs;
    this.#wakeReader();
    const stored = (this.#stored = await reach.answer(request, leadership, { isWrite: true }));
    this.#jobsInFlight = 0;
    if (stored.stamp !== stamp) return false;
    for (const { position, count } of entries) {
      if (stored.cause && position === stored.refused) break;
      count?.();
    }
    report.noteStored(stored, leadership.term);
    if (stored.cause) {
      const feedPosition = decode(stored.refused);
      const text = `a job at ${describe(feedPosition)} is refused: ${stored.cause}`;
      throw Object.assign(new Error(text), { feedPosition });
    }
    report.noteProgress();
    if (stored.events > before.events) activity.noteEvents(at);
    preventStall(leadership);
    return true;
  }

  /** @param {number} ms */
  #pause(ms) {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, ms).unref();
      this.#wakeWriter = () => {
        clearTimeout(timer);
        resolve(null);
      };
    });
  }
}

/** Restarts `progressTimeout`, without passing for the source's report that it is idle. @param {Leadership} leadership */
function preventStall(leadership) {
  Reflect.apply(leadership.progress, leadership, [WRITE]);
}

module.exports = { IDLE_POLL_MS, Transfer, preventStall };
