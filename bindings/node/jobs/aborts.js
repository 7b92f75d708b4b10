'use strict';
// Passes the core's abort of a run on to its function and its caller. The core decides when to abort and when to abandon.

const { InterrexError } = require('../common/error.js');
const { LazyController } = require('../common/signals.js');
const { Scope } = require('../election/leadership.js');
const { RUN } = require('../supervision/current.js');

/** @import { Leadership } from '../index.js' */
/** @typedef {{ onceAborted(ticket: number): { message: string, isAbandoned: boolean } | null }} AbortHandle */

/** Unlike a Flag, it gives a leadership signals that can be read through a Proxy. */
class Controller extends LazyController {
  aborted = false;

  /** @override @param {unknown} reason */
  abort(reason) {
    this.aborted = true;
    super.abort(() => reason);
  }
}

/** Its token is a copy, by which the fence helpers recognize the run in any context. @param {Leadership} leadership */
function scopeOfRuns(leadership) {
  const original = leadership.token;
  const token = Object.defineProperty({ ...original }, RUN, { value: { original } });
  return new Scope(leadership, undefined, Controller, token);
}

class AbortableRun {
  /** @type {AbortHandle | undefined} Until it has ended. */
  #handle;
  /** @type {InterrexError | undefined} Why it was aborted. */
  reason;
  isAbandoned = false;
  #abandon = () => {};
  /** @type {Promise<void>} */
  abandoned = new Promise((resolve) => (this.#abandon = resolve));

  /** @param {AbortHandle} handle @param {number} ticket @param {Scope} scope */
  constructor(handle, ticket, scope) {
    this.#handle = handle;
    this.ticket = ticket;
    this.scope = scope;
    scope.leadership.token[RUN].run = this;
  }

  end() {
    this.update(); // its warning may still be queued
    this.#handle = undefined;
    // An idle scope must not keep the run's result alive.
    if (!this.isAbandoned) this.scope.leadership.token[RUN].run = undefined;
  }

  update() {
    const state = this.#handle?.onceAborted(this.ticket);
    if (!state) return;
    this.isAbandoned = state.isAbandoned;
    this.scope.abort((this.reason ??= new InterrexError(state.message, 'CANCELLED')));
    if (state.isAbandoned) this.#abandon();
  }
}

class Aborts {
  #handle;
  /** @type {Set<AbortableRun>} */
  #runs = new Set();
  /**
   * A run's signal must still abort with its leadership after the run has ended. A new scope for each run would therefore
   * stay for that long, so the runs of a job share one until it is aborted.
   *
   * @type {WeakMap<Leadership, Map<string, Scope[]>>}
   */
  #idle = new WeakMap();

  /** @param {AbortHandle} handle */
  constructor(handle) {
    this.#handle = handle;
  }

  /** A warning follows each abort, unless the queue of events overflows. @param {{ code: string }} warning */
  warned({ code }) {
    if (code === 'CANCELLED' || code === 'OVERFLOW') for (const run of this.#runs) run.update();
  }

  /**
   * Settles as `fn` does, except that an aborted run rejects with the reason, and an abandoned one does so at once.
   *
   * @param {string} job @param {number} ticket @param {Leadership} leadership
   * @param {(run: AbortableRun) => Promise<unknown>} fn
   */
  async watch(job, ticket, leadership, fn) {
    const idle = this.#idleScopes(job, leadership);
    const run = new AbortableRun(this.#handle, ticket, idle.pop() ?? scopeOfRuns(leadership));
    this.#runs.add(run);
    const end = () => {
      run.end();
      this.#runs.delete(run);
      if (!run.reason) idle.push(run.scope);
      return run.reason;
    };
    let value;
    try {
      // The event loop may have stood still since the run was granted, for so long that its lock is gone.
      const result = this.#handle.onceAborted(ticket)?.isAbandoned ? undefined : fn(run);
      run.update();
      value = await Promise.race([result, run.abandoned]);
    } catch (/** @type {any} */ error) {
      const reason = end();
      if (reason && error !== reason && error?.cause !== reason) reason.cause = error;
      throw reason ?? error;
    }
    if (end()) throw run.reason;
    return value;
  }

  /** @param {string} job @param {Leadership} leadership @returns {Scope[]} */
  #idleScopes(job, leadership) {
    const byJob = this.#idle.get(leadership) ?? new Map();
    this.#idle.set(leadership, byJob);
    if (!byJob.has(job)) byJob.set(job, []);
    return byJob.get(job);
  }
}

module.exports = { Aborts };
