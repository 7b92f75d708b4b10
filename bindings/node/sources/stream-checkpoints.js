'use strict';
// Knows which entries of a Redis Stream the feed has delivered. stream_checkpoints.py writes the same words.
//
// Two primaries can give different entries the same id and count, so an entry's checkpoint is a digest of its id and fields.
// Some entries also have their id stored, from which a search can begin. Each word begins with a tag of its stream.

const { hash } = require('node:crypto');
const { Checkpoints, checkpointsOf } = require('../feed/checkpoints.js');
const { bounded } = require('./common.js');
const { isAfter } = require('./stream-position.js');

/** @import { FeedContext } from '../feed/types.js' */
/** @import { Entry } from './stream-reader.js' */
/** @typedef {{ oldest: string | undefined, digests: Set<string> }} Delivered All checkpoints, and the lowest id among them. */

const ID_EVERY = 100;
/** Nearly twice as many as Redis keeps. Beyond that, they are read anew. */
const CACHED_MAX = 200_000;

/** It has 36 bits and no hyphen. @param {Entry} entry */
const digestOf = ([id, fields]) =>
  hash('sha256', `${id} ${fields.join(' ')}`, 'base64').slice(0, 6);

/** @param {Delivered} delivered @param {string[]} words */
function include(delivered, words) {
  for (const word of words) {
    if (!word.includes('-')) delivered.digests.add(word);
    else if (!delivered.oldest || isAfter(delivered.oldest, word)) delivered.oldest = word;
  }
  return delivered;
}

class StreamCheckpoints {
  #signal;
  #checkpoints;
  #pending;
  #tag;
  #noted = 0;
  /** @type {Delivered | undefined} A feed whose workers delete their entries needs them for each page. */
  #cached;

  /** @param {string} who - names the stream @param {FeedContext<any>} context */
  constructor(who, { after, leadership, signal }) {
    this.#tag = hash('sha256', who, 'base64').slice(0, 3);
    this.#signal = signal;
    this.#checkpoints = checkpointsOf.get(leadership) ?? new Checkpoints();
    this.#pending = this.#checkpoints.open(this.#tag, after);
  }

  /** They include those of another stream, which has the same name. */
  get areShared() {
    return this.#checkpoints.isShared(this.#pending);
  }

  close() {
    this.#checkpoints.close(this.#pending);
  }

  /** As `note`, for the position at which the call has started. @param {string} position @param {Entry[]} entries */
  seed(position, entries) {
    const digest = this.note(position, entries);
    this.#checkpoints.onSeeded();
    return digest;
  }

  /** For the entries that the item at this position completes. Returns the last one's digest. @param {string} position @param {Entry[]} entries */
  note(position, entries) {
    const tag = this.#tag;
    let digest;
    let words = '';
    for (const entry of entries) {
      digest = digestOf(entry);
      if (this.#noted++ % ID_EVERY === 0) words += `${tag}${entry[0]} `;
      words += `${tag}${digest} `;
    }
    this.#pending.note(position, words);
    if (this.#cached) include(this.#cached, this.#ofStream(words.split(' ')));
    if (this.#cached && this.#cached.digests.size > CACHED_MAX) this.#cached = undefined;
    return digest;
  }

  /** The digest of the last entry up to the stored position, if there are checkpoints. */
  async latest() {
    const words = this.#ofStream(await this.#read('latest'));
    return (words.length > 0 ? words : this.#ofStream(await this.#read('all'))).at(-1);
  }

  /** Whether the feed has last delivered this entry, under whichever name of its stream. @param {Entry} entry */
  async endWith(entry) {
    return (await this.#read('latest')).at(-1)?.slice(this.#tag.length) === digestOf(entry);
  }

  async all() {
    this.#cached ??= include(
      { oldest: undefined, digests: new Set() },
      this.#ofStream(await this.#read('all')),
    );
    return this.#cached;
  }

  /** @param {'latest' | 'all'} extent */
  #read(extent) {
    return bounded(
      this.#checkpoints.read(extent, this.#pending),
      "the queue's Redis",
      this.#signal,
    );
  }

  /** @param {string[]} words */
  #ofStream(words) {
    const tag = this.#tag;
    return words.filter((word) => word.startsWith(tag)).map((word) => word.slice(tag.length));
  }
}

module.exports = { StreamCheckpoints, digestOf };
