'use strict';
// setPriority() and setEligible(): what a running member may change about its candidacy.

const { once } = require('node:events');
const native = require('../native/native.js');
const { argumentError } = require('../common/arguments.js');
const { asBoolean, asNumber } = require('../common/settings.js');
const { shown } = require('../common/values.js');

/** @import { Leaderships } from './leaderships.js' */
/** @import { Requests } from './requests.js' */
/**
 * @typedef {object} Handle
 * @property {(priority: number, waits: boolean) => number} setPriority
 * @property {(isEligible: boolean, waits: boolean) => number} setEligible
 */

/** @param {unknown} given */
function readPriority(given) {
  const priority = asNumber(given);
  const most = native.limits.priority;
  if (Number.isInteger(priority) && Math.abs(Number(priority)) <= most) return priority;
  throw argumentError(
    `setPriority() takes an integer from ${-most} to ${most}, not ${shown(priority)}`,
    typeof priority === 'number' ? 'ERR_INVALID_ARG_VALUE' : 'ERR_INVALID_ARG_TYPE',
  );
}

/** @param {unknown} given */
function readEligible(given) {
  const isEligible = asBoolean(given);
  if (typeof isEligible === 'boolean') return isEligible;
  throw argumentError(`setEligible() takes true or false, not ${shown(given)}`);
}

class Standing {
  #handle;
  #requests;
  #leaderships;
  #isWanted = true;
  /** @type {Set<string>} */
  #bars = new Set();

  /** @param {Handle} handle @param {Requests} requests @param {Leaderships} leaderships */
  constructor(handle, requests, leaderships) {
    this.#handle = handle;
    this.#requests = requests;
    this.#leaderships = leaderships;
  }

  /** @param {unknown} priority @param {boolean} isRunning @returns {Promise<void>} */
  setPriority(priority, isRunning) {
    return this.#requests.begin(
      () => readPriority(priority),
      (/** @type {number} */ value) => this.#handle.setPriority(value, isRunning),
    );
  }

  /** @param {unknown} given @param {boolean} isRunning @returns {Promise<void>} */
  setEligible(given, isRunning) {
    const ask = (/** @type {boolean} */ isEligible) => {
      const ticket = this.#handle.setEligible(isEligible && this.#bars.size === 0, isRunning);
      this.#isWanted = isEligible;
      if (!isEligible) this.#leaderships.givenUp('resigned');
      return ticket;
    };
    return this.#requests.begin(
      () => readEligible(given),
      ask,
      /** @type {() => any} */ (() => this.#drained()),
    );
  }

  /**
   * A barred member is not eligible, whatever the application has set.
   *
   * @param {boolean} isBarred @param {'resigned' | 'stopped'} reason - of a compat module, or of a retirement
   */
  setBarred(isBarred, reason = 'resigned') {
    this.#bars[isBarred ? 'add' : 'delete'](reason);
    this.#handle.setEligible(this.#isWanted && this.#bars.size === 0, false);
    if (isBarred) this.#leaderships.givenUp(reason);
  }

  async #drained() {
    const { current } = this.#leaderships;
    if (current === null || current.signal.aborted) return;
    if (current.draining.aborted || !current.check()) await once(current.signal, 'abort');
  }
}

module.exports = { Standing };
