'use strict';
// Tells the core that the event loop is still turning, so that `stallLimit` ends only the leadership of a blocked process.
// The elections of a group share one timer.

const LONGEST_MS = 1000;

class Pulse {
  /** @type {Set<{ pulse(): void }>} */
  #handles = new Set();
  #stallLimitMs;
  /** @type {NodeJS.Timeout | undefined} */
  #timer;

  /** @param {number} stallLimitMs 0: no limit */
  constructor(stallLimitMs) {
    this.#stallLimitMs = stallLimitMs;
  }

  /** @param {{ pulse(): void }} handle */
  start(handle) {
    if (!(this.#stallLimitMs > 0)) return;
    this.#handles.add(handle);
    const everyMs = Math.max(1, Math.min(Math.floor(this.#stallLimitMs / 3), LONGEST_MS));
    this.#timer ??= setInterval(() => this.#handles.forEach((it) => it.pulse()), everyMs).unref();
  }

  /** @param {{ pulse(): void }} handle */
  stop(handle) {
    this.#handles.delete(handle);
    if (this.#handles.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }
}

module.exports = { Pulse };
