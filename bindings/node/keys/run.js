'use strict';
// A key under one leadership of its partition, until it is removed. To the supervisor it is a leadership.

const { Flag } = require('../common/signals.js');
const { HOLDS } = require('../supervision/current.js');

/** @import { Leadership } from '../index.js' */
/** @import { Work } from '../supervision/work.js' */

class Run {
  draining = new Flag();
  signal = new Flag();
  /** @type {Error | null} Why it is being stopped. */
  reason = null;
  hasStarted = false;
  hasReturnedEarly = false;
  /** Its turn came during the partition's drain, so it starts only if a call needs it. */
  isParked = false;
  /** Since it last started. */
  failures = 0;
  /** @type {string | undefined} Why calls do not wait for its start. */
  refusal;
  /** Of handle(), in progress. */
  calls = 0;
  /** @type {(() => void) | null} Lets the partition's drain end. */
  held = null;
  /** @type {NodeJS.Timeout | undefined} The limit on its start, on those calls, or on its drain. */
  #timer;
  #hasEnded = false;

  /** @param {Leadership} within - the partition's @param {Work} work */
  constructor(within, work) {
    this.within = within;
    this.work = work;
  }

  get token() {
    return this.within.token;
  }

  check(needMs = 0) {
    return !this.signal.aborted && this.within.check(needMs);
  }

  /** @returns {boolean} */
  [HOLDS]() {
    return !this.#hasEnded && Reflect.get(this.within, HOLDS).call(this.within);
  }

  /** @param {number} ms @param {() => void} callback */
  after(ms, callback) {
    this.clearTimer();
    this.#timer = setTimeout(callback, ms).unref();
  }

  clearTimer() {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  release() {
    this.held?.();
    this.held = null;
  }

  /** @param {Error | null} reason */
  abort(reason) {
    this.clearTimer();
    this.draining.abort(reason);
    this.signal.abort(reason);
  }

  /** @param {Error | null} reason */
  end(reason) {
    this.#hasEnded = true;
    this.abort(reason);
    this.release();
  }
}

module.exports = { Run };
