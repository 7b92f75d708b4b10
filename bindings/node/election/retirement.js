'use strict';
// What a member does between a signal and its stop, in an application that has a listener for that signal. The listener may
// exit at once, so the member starts no more work, and its running work goes first. Its locks and calls stay available.

const { clearTimeout, setTimeout } = require('node:timers'); // taken now, before a test fakes them
const { setTimeout: sleep } = require('node:timers/promises');
const { InterrexError } = require('../common/error.js');

/**
 * @typedef {object} Retiree
 * @property {(isRetired: boolean) => void} standDown - makes it ineligible, which drains its work
 * @property {() => boolean} hasWork - by a local count, because the store may not answer
 * @property {() => (() => void) | null} [keepLease] - until the result is called
 * @property {(warning: Error) => void} warn
 */

/** The method of an election or a group that begins this. It resolves when the listener is to get the signal. */
const RETIRE = Symbol.for('interrex.retire');

const POLL_MS = 5;
const WAIT_MOST_MS = 5000;
const WAIT_SHARE = 0.8; // work that watches a flag of the listener must still end before it is aborted
const LEASE_KEPT_MS = 5000; // so that the listener can still publish
const LIVES_ON_MS = 60_000;

const LIVES_ON =
  'this process has outlived the signal to stop by a minute. This member no longer competes, so it does no leader work: ' +
  'exit in your listener, call start() to compete again, or set handleSignals: false';

class Retirement {
  #member;
  #drainLimitMs;
  /** @type {Promise<void> | null} */
  #waited = null;
  /** @type {(() => void) | null} */
  #releaseLease = null;
  /** @type {NodeJS.Timeout | undefined} */
  #timer;

  /** @param {Retiree} member @param {number} drainLimitMs */
  constructor(member, drainLimitMs) {
    this.#member = member;
    this.#drainLimitMs = drainLimitMs;
  }

  get keepsLease() {
    return this.#releaseLease !== null;
  }

  /** @param {boolean} waitsInFull - no listener of the application needs a share of the drain */
  begin(waitsInFull) {
    if (this.#waited) return this.#waited;
    this.#releaseLease = this.#member.keepLease?.() ?? null;
    this.#member.standDown(true);
    const warn = () => this.#member.warn(new InterrexError(LIVES_ON, 'STATE'));
    this.#timer = setTimeout(warn, this.#drainLimitMs + LIVES_ON_MS).unref();
    const drained = this.#drained();
    const shareMs = Math.min(WAIT_SHARE * this.#drainLimitMs, WAIT_MOST_MS);
    const waitMs = waitsInFull ? this.#drainLimitMs : shareMs;
    return (this.#waited = Promise.race([drained, sleep(waitMs, undefined, { ref: false })]));
  }

  /** The core knows a retirement as a resignation until the stop reaches it. @param {string} reason - of a defeat */
  explain(reason) {
    return this.#waited && reason === 'resigned' ? 'stopped' : reason;
  }

  releaseLease() {
    this.#releaseLease?.();
    this.#releaseLease = null;
  }

  /** The member stops, as was expected. */
  stop() {
    clearTimeout(this.#timer);
    this.releaseLease();
  }

  /** The member competes again. */
  end() {
    if (!this.#waited) return;
    this.stop();
    this.#waited = null;
    this.#member.standDown(false);
  }

  async #drained() {
    const kept = this.#releaseLease;
    while (this.#member.hasWork()) await sleep(POLL_MS, undefined, { ref: false });
    setTimeout(() => kept === this.#releaseLease && this.releaseLease(), LEASE_KEPT_MS).unref();
  }
}

module.exports = { RETIRE, Retirement };
