'use strict';
// One key in one member: has its task supervised while the key is listed and its partition is owned. It outlasts both for
// as long as a call of the task does, so that two calls never overlap.

const { enter } = require('../supervision/current.js');
const { failure, isEnding } = require('../supervision/interruption.js');
const { checkResult } = require('../supervision/lead.js');
const { CALLS_SHARE, OpenCalls } = require('../partitions/open-calls.js');
const { Supervisor } = require('../supervision/supervisor.js');
const { shown } = require('../common/values.js');
const { Waiters } = require('../election/waiters.js');
const { Run } = require('./run.js');

/** @import { Leadership } from '../index.js' */
/** @import { Problem } from '../supervision/supervisor-types.js' */
/** @import { Work } from '../supervision/work.js' */
/** @import { Key, KeyHost, Shard } from './key-types.js' */

/** After this many failures without a start, calls no longer wait for it. */
const FAILURES_MAX = 3;

/** A task's current(). Its signal is made on demand. */
class KeyWork {
  /** @param {Leadership} leadership @param {number | string} partition @param {string} key */
  constructor(leadership, partition, key) {
    this.leadership = leadership;
    this.partition = partition;
    this.key = key;
    Object.defineProperty(this, 'signal', KeyWork.#SIGNAL);
  }

  get signal() {
    return this.leadership.signal;
  }

  // An own property survives a spread.
  static #SIGNAL = {
    ...Object.getOwnPropertyDescriptor(this.prototype, 'signal'),
    enumerable: true,
  };
}

class KeyTask {
  key;
  #host;
  #shard;
  #supervisor;
  /** @type {Run | null} */
  #run = null;
  /** @type {Run | null} That of the task's call in progress, which may be an earlier one. */
  #called = null;
  #isWorking = true;
  /** @type {'running' | 'failing' | null} */
  #counted = null;
  /** @type {(() => void) | null} Ends the wait for the pacer. */
  #onTurn = null;
  /** @type {Waiters | null} Calls that wait for the start. */
  #waiters = null;

  /** @param {Key} key @param {Shard} shard @param {KeyHost} host */
  constructor(key, shard, host) {
    this.key = key;
    this.#shard = shard;
    this.#host = host;
    this.#supervisor = new Supervisor(host.policy, this);
  }

  get isWanted() {
    return this.#run?.reason === null;
  }

  get refusal() {
    return this.#run?.refusal;
  }

  get hasStarted() {
    return this.#run?.hasStarted ?? false;
  }

  /** @param {Key} key - in the form that is listed now @param {Leadership} whole @param {Work} work */
  start(key, whole, work) {
    if (this.isWanted) return;
    this.key = key;
    this.#run = new Run(whole, work);
    this.#count();
    void this.#supervisor.supervise(/** @type {any} */ (this.#run));
  }

  /** Calls in progress come first, since they use what the task holds. @param {Error} reason @param {boolean} waits */
  drain(reason, waits) {
    const run = this.#run;
    if (!run || run.reason) return;
    this.#unwant(run, reason);
    if (run.calls === 0 || !waits) this.#drain(run);
    else run.after(CALLS_SHARE * this.#host.policy.drainLimit, () => this.#drain(run));
  }

  /** @param {Leadership} whole - was aborted @param {boolean} isAwaited - a move waits for the task to return */
  lost(whole, isAwaited) {
    for (const run of [this.#called, this.#run]) {
      if (run?.within !== whole) continue;
      if (!run.reason) this.#unwant(run, whole.signal.reason);
      if (isAwaited && run === this.#called) run.abort(whole.signal.reason);
      else this.#end(run, whole.signal.reason);
    }
  }

  finished() {
    return this.#supervisor.finished();
  }

  // ---- calls of handle() -----------------------------------------------------------------------

  /** Resolves when the task has started or is stopped. @param {AbortSignal} signal */
  whenStarted(signal) {
    signal.throwIfAborted();
    this.#host.pacer.hurry(this);
    const started = (this.#waiters ??= new Waiters()).wait(signal);
    const run = this.#run;
    if (run?.isParked) {
      run.isParked = false;
      this.#host.detached(() => void this.#supervisor.supervise(/** @type {any} */ (run)));
    }
    return started;
  }

  /** Delays the task's drain until the result is called. */
  use() {
    const run = /** @type {Run} */ (this.#run);
    run.calls++;
    return () => {
      if (--run.calls === 0 && run.reason) this.#drain(run);
    };
  }

  // ---- for the supervisor and the pacer --------------------------------------------------------

  get name() {
    return this.#host.handler.name(this.key);
  }

  /** @param {Leadership} leadership @returns {Promise<void> | undefined} */
  pace(leadership) {
    if (!this.#wanted(leadership) || this.#host.pacer.enter(this, this.#waiters !== null)) return;
    return new Promise((resolve) => (this.#onTurn = resolve));
  }

  wake() {
    this.#onTurn?.();
    this.#onTurn = null;
  }

  /** @param {Leadership} leadership */
  hold(leadership) {
    const run = this.#wanted(leadership);
    if (!run) return null;
    run.held = run.work.hold(run.within, this.#waiters !== null && OpenCalls.of(run.within).isOpen);
    if (run.held) return () => run.release();
    run.isParked = true;
    this.#endStart(run);
    return null;
  }

  /** @param {Leadership} leadership @param {() => void} onProgress */
  async call(leadership, onProgress) {
    const { key } = this;
    const { handler, startLimit } = this.#host;
    const run = (this.#called = /** @type {Run} */ (this.#run));
    run.after(startLimit, () => {
      this.#host.startedLate(key, this.#waiters !== null);
      this.#started(run);
    });
    this.#count();
    try {
      const work = new KeyWork(leadership, this.#shard.partition, String(key));
      checkResult(
        await enter(work, () => Promise.resolve(handler.call(key, leadership)), onProgress),
      );
      run.hasReturnedEarly = !isEnding(leadership);
      if (!run.hasReturnedEarly) return;
      this.#host.returnedEarly(key);
      this.#started(run);
    } catch (error) {
      this.#failed(run);
      throw error;
    } finally {
      this.#called = null;
      // After the supervisor has seen the outcome.
      if (run.reason) queueMicrotask(() => this.#end(run, run.reason));
      this.#count();
    }
  }

  progressed() {
    if (this.#called && !this.#called.hasStarted) this.#started(this.#called);
  }

  /** @param {Problem} problem */
  report(problem) {
    if (problem.kind === 'timeout' && this.#called) this.#failed(this.#called);
    const run = this.#wanted(problem.leadership);
    const isFarOff =
      problem.kind === 'overdue' || (problem.failure?.delay ?? 0) > this.#host.startLimit;
    // What an aborted call goes on to throw is no further failure.
    const isNew = problem.kind !== 'error' || problem.failure !== undefined;
    if (run && isNew && (++run.failures >= FAILURES_MAX || isFarOff)) {
      run.refusal = failure(
        `the task of key ${shown(this.key)} keeps failing`,
        problem.error,
      ).message;
      this.#tellWaiters();
    }
    this.#run?.work.failed();
    this.#host.onError(problem.error, 'key', String(this.key));
    this.#host.handler.report(this.key, problem);
  }

  /** @param {boolean} isWorking */
  noteWorking(isWorking) {
    this.#isWorking = isWorking;
    this.#count();
  }

  /** @param {boolean} isFailing */
  noteFailing(isFailing) {
    this.#host.ability.noteFailing(isFailing);
  }

  /** It has ignored its abort, and no restart is possible until it returns. */
  giveUp() {
    const run = this.#wanted(this.#called);
    if (!run) return;
    run.refusal = `the task of key ${shown(this.key)} has not returned after its abort for lack of progress`;
    this.#tellWaiters();
  }

  // ---- changes of state ------------------------------------------------------------------------

  /** @param {unknown} run */
  #wanted(run) {
    return this.isWanted && this.#run === run ? this.#run : null;
  }

  /** @param {Run} run */
  #started(run) {
    if (run.reason) return;
    [run.hasStarted, run.failures, run.refusal] = [true, 0, undefined];
    this.#endStart(run);
    this.#tellWaiters();
  }

  /** @param {Run} run */
  #failed(run) {
    run.hasStarted = false;
    if (!run.reason) this.#endStart(run);
  }

  /** @param {Run} run @param {Error} reason */
  #unwant(run, reason) {
    run.reason = reason;
    this.#endStart(run);
    this.wake();
    this.#tellWaiters();
    this.#count();
  }

  /** @param {Run} run */
  #endStart(run) {
    run.clearTimer();
    this.#host.pacer.leave(this);
  }

  #tellWaiters() {
    this.#waiters?.resolve();
    this.#waiters = null;
  }

  /** @param {Run} run */
  #drain(run) {
    if (run.draining.aborted) return;
    run.draining.abort(run.reason);
    if (this.#called !== run) this.#end(run, run.reason);
    // The core limits the drain of a whole partition.
    else if (run.within.draining.aborted) run.clearTimer();
    else run.after(this.#host.policy.drainLimit, () => this.#end(run, run.reason));
  }

  /** @param {Run} run @param {Error | null} reason */
  #end(run, reason) {
    run.end(reason);
    const text = String(this.key);
    if (!this.#called && !this.isWanted && this.#shard.tasks.get(text) === this)
      this.#shard.tasks.delete(text);
  }

  #count() {
    const isRunning = this.#called !== null && this.#called === this.#run;
    const state = !this.isWanted
      ? null
      : !this.#isWorking || this.#run?.hasReturnedEarly
        ? 'failing'
        : isRunning
          ? 'running'
          : null;
    if (state !== this.#counted) this.#host.count(this.#counted, (this.#counted = state));
  }
}

module.exports = { KeyTask };
