'use strict';
// Spaces the handovers of work that may be failing everywhere, as on a bad row. Each one interrupts the other leader work,
// but another member may have recovered since the last.

/** @import { Clock } from './supervisor.js' */

const WAIT_MIN_MS = 300_000;
const WAIT_MAX_MS = 3_600_000;

class Handovers {
  #clock;
  #wait = 0;
  /** @type {string[] | null} The other candidates at the last handover, until the wait is over. */
  #tried = null;
  /** @type {NodeJS.Timeout | undefined} */
  #timer;

  /** @param {Clock} clock */
  constructor(clock) {
    this.#clock = clock;
  }

  /** A candidate that has joined since is tried at once. @param {string[]} rivals */
  isDue(rivals) {
    const tried = this.#tried;
    return tried === null || rivals.some((id) => !tried.includes(id));
  }

  /** @param {string[]} rivals */
  note(rivals) {
    this.#tried = rivals;
    this.#wait = Math.min(Math.max(2 * this.#wait, WAIT_MIN_MS), WAIT_MAX_MS);
    this.#clock.clearTimeout(this.#timer);
    this.#timer = this.#clock.setTimeout(() => (this.#tried = null), this.#wait).unref();
  }
}

module.exports = { Handovers };
