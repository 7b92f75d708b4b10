'use strict';
// Those who wait for the next leadership. Each is told once: the leadership, why there will be none, or the reason of its
// own signal.

const { haltingPromise } = require('../supervision/halting.js');

class Waiters {
  #waiting = new Set();

  wait(signal) {
    return haltingPromise((resolve, reject) => {
      const leave = () => {
        this.#waiting.delete(waiter);
        signal?.removeEventListener('abort', abort);
      };
      const waiter = {
        resolve: (leadership) => (leave(), resolve(leadership)),
        reject: (error) => (leave(), reject(error)),
      };
      const abort = () => waiter.reject(signal.reason);
      signal?.addEventListener('abort', abort, { once: true });
      this.#waiting.add(waiter);
    });
  }

  resolve(leadership) {
    for (const waiter of [...this.#waiting]) waiter.resolve(leadership);
  }

  reject(error) {
    for (const waiter of [...this.#waiting]) waiter.reject(error);
  }
}

function deferred() {
  const it = {};
  it.promise = new Promise((resolve, reject) => Object.assign(it, { resolve, reject }));
  // Whoever awaits it gets the error; stop() before that must not count as an unhandled rejection.
  it.promise.catch(() => {});
  return it;
}

module.exports = { Waiters, deferred };
