'use strict';
// The runOnce() calls that found their partition elsewhere, and have returned. The job ledger keeps their ticks and decides
// which of them run. This waits for it in the callers' place, and limits how many of their functions stay in memory.

const { InterrexError } = require('../common/error.js');
const { failure } = require('../supervision/interruption.js');
const { SCHEDULER } = require('../jobs/once.js');
const { onAbort } = require('../common/signals.js');
const { shown } = require('../common/values.js');

/** @import { Election } from '../election/election.js' */
/** @import { Reports } from './reports.js' */
/** @import { Slot } from './slot.js' */

const CALLS_MAX = 100_000;
const COLLECT_MS = 1000;
const WITHDRAWN = Symbol('withdrawn'); // the default reason would cost a stack trace per call

class KeptCalls {
  #reports;
  #limit;
  /** @type {Map<AbortController, Slot>} Oldest first. */
  #calls = new Map();
  /** @type {NodeJS.Timeout | undefined} */
  #timer;

  /** @param {Reports} reports */
  constructor(reports, limit = CALLS_MAX) {
    this.#reports = reports;
    this.#limit = limit;
  }

  /** @param {Slot} slot @param {Parameters<Election['runOnce']>} call */
  async keep(slot, ...[job, tick, fn, options = {}]) {
    if (SCHEDULER in options) return; // a scheduler's function does nothing once its question is answered
    const controller = new AbortController();
    const [{ signal }, given] = [controller, Reflect.get(options, 'signal')];
    const forget = given && onAbort(given, () => controller.abort(given.reason));
    if (this.#calls.set(controller, slot).size > this.#limit) this.#dropOldest();
    this.#timer ??= setInterval(() => this.#collect(), COLLECT_MS).unref();
    try {
      await slot.election.runOnce(job, tick, fn, {
        ...options,
        signal,
        [SCHEDULER]: { mode: 'keep' },
      });
    } catch (error) {
      const code = error instanceof InterrexError ? error.code : undefined;
      if ((signal.aborted && error === signal.reason) || code === 'STOPPED') return;
      const { partition } = slot;
      const story = `tick ${tick} of the job ${shown(job)} failed in partition ${partition}`;
      const problem = Object.assign(failure(story, error, code), { partition });
      queueMicrotask(() => this.#reports.tell('error', problem));
    } finally {
      forget?.();
      this.#calls.delete(controller);
    }
  }

  /** Not sooner, because a tick whose start is recorded has to run. @param {Promise<unknown>} drained */
  withdrawAfter(drained) {
    const controllers = [...this.#calls.keys()];
    return drained.finally(() => controllers.forEach((it) => it.abort(WITHDRAWN)));
  }

  #dropOldest() {
    const [[controller, { partition }]] = this.#calls;
    this.#calls.delete(controller);
    controller.abort(WITHDRAWN);
    const message =
      `more than ${this.#limit} runOnce() calls are waiting for partitions of other members. The oldest are dropped, ` +
      'so their ticks may be missed if a partition moves: shorten grace';
    this.#reports.ofPartition('warning', new InterrexError(message, 'FULL'), partition);
  }

  /** A stopped election does not announce its events, such as the expiry of a tick. */
  #collect() {
    for (const slot of new Set(this.#calls.values())) slot.handle.onReady();
    if (this.#calls.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }
}

module.exports = { KeptCalls };
