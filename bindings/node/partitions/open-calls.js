'use strict';
// The calls that are running in one leadership of a partition. While there are any, its keys' tasks do not drain, so that a
// handler can still call another key.

const { onAbort } = require('../signals.js');

/** @import { Leadership } from '../index.js' */

/** The share of drainLimit for which a task's drain waits for calls. The rest is the task's. */
const CALLS_SHARE = 0.8;
/** @type {WeakMap<Leadership, OpenCalls>} */
const all = new WeakMap();

class OpenCalls {
  #count = 0;
  /** @type {(() => void) | null} Of one hold on the partition's drain, for all of them. */
  #release = null;
  /** @type {(() => void)[]} */
  #waiting = [];
  #isClosed = false;
  /** Tasks that have started under that hold. */
  #sharers = 0;

  /** @param {Leadership} leadership */
  static of(leadership) {
    const known = all.get(leadership);
    if (known) return known;
    const calls = new OpenCalls();
    all.set(leadership, calls);
    onAbort(leadership.signal, () => {
      calls.#letGo();
      calls.#wake();
    });
    return calls;
  }

  /** Whether a drain is still waiting for them, so that another may join. */
  get isOpen() {
    return this.#release !== null && !this.#isClosed;
  }

  /** Takes over the call's hold, if it has one. The result ends the call. @param {(() => void) | null} release */
  add(release) {
    if (this.#release) release?.();
    else this.#release = release;
    this.#count++;
    return () => void (--this.#count === 0 && this.#ended());
  }

  /** A hold for a task that starts during the drain, when the core gives no new one. Null if it is too late. */
  share() {
    if (!this.isOpen) return null;
    this.#sharers++;
    return () => void (--this.#sharers === 0 && this.#count === 0 && this.#letGo());
  }

  /** Calls back once none is running, or they have had their time. @param {number} drainLimit @param {() => void} callback */
  after(drainLimit, callback) {
    if (this.#count === 0) return callback();
    const timer = setTimeout(() => {
      this.#isClosed = true;
      this.#wake();
    }, CALLS_SHARE * drainLimit).unref();
    this.#waiting.push(() => (clearTimeout(timer), callback()));
  }

  #ended() {
    if (this.#sharers === 0) this.#letGo();
    else this.#isClosed = true;
    this.#wake();
  }

  #letGo() {
    this.#release?.();
    this.#release = null;
  }

  #wake() {
    for (const callback of this.#waiting.splice(0)) callback();
  }
}

module.exports = { CALLS_SHARE, OpenCalls };
