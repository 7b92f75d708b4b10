'use strict';
// Reads a stream of KurrentDB in pages. A subscription only ends the wait for the next page, because it is silent about
// truncation, a soft delete and a server that has gone back.

const { clearTimeout, setTimeout } = require('node:timers'); // taken now, before a test fakes them
const { FeedStop } = require('../feed/stop.js');
const { failure } = require('../supervision/interruption.js');
const { abortedOr } = require('../common/signals.js');
const { IDLE_MS, bounded } = require('./common.js');

/** @import { Logged } from './kurrent-all.js' */
/** @import { KurrentEvent } from './stream-types.js' */
/** @typedef {{ entry: KurrentEvent, event?: KurrentEvent }} Resolved `entry` is in this stream, and is the event or a link to it. */

const PAGE = 500;
/** A follower that lags would seem to have gone back. */
const LEADER = { requiresLeader: true };

class KurrentReader {
  #client;
  #stream;
  #signal;
  /** @type {any} */
  #subscription;
  /** @type {unknown} Why the subscription failed. */
  #error;
  #hasNews = false;
  #wake = () => {};

  /** @param {any} client @param {string} stream @param {AbortSignal} signal */
  constructor(client, stream, signal) {
    this.#client = client;
    this.#stream = stream;
    this.#signal = signal;
    this.who = `the KurrentDB stream ${JSON.stringify(stream)}`;
  }

  /** It includes that revision, and is null if there is no such stream. @param {bigint} revision */
  page(revision) {
    this.#hasNews = false;
    const fromRevision = revision < 0n ? 'start' : revision;
    return this.#ask(() => this.#read({ fromRevision, maxCount: PAGE, resolveLinkTos: true }));
  }

  async lastRevision() {
    const options = { fromRevision: 'end', direction: 'backwards', maxCount: 1 };
    return (await this.#ask(() => this.#read(options)))?.[0]?.entry.revision;
  }

  /** The last entry whose event was created before that time, by bisection. @param {number} ms */
  async lastBefore(ms) {
    let found;
    for (let [low, high] = [0n, (await this.lastRevision()) ?? -1n]; low <= high;) {
      const fromRevision = (low + high) / 2n;
      const options = { fromRevision, maxCount: 1, resolveLinkTos: true };
      const [next] = (await this.#ask(() => this.#read(options))) ?? [];
      if (next && Number((next.event ?? next.entry).created) < ms)
        [found, low] = [next.entry, next.entry.revision + 1n];
      else high = fromRevision - 1n;
    }
    return found;
  }

  /** Events of `$all`, with links unresolved. @param {object} options */
  async all(options) {
    const page = await this.#ask(() => this.#read(options));
    return (page ?? []).map(({ entry }) => /** @type {Logged} */ (entry));
  }

  /**
   * The positions no longer tell what was delivered, but the time up to which the feed was complete does.
   *
   * @param {string} problem @param {number | null | undefined} completeAt
   * @param {(ms: number) => Promise<string | undefined>} positionBefore @param {boolean} mayBeHidden
   */
  async stop(problem, completeAt, positionBefore, mayBeHidden) {
    const last = completeAt ? await positionBefore(completeAt) : undefined;
    const advice =
      last &&
      `If it is the wrong database, correct that. To skip its events from before ${new Date(Number(completeAt)).toISOString()}, ` +
        'when the feed was last complete, and repeat any later ones';
    return new FeedStop(`${this.who} ${problem}`, last ?? null, advice, mayBeHidden);
  }

  /** Revisions below this were truncated or deleted. */
  async truncatedBefore() {
    const { metadata } = await this.#ask(() =>
      bounded(this.#client.getStreamMetadata(this.#stream, LEADER), 'it', this.#signal),
    );
    return BigInt(metadata?.truncateBefore ?? 0);
  }

  /** Resolves when an event may follow that revision, or after a second. @param {bigint} revision */
  async wait(revision) {
    if (this.#error) throw failure(`the subscription to ${this.who} failed`, this.#error);
    this.#subscription ??= this.#subscribe(revision);
    if (this.#hasNews) return;
    const timer = setTimeout(() => this.#wake(), IDLE_MS);
    await abortedOr(this.#signal, new Promise((resolve) => (this.#wake = () => resolve(null))));
    clearTimeout(timer);
  }

  close() {
    // This is not awaited, because the client first waits for its connection.
    this.#subscription?.unsubscribe().catch(() => {});
  }

  /** @param {bigint} revision */
  #subscribe(revision) {
    const notify = () => {
      this.#hasNews = true;
      this.#wake();
    };
    return this.#client
      .subscribeToStream(this.#stream, { fromRevision: revision < 0n ? 'start' : revision })
      .on('data', notify)
      .on('end', () => (this.#subscription = undefined))
      .on('error', (/** @type {unknown} */ error) => {
        this.#error = error;
        notify();
      });
  }

  /** @param {object} options @returns {Promise<Resolved[] | null>} */
  async #read(options) {
    const page = [];
    try {
      const events =
        this.#stream === '$all'
          ? this.#client.readAll({ ...options, ...LEADER })
          : this.#client.readStream(this.#stream, { ...options, ...LEADER });
      const iterator = events[Symbol.asyncIterator]();
      // Each event has its own time limit, or a page would never arrive over a slow link.
      for (let next; !(next = await bounded(iterator.next(), 'it', this.#signal)).done;) {
        const { link, event } = next.value;
        page.push({ entry: link ?? event, event });
      }
    } catch (/** @type {any} */ error) {
      if (error.type === 'stream-not-found') return null;
      throw error;
    }
    return page;
  }

  /** @template [T=any] @param {() => Promise<T>} request */
  #ask(request) {
    this.#signal.throwIfAborted();
    return request().catch((error) => {
      this.#signal.throwIfAborted();
      if (error.type !== 'stream-deleted') throw failure(`cannot read ${this.who}`, error);
      throw new FeedStop(
        `${this.who} was deleted for good: first give the source another stream`,
        null,
      );
    });
  }
}

module.exports = { KurrentReader, LEADER, PAGE };
