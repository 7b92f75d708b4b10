'use strict';
// Decides whether an item follows the one before it. Only its jobs tell a redelivered event from another one at the same position.

const { createHash } = require('node:crypto');

/** @import { FeedItem, FeedPosition } from './types.js' */

/** The digest after a seek, which has passed over every event at its position. */
const ANY = '*';

/** Other options are left out, because a delay is often computed from the clock. Stored digests are of this text, so it must not change. @param {FeedItem} item */
const textOf = ({ jobs }) =>
  JSON.stringify(jobs.map(({ name, data, opts }) => [name, data, Object(opts).jobId]));

/** @param {string} text */
const digestOf = (text) => createHash('sha256').update(text).digest('hex').slice(0, 32);

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|(-?\d[\d.e+-]*)/g;

/** @param {number} number */
function numberInPython(number) {
  if (Number.isInteger(number)) return `${BigInt(number)}`;
  return Math.abs(number) < 1e-4 ? number.toExponential().replace(/e-(\d)$/, 'e-0$1') : `${number}`;
}

/** What Python stores for the same jobs, since it may have had the feed before. @param {string} text */
const digestInPython = (text) =>
  digestOf(
    text.replace(STRING_OR_NUMBER, (all, digits) =>
      digits ? numberInPython(Number(digits)) : all,
    ),
  );

class Order {
  #first;
  #storedDigest;
  /** @type {string | undefined} Of the last event. It is hashed only once for each batch. */
  #text;

  /** @param {FeedPosition | undefined} position - the stored one @param {string} digest */
  constructor(position, digest) {
    this.position = this.#first = position;
    this.#storedDigest = digest;
  }

  /** No item has followed the feed's creation or its last seek. */
  get isAtStart() {
    return this.#text === undefined && this.#storedDigest === ANY;
  }

  get digest() {
    return this.#text === undefined ? this.#storedDigest : digestOf(this.#text);
  }

  /** Strings have no order, so one goes back only if it is where the source was asked to start. @param {FeedPosition} position */
  follows(position) {
    const last = this.position;
    if (last === undefined) return true;
    if (typeof position !== 'string' && typeof last !== 'string') return position > last;
    return position !== this.#first && `${position}` !== `${last}`;
  }

  /** @param {FeedItem} item @returns {'next' | 'unmoved' | 'redelivered' | 'disordered'} */
  admit(item) {
    if (this.follows(item.position)) {
      this.#text = textOf(item);
      this.position = item.position;
      return 'next';
    }
    if (`${item.position}` !== `${this.position}`) return 'disordered';
    if (item.jobs.length === 0) return 'unmoved';
    // Version 0.5 stored no digest. A second event at this position will differ from this one.
    if (this.digest === '') this.#text = textOf(item);
    const [text, digest] = [textOf(item), this.digest];
    const isSame = [ANY, digestOf(text)].includes(digest) || digest === digestInPython(text);
    return isSame ? 'redelivered' : 'disordered';
  }
}

module.exports = { ANY, Order };
