'use strict';
// Keeps an election from leading while an instance of the replaced package is seen. It never writes where the old package
// reads, so the old instances go on electing their own leader.

const { setTimeout: sleep } = require('node:timers/promises');
const { clearTimeout, setTimeout } = require('node:timers'); // taken now, before a test fakes them
const { DEPENDENTS } = require('../election/dependents.js');

/** @import { Election } from '../index.js' */
/** @import { Lookout } from './predecessor.js' */

const LOOK_EVERY_MS = 1000;
const AFTER_FAILURE_MS = 10_000;
/** The longest that a look without an answer delays the first leadership. */
const FIRST_LOOK_MS = 3000;

/** Unlike setEligible(), it leaves the application's own choice in force. @param {Election} election @param {boolean} isBarred */
function bar(election, isBarred) {
  Reflect.get(election, Symbol.for('interrex.bar'))(isBarred);
}

/** @param {string} sign - of an old instance */
const standingBy = (sign) =>
  `${sign}. This instance does not lead until the old ones are gone (docs/operating/migrating.md)`;

class Standby {
  #election;
  #lookout;
  #isForTests;
  /** @type {'unknown' | 'seen' | 'clear'} */
  #state = 'clear';
  /** Consecutive looks that have found nobody. */
  #absences = 0;
  #watching = new AbortController();
  #onLooked = () => {};

  /** @param {Election} election @param {Lookout} lookout */
  constructor(election, lookout) {
    this.#election = election;
    this.#lookout = lookout;
    // A test double leads when its test says so, and reaches no server.
    this.#isForTests = Reflect.get(election, DEPENDENTS).isForTests;
    if (this.#isForTests) return;
    election.on('connected', (isConnected) => {
      this.#watching.abort();
      if (isConnected) void this.#watch((this.#watching = new AbortController()).signal);
      else this.#onLooked();
    });
  }

  /** Before each start: the election does not lead until it has looked. */
  expect() {
    if (!this.#isForTests) this.#become('unknown');
  }

  /** Resolves when the first look has ended, or no look is under way. @returns {Promise<void>} */
  async looked() {
    if (this.#state !== 'unknown' || !this.#election.connected) return;
    await new Promise((resolve) => (this.#onLooked = () => resolve(undefined)));
  }

  /** @param {AbortSignal} signal */
  async #watch(signal) {
    this.#absences = 0;
    const late = setTimeout(() => signal.aborted || this.#failed('no answer'), FIRST_LOOK_MS);
    late.unref();
    while (!signal.aborted) {
      let pause = LOOK_EVERY_MS;
      try {
        const sign = await this.#lookout.look(signal);
        if (!signal.aborted) this.#found(sign);
      } catch (error) {
        if (!signal.aborted) this.#failed(error instanceof Error ? error.message : String(error));
        pause = AFTER_FAILURE_MS;
      }
      clearTimeout(late);
      await sleep(pause, undefined, { signal, ref: false }).catch(() => {});
    }
  }

  /** @param {string | undefined} sign */
  #found(sign) {
    if (sign === undefined) {
      const isGone = this.#absences++ * LOOK_EVERY_MS >= this.#lookout.graceMs;
      if (isGone || this.#state === 'unknown') this.#become('clear');
      return;
    }
    this.#absences = 0;
    if (this.#state === 'seen') return;
    this.#become('seen');
    this.#lookout.warn(standingBy(sign));
    // A listener of the application that throws must not end the watch.
    if (this.#lookout.onSeen) queueMicrotask(this.#lookout.onSeen);
  }

  /** An instance that was seen counts until a look shows that it has gone. @param {string} why */
  #failed(why) {
    this.#absences = 0;
    if (this.#state !== 'unknown') return;
    this.#become('clear');
    this.#lookout.warn(
      `could not look for instances of the replaced package (${why}), so this instance may lead beside one`,
    );
  }

  /** @param {'unknown' | 'seen' | 'clear'} state */
  #become(state) {
    if (state === this.#state) return;
    this.#state = state;
    bar(this.#election, state !== 'clear');
    this.#onLooked();
  }
}

module.exports = { Standby, bar, standingBy };
