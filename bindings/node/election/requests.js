'use strict';
// What was asked of the core and takes time: a ticket goes out, a settled event comes back, and a promise stands
// between the two. Each promise settles once, by the election's stop unless it is a kept tick. Nothing is asked twice.

const { haltingPromise } = require('../supervision/halting.js');

class Requests {
  #waiting = new Map(); // by ticket

  /**
   * `prepare` makes the bytes: what it throws is a mistake of the program. `ask` hands them over and gives a ticket, 0
   * where there is nothing to wait for. Resolves with what `shape` makes of the settled event.
   */
  begin(prepare, ask, shape = () => undefined) {
    let bytes;
    try {
      bytes = prepare();
    } catch (error) {
      return Promise.reject(error);
    }
    const promise = haltingPromise((resolve, reject) => {
      const ticket = ask(bytes);
      if (ticket === 0) resolve();
      else this.#waiting.set(ticket, { resolve: (event) => resolve(shape(event)), reject });
    });
    // The world's trouble must not end the process because of a message that nobody waits for.
    promise.catch(() => {});
    return promise;
  }

  /** For a request that the caller has made itself. */
  wait(ticket) {
    return new Promise((resolve, reject) => this.add(ticket, { resolve, reject }));
  }

  /** Likewise, without a promise. The waiter has `resolve(event)`, `reject(error)` and perhaps `outlastsStop`. */
  add(ticket, waiter) {
    this.#waiting.set(ticket, waiter);
  }

  settle(event) {
    const waiter = this.#waiting.get(event.ticket);
    this.#waiting.delete(event.ticket);
    if (event.error !== null) waiter?.reject(event.error);
    else waiter?.resolve(event);
  }

  /** The election has stopped: whatever is left is told so. */
  end(error) {
    for (const [ticket, { outlastsStop }] of this.#waiting)
      if (!outlastsStop) this.settle({ ticket, error });
  }
}

module.exports = { Requests };
