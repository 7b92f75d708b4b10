'use strict';
// Spreads a burst of small steps over turns of the event loop, in order, so that requests are served in between.

const { setImmediate } = require('node:timers'); // taken now, before a test fakes it

/** Few, because each step may wait for the core's thread to release the job ledger. */
const STEPS_PER_TURN = 16;

class Pacer {
  /** @type {(() => void)[]} */
  #waiting = [];
  #taken = 0;

  /** Resolves when the caller may take a step. The first steps of a burst do not wait. @returns {Promise<void>} */
  async turn() {
    if (this.#taken === STEPS_PER_TURN) return new Promise((admit) => this.#waiting.push(admit));
    if (this.#taken++ === 0) setImmediate(() => this.#nextTurn());
  }

  #nextTurn() {
    const admitted = this.#waiting.splice(0, STEPS_PER_TURN);
    this.#taken = admitted.length;
    if (this.#taken > 0) setImmediate(() => this.#nextTurn());
    for (const admit of admitted) admit();
  }
}

module.exports = { Pacer };
