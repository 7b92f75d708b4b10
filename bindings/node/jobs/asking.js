'use strict';
// One request to the job ledger, until the core has answered it. An object takes far less memory than a suspended function, and
// 100,000 may wait.

const { onAbort } = require('../common/signals.js');

/** @import { Flag } from '../common/signals.js' */
/** @import { Leadership, Token } from '../index.js' */
/** @typedef {{ withdraw(ticket: number): void, leadershipOf(token: Token): Leadership }} Ledger */

class Asking {
  /** 0 if no run was granted. */
  attempt = 0;
  /** @type {Leadership | null} */
  leadership = null;
  /** @type {Promise<void> | undefined} */
  answered;
  #ledger;
  #signal;
  /** @type {(() => void) | undefined} */
  #wake;
  /** @type {(() => void) | undefined} */
  #forget;
  /** @type {unknown} */
  #error;

  /**
   * @param {Ledger} ledger @param {number} ticket @param {boolean} outlastsStop
   * @param {AbortSignal | Flag} [signal] - withdraws the request
   */
  constructor(ledger, ticket, outlastsStop, signal) {
    this.#ledger = ledger;
    this.ticket = ticket;
    this.outlastsStop = outlastsStop;
    this.#signal = signal;
    this.answered = new Promise((resolve) => (this.#wake = resolve));
    if (signal) this.#forget = onAbort(signal, () => ledger.withdraw(ticket));
  }

  /** @param {{ attempt: number, token: Token }} event */
  resolve({ attempt, token }) {
    this.attempt = attempt;
    // Now, in the order of events: by the next turn its end may have been announced.
    this.leadership = attempt > 0 ? this.#ledger.leadershipOf(token) : null;
    this.#wake?.();
  }

  /** @param {unknown} error */
  reject(error) {
    this.#error = error;
    this.#wake?.();
  }

  /** Call this once it is answered. It throws if the request has failed, or was withdrawn. */
  end() {
    this.#forget?.();
    this.answered = this.#wake = this.#forget = undefined;
    if (!this.#error && !this.#signal?.aborted) return;
    this.#ledger.withdraw(this.ticket);
    throw this.#error ?? this.#signal?.reason;
  }
}

module.exports = { Asking };
