'use strict';
// Passes the core's abort of a run on to its function and its caller. The core decides when to abort and when to abandon.

const { InterrexError } = require('../common/error.js');
const { LazyController } = require('../common/signals.js');
const { Scope } = require('../election/leadership.js');
const { RUN, runIn } = require('../supervision/current.js');

/** @import { Leadership } from '../index.js' */
/** @import { Frame } from '../supervision/current.js' */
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
  /** @type {PromiseWithResolvers<void> | undefined} */
  #abandonment;
  /** @type {((value?: unknown) => void) | undefined} Ends the wait for its function. */
  #giveUp;

  /** @param {AbortHandle} handle @param {number} ticket @param {Scope} scope @param {Scope[]} idle - takes the scope back */
  constructor(handle, ticket, scope, idle) {
    this.#handle = handle;
    this.ticket = ticket;
    this.scope = scope;
    this.idle = idle;
    scope.leadership.token[RUN].run = this;
  }

  get abandoned() {
    this.#abandonment ??= Promise.withResolvers();
    if (this.isAbandoned) this.#abandonment.resolve();
    return this.#abandonment.promise;
  }

  /** Settles as `fn` does, or resolves once the run is abandoned. @param {Frame} frame @param {(work: any) => unknown} fn */
  call(frame, fn) {
    const { promise, resolve, reject } = Promise.withResolvers();
    this.#giveUp = resolve;
    // The event loop may have stood still since the run was granted, for so long that its lock is gone.
    if (!this.#handle?.onceAborted(this.ticket)?.isAbandoned)
      runIn(frame, fn, frame.work).then(resolve, reject);
    this.update();
    return promise;
  }

  end() {
    this.update(); // its warning may still be queued
    this.#handle = this.#giveUp = undefined;
    // An idle scope must not keep the run's result alive.
    if (!this.isAbandoned) this.scope.leadership.token[RUN].run = undefined;
  }

  update() {
    const state = this.#handle?.onceAborted(this.ticket);
    if (!state) return;
    this.isAbandoned = state.isAbandoned;
    this.scope.abort((this.reason ??= new InterrexError(state.message, 'CANCELLED')));
    if (!state.isAbandoned) return;
    this.#abandonment?.resolve();
    this.#giveUp?.();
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

  /** @param {string} job @param {number} ticket @param {Leadership} leadership */
  begin(job, ticket, leadership) {
    const idle = this.#idle.getOrInsertComputed(leadership, () => new Map()).getOrInsert(job, []);
    const run = new AbortableRun(this.#handle, ticket, idle.pop() ?? scopeOfRuns(leadership), idle);
    this.#runs.add(run);
    return run;
  }

  /** Returns why it was aborted, if it was. It may be called again. @param {AbortableRun} run */
  end(run) {
    if (this.#runs.delete(run)) {
      run.end();
      if (!run.reason) run.idle.push(run.scope);
    }
    return run.reason;
  }
}

module.exports = { AbortableRun, Aborts };
