'use strict';
// Keeps a feed that was given no position from beginning in its source's history, whose events may have had their jobs already.

const { timeOf } = require('./item.js');
const { describe } = require('./position.js');
const { FeedStop } = require('./stop.js');

/** @import { Stored } from './store-types.js' */
/** @import { FeedItem } from './types.js' */

/** Covers the events of a deploy that starts their producer before the feed, and a difference between clocks. */
const RECENT_MS = 600_000;
const SEEK_ADVICE =
  'If events were handled before, give the position of the last one with --seek POSITION in place of --reset';
const RESET_ADVICE = 'To start from the beginning, with jobs for all past events';

class History {
  #firstStart;

  /** @param {Stored} stored @param {boolean | undefined} requirePosition */
  constructor({ createdAt }, requirePosition) {
    this.#firstStart = requirePosition === false ? null : (createdAt ?? null);
  }

  /** The milliseconds since the feed's first start, which a source can compare on its own clock. Null if anything may be read. */
  get age() {
    return this.#firstStart === null ? null : Math.max(Date.now() - this.#firstStart, 0);
  }

  /** Only the first item that has jobs decides. @param {FeedItem} item */
  check({ position, jobs, at }) {
    if (this.#firstStart === null || jobs.length === 0) return;
    if (timeOf(at) < this.#firstStart - RECENT_MS) {
      const cause =
        `it was given no position, and its first event, at ${describe(position)}, is over ten minutes older than ` +
        `the feed. ${SEEK_ADVICE}`;
      throw new FeedStop(cause, null, RESET_ADVICE);
    }
    this.#firstStart = null;
  }
}

/** @type {WeakMap<object, History>} By leadership, for a source that knows what was read before. */
const histories = new WeakMap();

module.exports = { History, RESET_ADVICE, SEEK_ADVICE, histories };
