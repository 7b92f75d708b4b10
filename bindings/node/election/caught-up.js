'use strict';
// Waits until the core says that an election has caught up. The core gives overlapping waits one ticket, so they share one
// request here, and each leaves it by its own AbortSignal.

const { checkWaiting } = require('../common/arguments.js');
const { InterrexError } = require('../common/error.js');
const { Waiters } = require('./waiters.js');

class CaughtUp {
  #handle;
  #requests;
  /** @type {Map<number, Waiters>} */
  #byTicket = new Map();

  /**
   * @param {{ whenCaughtUp(): number }} handle
   * @param {{ wait(ticket: number): Promise<void> }} requests
   */
  constructor(handle, requests) {
    this.#handle = handle;
    this.#requests = requests;
  }

  /**
   * @param {Promise<void> | undefined} started - the promise of start(); the core may not have heard of that call yet
   * @param {{ signal?: AbortSignal }} options
   * @returns {Promise<void>}
   */
  async wait(started, options) {
    checkWaiting(options, 'whenCaughtUp');
    const { signal } = options;
    if (signal?.aborted) throw signal.reason;
    if (!started) throw new InterrexError('the election is stopped: start() it first', 'STOPPED');
    await settledBy(started).wait(signal);
    if (signal?.aborted) throw signal.reason;
    const ticket = this.#handle.whenCaughtUp();
    const waiters =
      this.#byTicket.get(ticket) ??
      settledBy(this.#requests.wait(ticket).finally(() => this.#byTicket.delete(ticket)));
    this.#byTicket.set(ticket, waiters);
    await waiters.wait(signal);
  }
}

/** @param {Promise<unknown>} promise */
function settledBy(promise) {
  const waiters = new Waiters();
  promise.then(
    () => waiters.resolve(undefined),
    (error) => waiters.reject(error),
  );
  return waiters;
}

module.exports = { CaughtUp };
