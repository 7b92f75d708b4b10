'use strict';
// Asks the application for its keys, one listing at a time, and sorts them into partitions. A listing that fails is
// reported, as a problem too if that repeats, and changes no task.

const { argumentError } = require('../common/arguments.js');
const { InterrexError } = require('../common/error.js');
const { failure } = require('../supervision/interruption.js');
const { FAILURES_MIN } = require('../supervision/slow-failures.js');
const { shown } = require('../common/values.js');

/** @import { List } from '../partitions/list.js' */
/** @import { Slices } from './slices.js' */
/** @import { Key, Listed } from './key-types.js' */
/**
 * @typedef {object} Owner
 * @property {() => unknown} keys
 * @property {number} refresh
 * @property {(listed: Listed) => Promise<unknown>} apply
 * @property {(error: Error) => void} report
 * @property {(isFailing: boolean) => void} noteFailing
 */

const KEYS_MAX = 1_000_000;
const [LIMIT_MIN_MS, LIMIT_MS, LIMIT_MAX_MS] = [1000, 10_000, 300_000];
const AGAIN_MS = 1000;
const UNCHANGED = 'the running keys are unchanged';

/** @param {unknown} key @returns {key is Key} */
const isKey = (key) =>
  typeof key === 'string' || typeof key === 'bigint' || Number.isSafeInteger(key);

/** @param {string} fault */
function badList(fault) {
  const rule =
    'it must be an array or Set of strings or integers, such as rows.map((row) => row.id)';
  return argumentError(
    `the listing of keys ${fault}: ${rule}; ${UNCHANGED}`,
    'ERR_INVALID_RETURN_VALUE',
  );
}

/** The application may change its list while it is sorted. @param {any} result @returns {unknown[]} */
function copyOf(result) {
  if (typeof result !== 'object' || !result?.[Symbol.iterator] || ArrayBuffer.isView(result))
    throw badList(`returned ${shown(result)}`);
  const size = result.length ?? result.size;
  const keys = size <= KEYS_MAX ? Array.from(result) : [];
  for (const key of size === undefined ? result : []) if (keys.push(key) > KEYS_MAX) break;
  if ((size ?? keys.length) <= KEYS_MAX) return keys;
  const message = `the listing has ${size ?? 'too many'} keys, and the limit is ${KEYS_MAX}; ${UNCHANGED}`;
  throw new InterrexError(message, 'TOO_LARGE');
}

/** @param {unknown[]} keys @param {List} list */
function* sort(keys, list) {
  /** @type {Listed} */
  const listed = [];
  for (let at = 0; at < keys.length; at++) {
    const key = keys[at];
    if (!isKey(key)) throw badList(`has ${shown(key)} at index ${at}`);
    const text = String(key);
    const ofPartition = (listed[list.indexOfKey(text)] ??= new Map());
    if (!ofPartition.has(text)) ofPartition.set(text, key);
    yield;
  }
  return listed;
}

class Listing {
  #owner;
  #list;
  #slices;
  #isStopped = false;
  /** @type {Promise<void> | null} */
  #running = null;
  /** @type {Promise<void> | null} The running one may have read the keys before they changed. */
  #next = null;
  /** @type {NodeJS.Timeout | undefined} */
  #timer;
  #limit;
  #failures = 0;
  /** From a timeout until a listing returns in time. */
  #isHanging = false;
  /** Stops waiting for the application's listing. */
  #abandon = () => {};

  /** @param {Owner} owner @param {List} list @param {Slices} slices */
  constructor(owner, list, slices) {
    this.#owner = owner;
    this.#list = list;
    this.#slices = slices;
    this.#limit = Math.min(Math.max(owner.refresh, LIMIT_MIN_MS), LIMIT_MS);
  }

  /** What a call waits for: the end of the listings asked for so far, or the first timeout. */
  get pending() {
    if (this.#isHanging) return null;
    const next = this.#next;
    return this.#running?.then(() => (this.#isHanging ? null : next)) ?? next;
  }

  /** As refresh(), for a call. Calls do not shorten the back-off of a listing that fails. */
  refreshForCall() {
    if (this.#failures === 0) void this.refresh();
  }

  /** Resolves when a listing that begins after this call has been applied or reported. @returns {Promise<void>} */
  refresh() {
    if (this.#isStopped) return Promise.resolve();
    if (this.#running) return (this.#next ??= this.#running.then(() => this.#begin()));
    return this.#next ?? this.#begin();
  }

  stop() {
    this.#isStopped = true;
    this.#abandon();
    clearTimeout(this.#timer);
    this.#clearFailures();
  }

  #clearFailures() {
    if (this.#failures >= FAILURES_MIN) this.#owner.noteFailing(false);
    this.#failures = 0;
  }

  /** @returns {Promise<void>} */
  #begin() {
    clearTimeout(this.#timer);
    this.#next = null;
    return (this.#running = new Promise((resolve) =>
      queueMicrotask(() => this.#slices.detached(() => resolve(this.#run()))),
    ));
  }

  async #run() {
    try {
      if (this.#isStopped) return;
      const result = await this.#ask();
      this.#isHanging = false;
      const listed = await this.#slices.run(sort(copyOf(result), this.#list));
      this.#clearFailures();
      if (!this.#isStopped) await this.#owner.apply(listed);
    } catch (error) {
      if (this.#isStopped) return;
      if (++this.#failures === FAILURES_MIN) this.#owner.noteFailing(true);
      queueMicrotask(() => this.#owner.report(/** @type {Error} */ (error)));
    } finally {
      this.#running = null;
      this.#planNext();
    }
  }

  #planNext() {
    const soon = this.#failures === 0 ? Infinity : AGAIN_MS * 2 ** (this.#failures - 1);
    const after = Math.min(this.#owner.refresh, soon, 2 ** 31 - 1);
    if (!this.#isStopped) this.#timer = setTimeout(() => void this.refresh(), after).unref();
  }

  /** The limit grows, so that a listing that is merely slow succeeds, and overdue ones do not pile up. */
  #ask() {
    return new Promise((resolve, reject) => {
      this.#abandon = reject;
      const limit = this.#limit;
      const timer = setTimeout(() => {
        this.#isHanging = true;
        this.#limit = Math.min(2 * limit, LIMIT_MAX_MS);
        const message = `the listing of keys has not returned within ${limit} ms; ${UNCHANGED}`;
        reject(new InterrexError(message, 'TIMEOUT'));
      }, limit).unref();
      (async () => this.#owner.keys())()
        .then(resolve, (error) => reject(failure('the listing of keys failed', error)))
        .finally(() => clearTimeout(timer));
    });
  }
}

module.exports = { Listing, isKey };
