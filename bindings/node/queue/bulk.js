'use strict';
// Decides how a bulk is sent: as one transaction, or in chunks. Redis serves nobody during a transaction, not even the
// leader's heartbeat, so a large one is worth a warning. A bulk is never split unless the option `chunk` asks for it, and a
// flow never is.

const { configError } = require('../common/error.js');
const { shown } = require('../common/values.js');

/** More jobs than this keep Redis busy for long enough to delay its other clients. */
const LARGE = 5000;

/** @typedef {{ children?: Entry[] }} Entry A job, or a flow of jobs. */

/**
 * @param {Entry} entry
 * @returns {number}
 */
function jobsIn(entry) {
  const children = Array.isArray(entry?.children) ? entry.children : [];
  return children.reduce((sum, child) => sum + jobsIn(child), 1);
}

/**
 * Consecutive parts of at most `limit` jobs. A flow with more is a part of its own.
 *
 * @param {Entry[]} entries
 * @param {number} limit
 */
function* chunksOf(entries, limit) {
  let start = 0;
  let jobs = 0;
  for (const [index, entry] of entries.entries()) {
    const more = jobsIn(entry);
    if (jobs > 0 && jobs + more > limit) {
      yield entries.slice(start, index);
      [start, jobs] = [index, 0];
    }
    jobs += more;
  }
  yield entries.slice(start);
}

/**
 * An error of the same class and code that also has `added`. It is a copy, because a client that loses its connection
 * rejects all its commands with one error.
 *
 * @param {any} error
 * @param {unknown[]} added
 * @param {number} total
 */
function withAdded(error, added, total) {
  const story = `addBulk stopped after ${added.length} of ${total}`;
  const copy = new Error(`${error?.message ?? error} (${story})`, { cause: error });
  if (error instanceof Error) {
    Object.setPrototypeOf(copy, Object.getPrototypeOf(error));
    Object.assign(copy, error, { message: copy.message });
  }
  // Not enumerable, or a log of the error would list every job.
  return Object.defineProperty(copy, 'added', { value: added });
}

class Bulks {
  #warn;

  /**
   * @param {unknown} chunk the option
   * @param {(warning: Error) => void} warn
   */
  constructor(chunk, warn) {
    if (chunk != null && !(Number.isSafeInteger(chunk) && Number(chunk) > 0))
      throw configError(
        `chunk is ${shown(chunk)}: it must be a whole number of jobs, 1 or more`,
        'chunk',
      );
    this.chunk = chunk == null ? undefined : Number(chunk);
    this.#warn = warn;
  }

  /**
   * @param {Entry[]} entries
   * @param {(part: Entry[]) => Promise<unknown[] | undefined>} send adds its part in one transaction
   */
  async add(entries, send) {
    if (!Array.isArray(entries)) return send(entries);
    if (this.chunk === undefined) {
      this.#weigh(entries);
      return send(entries);
    }
    const all = [...entries]; // the caller may reuse the array while chunks are on their way
    /** @type {unknown[]} */
    const added = [];
    try {
      for (const part of chunksOf(all, this.chunk)) {
        this.#weigh(part);
        const jobs = await send(part);
        if (jobs === undefined) throw new Error('the flow producer is closed');
        for (const job of jobs) added.push(job);
      }
    } catch (error) {
      throw withAdded(error, added, all.length);
    }
    return added;
  }

  /** @param {Entry[]} part */
  #weigh(part) {
    const jobs = part.reduce((sum, entry) => sum + jobsIn(entry), 0);
    if (jobs <= LARGE) return;
    const advice =
      part.length === 1
        ? 'A flow is never split, regardless of the chunk option: use smaller flows'
        : 'To add them in parts, fence the queue with { chunk: 1000 }';
    this.#warn(
      configError(
        `addBulk sends ${jobs} jobs in one transaction, which blocks Redis for all other clients, and can cost the leadership if its lease is short. ${advice}`,
        'chunk',
      ),
    );
  }
}

module.exports = { Bulks, LARGE, jobsIn };
