'use strict';
// The calls that are running in one leadership of a partition. While there are any, its keys' tasks do not drain, so that a
// handler can still call another key.

/** @import { Leadership } from '../index.js' */

/** The share of drainLimit for which a task's drain waits for calls. The rest is the task's. */
const CALLS_SHARE = 0.8;
/** @type {WeakMap<Leadership, OpenCalls>} */
const all = new WeakMap();

class OpenCalls {
  /** @type {Set<object>} */
  #calls = new Set();
  /** @type {(() => void)[]} */
  #waiting = [];

  /** @param {Leadership} leadership */
  static of(leadership) {
    const calls = all.get(leadership) ?? new OpenCalls();
    all.set(leadership, calls);
    return calls;
  }

  /** Whether the tasks are still waiting for them. */
  get isOpen() {
    return this.#calls.size > 0;
  }

  /** The result ends the call. @param {object} call */
  add(call) {
    this.#calls.add(call);
    return () => void (this.#calls.delete(call) && !this.isOpen && this.#close());
  }

  /** Calls back once none is running, or they have had their time. @param {number} drainLimit @param {() => void} callback */
  after(drainLimit, callback) {
    if (!this.isOpen) return callback();
    const timer = setTimeout(() => this.#close(), CALLS_SHARE * drainLimit).unref();
    this.#waiting.push(() => (clearTimeout(timer), callback()));
  }

  #close() {
    this.#calls.clear();
    for (const callback of this.#waiting.splice(0)) callback();
  }
}

module.exports = { CALLS_SHARE, OpenCalls };
