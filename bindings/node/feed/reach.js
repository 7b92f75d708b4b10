'use strict';
// Bounds each request to the queue's Redis, and notices an owner that gets no answers, however its client fails.

const { clearTimeout, setTimeout } = require('node:timers'); // taken now, before a test fakes them
const { InterrexError } = require('../common/error.js');
const { onAbort } = require('../common/signals.js');

/** @import { Leadership } from '../index.js' */
/** @import { Report } from './report.js' */

/** A queue's client may wait for its server for ever, and another instance may reach it. */
const ANSWER_MS = 30_000;
/** From then on the status shows it. */
const SLOW_MS = 5000;

const silence = (ms = ANSWER_MS) =>
  new InterrexError(`the queue's server did not answer for ${ms / 1000} s`, 'TIMEOUT');

/**
 * Giving a request up is safe: if it lands later, it changes the stamp, and the feed starts from there.
 *
 * @template T @param {Promise<T>} request @param {AbortSignal} [signal] @returns {Promise<T>}
 */
function answerTo(request, signal) {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(silence()), ANSWER_MS).unref();
    const forget = signal && onAbort(signal, () => reject(signal.reason));
    void request.then(resolve, reject).then(() => {
      clearTimeout(timer);
      forget?.();
    });
  });
}

class Reach {
  /** @type {unknown} The error of the last request that added no job. The next answer makes up for it. */
  readError;
  /** @type {NodeJS.Timeout | undefined} From the first request after the last answer. */
  #timer;
  #report;
  #onUnreachable;

  /** @param {Report} report @param {(error: Error) => void} onUnreachable */
  constructor(report, onUnreachable) {
    this.#report = report;
    this.#onUnreachable = onUnreachable;
  }

  /** Only a write delays a handover. @template T @param {Promise<T>} request @param {Leadership} leadership */
  async answer(request, leadership, { isWrite = false } = {}) {
    this.#timer ??= setTimeout(() => {
      if (!this.#report.state.isFailing)
        this.#report.noteError({ cause: silence(SLOW_MS).message }, false);
      this.#timer = setTimeout(() => {
        this.reset();
        this.#onUnreachable(silence());
      }, ANSWER_MS - SLOW_MS).unref();
    }, SLOW_MS).unref();
    try {
      const answer = await answerTo(request, isWrite ? leadership.signal : leadership.draining);
      this.reset();
      return answer;
    } catch (error) {
      if (!isWrite) this.readError = error;
      throw error;
    }
  }

  reset() {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}

module.exports = { ANSWER_MS, Reach, answerTo };
