'use strict';
// The promises of start() and stop(), which may be called in any order and any number of times.

const { InterrexError } = require('../common/error.js');
const { mustHalt } = require('../supervision/halting.js');
const { failure } = require('../supervision/interruption.js');
const { deferred } = require('./waiters.js');

/** @import { Carrier } from './carrier.js' */
/** @typedef {{ promise: Promise<void>, resolve(): void, reject(error: unknown): void }} Deferred */
/**
 * @typedef {object} Steps
 * @property {() => void} start - starts the core's election
 * @property {() => void} stop - stops it; `stopped()` is called when it has
 * @property {(error?: unknown) => void} abandon - no leadership will come of this start; with an error, unasked
 * @property {(error: unknown) => void} report - emits the reason why a start failed
 */

const stopped = (what = 'the election is stopped') => new InterrexError(what, 'STOPPED');

/** @type {WeakSet<object>} The STOPPED errors of elections that were never started. */
const unstarted = new WeakSet();

/** Whether a STOPPED error comes from a missing start(), and not from stop(). @param {object} error */
const isUnstarted = (error) => unstarted.has(error);

/** The property of an election that says whether it was never started or stopped. */
const IS_UNUSED = Symbol.for('interrex.isUnused');

class Life {
  #wasUsed = false;
  #steps;
  #carrier;
  /** @type {Deferred | null} From start() until stop(). */
  #starting = null;
  /** @type {Deferred | null} From stop() until the stopped event. */
  #stopping = null;
  /** @type {Error | null} Of this start; the reason if the election ends by itself. */
  lastError = null;

  /** @param {Steps} steps @param {Carrier} carrier */
  constructor(steps, carrier) {
    this.#steps = steps;
    this.#carrier = carrier;
  }

  /** The promise of start(), until stop() is called. */
  get joined() {
    return this.#starting?.promise;
  }

  get isUnused() {
    return !this.#wasUsed;
  }

  /** Whether the core will still deliver events. */
  get isRunning() {
    return this.#starting !== null || this.#stopping !== null;
  }

  /** The error for a call that needs start() first. */
  notStarted() {
    const error = stopped('the election is stopped: start() it first');
    if (!this.#wasUsed) unstarted.add(error);
    return error;
  }

  start() {
    this.#wasUsed = true;
    if (this.#starting !== null) return this.#starting.promise;
    const starting = /** @type {Deferred} */ (deferred());
    this.#starting = starting;
    if (this.#stopping === null) this.#begin(starting); // else once it has stopped
    return starting.promise;
  }

  /** @param {Deferred} starting */
  async #begin(starting) {
    const isWanted = () => this.#starting === starting;
    const run = () => {
      this.lastError = null;
      this.#steps.start();
    };
    try {
      if (this.#carrier.awaitsState) await this.#carrier.restore(isWanted, run);
      else run();
    } catch (error) {
      starting.reject(error);
      if (!isWanted()) return;
      this.#starting = null;
      this.#steps.abandon(error);
      // As the core reports its own reasons: nobody may be awaiting start().
      const reason =
        error instanceof InterrexError
          ? error
          : failure('the election cannot start', error, 'SYSTEM');
      queueMicrotask(() => this.#steps.report(reason));
    }
  }

  stop() {
    this.#wasUsed = true;
    const starting = this.#starting;
    this.#starting = null;
    if (starting !== null) {
      if (!mustHalt()) starting.reject(stopped('the election was stopped before it joined'));
      this.#steps.abandon();
    }
    if (this.#stopping !== null) return this.#stopping.promise;
    if (starting === null || this.#carrier.awaitsState) return Promise.resolve();
    const stopping = /** @type {Deferred} */ (deferred());
    this.#stopping = stopping;
    try {
      this.#steps.stop();
    } catch (error) {
      this.#stopping = null;
      this.#starting = starting;
      stopping.reject(error);
    }
    return stopping.promise;
  }

  started() {
    this.#starting?.resolve();
  }

  stopped() {
    const stopping = this.#stopping;
    const starting = this.#starting;
    this.#stopping = null;
    if (stopping !== null) {
      stopping.resolve();
      // In this turn: a stop() that came between would wait for the end of what never began.
      if (starting !== null) this.#begin(starting);
      return;
    }
    // Nobody asked: it could not take part.
    this.#starting = null;
    const error = this.lastError ?? stopped('the election ended before it joined');
    starting?.reject(error);
    this.#steps.abandon(error);
  }
}

const OBSERVER =
  'this member was opened with candidate: false or hidden: true and never leads: remove that option, or listen for ' +
  'the leader event to learn who leads';

module.exports = { IS_UNUSED, Life, OBSERVER, isUnstarted, stopped };
