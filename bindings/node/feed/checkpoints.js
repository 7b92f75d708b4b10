'use strict';
// Carries the checkpoints of a feed's streams to the queue's Redis, and back. A checkpoint says that an event has its jobs, so
// it must be stored with the item of its position, and never earlier. Only the source interprets them.

/** @import { Leadership } from '../index.js' */
/** @import { Store } from './store-types.js' */
/** @import { FeedPosition } from './types.js' */

/** An application that wraps or merges streams has their positions within its own. */
const ID_AND_COUNT = /\d+-\d+\/\d+/g;
/** More than can be on their way to Redis. */
const ITEMS_MAX = 10_000;
/** More than Redis keeps, so cutting them leaves no hole there. */
const BYTES_MAX = 1_100_000;

/** Joins the older half, as the application leaves their items out. @param {Map<string, string>} pending */
function compact(pending) {
  const all = [...pending];
  const older = all.splice(0, ITEMS_MAX / 2);
  const words = older.map(([, more]) => more).join('');
  const cut = words.length > BYTES_MAX ? words.indexOf(' ', words.length - BYTES_MAX) + 1 : 0;
  return new Map([[older[older.length - 1][0], words.slice(cut)], ...all]);
}

class Checkpoints {
  /** @type {Map<string, Map<string, string>>} By stream and position, those whose item the feed has not taken yet. */
  #pending = new Map();
  /** @type {string[]} The latest that it has taken, which Redis may still lack. */
  #taken = [];
  #store;

  /** @param {Pick<Store, 'checkpoints'>} [store] - without one, they last for one call of the source */
  constructor(store) {
    this.#store = store;
    this.areStored = store !== undefined;
  }

  /** @param {string} stream @param {string} position @param {string} words - each followed by a space */
  note(stream, position, words) {
    const pending = this.#pending.get(stream) ?? new Map();
    pending.set(position.match(ID_AND_COUNT)?.[0], words);
    this.#pending.set(stream, pending.size < ITEMS_MAX ? pending : compact(pending));
  }

  /** Includes those of earlier items that the application has left out. @param {FeedPosition} position */
  take(position) {
    let words = '';
    for (const pending of this.#pending.values())
      for (const last of `${position}`.match(ID_AND_COUNT) ?? [])
        for (const [noted, more] of pending.has(last) ? pending : []) {
          pending.delete(noted);
          words += more;
          if (noted === last) break;
        }
    if (words && this.#taken.push(words) === ITEMS_MAX) this.#taken.splice(0, ITEMS_MAX / 2);
    return words;
  }

  /** Oldest first. @param {'latest' | 'all'} extent */
  async read(extent) {
    const pending = [...this.#pending.values()].flatMap((it) => [...it.values()]);
    const own = [...this.#taken, ...pending].join('');
    const stored = (await this.#store?.checkpoints(extent)) ?? '';
    return (stored + own).split(' ').slice(0, -1);
  }
}

/** @type {WeakMap<Leadership, Checkpoints>} For the latest call of a source under that leadership. */
const checkpointsOf = new WeakMap();

module.exports = { Checkpoints, checkpointsOf };
