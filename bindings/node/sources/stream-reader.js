'use strict';
// Reads a Redis Stream over a connection of its own, because a blocking read would hold up the application's client. It never
// repeats a request, and judges nothing that it reads.

const { InterrexError } = require('../common/error.js');
const { databaseOf } = require('../common/redis-database.js');
const { failure } = require('../supervision/interruption.js');
const { onAbort } = require('../common/signals.js');
const { IDLE_MS, bounded } = require('./common.js');
const { ZERO } = require('./stream-position.js');

/** @typedef {[id: string, fields: string[]]} Entry */
/**
 * @typedef {object} Page The entries after an id, and the stream's counters at the same instant.
 * @property {Entry[]} entries
 * @property {Entry | undefined} own The entry with that id.
 * @property {Entry | undefined} watched The entry with the id that the reader watches.
 * @property {Entry | undefined} newest
 * @property {boolean} isLast No entry follows these.
 * @property {number} length
 * @property {number} added How many entries were ever added.
 * @property {string} first The lowest id that exists.
 * @property {string[]} firstFields Those of that entry.
 * @property {string} last The highest id that was ever added.
 * @property {string} deleted The highest id that XDEL has removed.
 */

/** A page begins with the entry at the position, so it needs two. */
const PAGE_MIN = 2;
const PAGE_MAX = 500;
const PAGE_BYTES = 2 ** 22;
const PAGE_GROWTH = 8;
const EARLIER_PAGES = 23;
/** After an upgrade, all feeds read their history at once, so they share one page's size. Smaller parts would take too long. */
const SHARES_MAX = 10;
/** A former primary goes on answering reads, even if it no longer follows the new one. */
const ROLE_CHECK_MS = 10_000;
/** The source sets the time limits and the feed reconnects. A replica that lags would seem to have gone back. */
const SETTINGS = {
  keyPrefix: '',
  lazyConnect: true,
  enableOfflineQueue: true,
  enableAutoPipelining: false,
  commandTimeout: undefined,
  socketTimeout: undefined,
  blockingTimeout: undefined,
  disconnectTimeout: 0,
  retryStrategy: null,
  sentinelRetryStrategy: null,
  reconnectOnError: null,
  role: 'master',
};

let historyReaders = 0;

/** @param {any} redis */
function duplicate(redis) {
  if (!redis.isCluster) return redis.duplicate({ ...SETTINGS, db: databaseOf(redis) });
  return redis.duplicate([], {
    ...SETTINGS,
    clusterRetryStrategy: null,
    scaleReads: 'master',
    redisOptions: { ...redis.options.redisOptions, ...SETTINGS },
  });
}

/** @param {any[]} list - names and values in turn @returns {Record<string, any>} */
function toObject(list) {
  /** @type {Record<string, any>} */
  let object = {};
  for (let at = 0; at < list.length; at += 2) {
    // An assignment would drop a field of this name.
    if (list[at] === '__proto__') object = { ...object, [list[at]]: list[at + 1] };
    else object[list[at]] = list[at + 1];
  }
  return object;
}

/**
 * XRANGE limits only the number of entries. So that follows from the largest of those just read, and grows by steps.
 *
 * @param {Entry[]} entries @param {number} previous - the number from which it grows
 */
function limitAfter(entries, previous = entries.length) {
  let largest = 1;
  for (const [, fields] of entries)
    largest = Math.max(
      largest,
      fields.reduce((sum, text) => sum + text.length, 0),
    );
  const limit = Math.min(Math.floor(PAGE_BYTES / largest), PAGE_GROWTH * previous, PAGE_MAX);
  return Math.max(limit, PAGE_MIN);
}

/** @param {Error} error */
function noneIfRefused(error) {
  if (error.name === 'ReplyError') return [];
  throw error;
}

class StreamReader {
  /** @type {string | undefined} The id of an entry that each page looks up too. */
  watched;
  #limit = PAGE_MIN;
  #original;
  #client;
  /** @type {AbortSignal | undefined} Aborts when the next check is due. */
  #roleCheck;
  #key;
  #signal;
  #forget;
  /** @type {unknown} Why the connection ended; a failed command says only that it did. */
  #cause;

  /** @param {any} redis @param {string} key @param {AbortSignal} signal */
  constructor(redis, key, signal) {
    // Not every version of ioredis knows where XINFO has its key.
    this.#key = `${redis.options.keyPrefix ?? ''}${key}`;
    this.who = `the Redis Stream ${JSON.stringify(this.#key)}`;
    this.#signal = signal;
    this.#original = redis;
    this.#client = this.#duplicate();
    this.#forget = onAbort(signal, () => this.#client.disconnect());
  }

  /** @param {string} id @returns {Promise<Page>} */
  async page(id) {
    const { watched } = this;
    const [info, entries, found] = await this.#ask(async (client) => {
      const all = client
        .multi()
        .xrange(this.#key, id, '+', 'COUNT', this.#limit)
        .xinfo('STREAM', this.#key);
      if (watched && watched !== id) all.xrange(this.#key, watched, watched);
      const [[rangeError, range], [infoError, reply], looked] = await all.exec();
      if (rangeError) throw rangeError;
      if (!infoError) return [Array.isArray(reply) ? toObject(reply) : reply, range, looked?.[1]];
      if (!infoError.message.includes('no such key')) throw infoError;
      return [{ length: 0, 'entries-added': 0 }, range];
    });
    if (info['entries-added'] === undefined)
      throw new InterrexError(
        `${this.who} is on a server that does not count its entries, so a trim could lose events unnoticed: use Redis 7 or newer, or Valkey`,
        'CONFIG',
      );
    const newest = info['last-entry'];
    this.#limit = limitAfter(newest ? [...entries, newest] : []);
    const own = entries[0]?.[0] === id ? entries[0] : undefined;
    return {
      entries: own ? entries.slice(1) : entries,
      own,
      watched: watched === id ? own : found?.[0],
      newest: newest ?? undefined,
      isLast: entries.length === 0 || entries.at(-1)[0] === newest[0],
      length: Number(info.length),
      added: Number(info['entries-added']),
      first: info['first-entry']?.[0] ?? ZERO,
      firstFields: info['first-entry']?.[1] ?? [],
      last: info['last-generated-id'] ?? ZERO,
      deleted: info['max-deleted-entry-id'] ?? ZERO,
    };
  }

  /** How many entries followed the page's id when it was read. Redis has no command for that. @param {Page} page */
  async count({ entries, last }) {
    let count = 0;
    while (entries.length > 0) {
      count += entries.length;
      const from = `(${entries.at(-1)?.[0]}`;
      entries = await this.#ask((client) =>
        client.xrange(this.#key, from, last, 'COUNT', this.#limit),
      );
      this.#limit = limitAfter(entries);
    }
    return count;
  }

  /**
   * Yields up to about 10,000 entries that end at the id: the newest page first, each with its oldest entry first.
   *
   * @param {string} id @returns {AsyncGenerator<Entry[], void>}
   */
  async *before(id) {
    historyReaders++;
    try {
      for (let pages = 0, whole = PAGE_MIN, from = id; pages < EARLIER_PAGES;) {
        const limit = Math.ceil(whole / Math.min(historyReaders, SHARES_MAX));
        const entries = await this.upTo(from, limit);
        if (entries.length > 0) yield entries;
        if (entries.length < limit) break;
        pages += limit / whole;
        [from, whole] = [`(${entries[0][0]}`, limitAfter(entries, whole)];
      }
    } finally {
      historyReaders--;
    }
  }

  /** Oldest first. @param {string} end @param {number} limit @returns {Promise<Entry[]>} */
  async upTo(end, limit) {
    const entries = await this.#ask((client) =>
      client.xrevrange(this.#key, end, '-', 'COUNT', limit),
    );
    return entries.reverse();
  }

  /** Tells whether an entry follows the id within that time. @param {string} id */
  async wait(id, ms = IDLE_MS) {
    const reply = await this.#ask((client) =>
      client.xread('COUNT', 1, 'BLOCK', ms, 'STREAMS', this.#key, id),
    );
    return Boolean(reply);
  }

  close() {
    this.#forget();
    this.#client.disconnect();
  }

  /** @param {(client: any) => Promise<any>} request */
  #ask(request) {
    this.#signal.throwIfAborted();
    return bounded(this.#send(request), this.who, this.#signal);
  }

  /** @param {(client: any) => Promise<any>} request */
  async #send(request) {
    this.#cause = undefined;
    try {
      const isDue = this.#client.status === 'ready' && this.#roleCheck?.aborted;
      if (isDue && (await this.#isOnReplica())) {
        this.#client.disconnect();
        this.#signal.throwIfAborted();
        this.#client = this.#duplicate();
      }
      // The server may have closed an idle connection while the queue was full.
      if (this.#client.status !== 'ready') await this.#connect();
      return await request(this.#client);
    } catch (/** @type {any} */ error) {
      const cause = error.previousErrors?.[0] ?? this.#cause ?? error;
      throw failure(`cannot read ${this.who}`, cause, 'STATE');
    }
  }

  /** A replica that follows its primary will do, since an application may have named one. */
  async #connect() {
    await this.#client.connect();
    if (!(await this.#isOnReplica())) return;
    const [, , , link = 'connected'] = await this.#client.call('ROLE').catch(noneIfRefused);
    if (link !== 'connected')
      throw new Error('its server is a replica without a primary, so its data may be old');
  }

  #duplicate() {
    return duplicate(this.#original).on('error', (/** @type {any} */ error) => {
      this.#cause = error.lastNodeError ?? error;
    });
  }

  /** Unlike ROLE and INFO, HELLO needs no permission. A cluster's client follows a failover by itself. */
  async #isOnReplica() {
    const client = this.#client;
    if (client.isCluster) return false;
    this.#roleCheck = AbortSignal.timeout(ROLE_CHECK_MS);
    const reply = await client.call('HELLO').catch(noneIfRefused);
    return (Array.isArray(reply) ? toObject(reply) : reply).role === 'replica';
  }
}

module.exports = { StreamReader, toObject };
