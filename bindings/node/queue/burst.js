'use strict';
// Merges the single adds that an application makes at once, as with Promise.all, into few calls. Each keeps its own result,
// and their order is kept. The first never waits, and the others wait only for the microtasks that are already queued.

/** @import { Add } from './one-script.js' */
/** @typedef {Add & { resolve(reply: unknown): void, reject(error: unknown): void }} Waiting */

/** Redis works on one call while the next is being built. */
const ADDS_MAX = 20;
/** A test's fake timers may replace queueMicrotask. */
const NOW = Promise.resolve();

class Bursts {
  /** @type {Waiting[] | null} Null between bursts. */
  #waiting = null;
  #sendAlone;
  #sendAsOne;

  /**
   * @param {(add: Add) => Promise<unknown>} sendAlone
   * @param {(adds: Add[]) => Promise<[Error | null, unknown][]> | null} sendAsOne - neither may throw
   */
  constructor(sendAlone, sendAsOne) {
    this.#sendAlone = sendAlone;
    this.#sendAsOne = sendAsOne;
  }

  /** @param {Add} add */
  send(add) {
    const waiting = this.#waiting;
    if (waiting === null) {
      this.#waiting = [];
      void NOW.then(this.#end);
      return this.#sendAlone(add);
    }
    return new Promise((resolve, reject) => {
      const { name, args, proof } = add; // a spread is much slower
      if (waiting.push({ name, args, proof, resolve, reject }) === ADDS_MAX) this.flush();
    });
  }

  /** Sends what waits, so that no other command overtakes it. */
  flush() {
    if (!this.#waiting?.length) return;
    const adds = this.#waiting.splice(0);
    const sent = adds.length > 1 && this.#sendAsOne(adds);
    if (!sent) return adds.forEach((add) => add.resolve(this.#sendAlone(add)));
    sent.then(
      (results) =>
        results.forEach(([error, reply], at) =>
          error ? adds[at].reject(error) : adds[at].resolve(reply),
        ),
      (error) => adds.forEach((add) => add.reject(error)),
    );
  }

  #end = () => {
    this.flush();
    this.#waiting = null;
  };
}

module.exports = { Bursts };
