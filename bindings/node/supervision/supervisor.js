'use strict';
// Keeps one handler running under successive leaderships: restarts it after a failure, aborts it when it makes no progress,
// and gives the work up when neither helps. With an interval, it also calls the handler again after a success.
// It never calls the handler twice at once, and never drops one of its errors.
// It knows nothing of elections, and a healthy call without progressTimeout costs no timer.

const { refusal } = require('../common/arguments.js');
const { WRITE } = require('./current.js');
const { InterrexError } = require('../common/error.js');
const { isEnding, isInterruption } = require('./interruption.js');
const { Scope } = require('../election/leadership.js');
const { asNumber } = require('../common/settings.js');
const { abortedOr, onAbort } = require('../common/signals.js');
const { SlowFailures } = require('./slow-failures.js');

/** @import { Leadership } from '../index.js' */
/** @import { Policy, Problem, Task } from './supervisor-types.js' */
/** @typedef {Pick<typeof globalThis, 'setTimeout' | 'clearTimeout' | 'performance'>} Clock */
/**
 * @typedef {object} Call
 * @property {Leadership} leadership
 * @property {AbortSignal} draining - the leadership's; a read inside the handler would count as its own
 * @property {Scope | null} scope - the handler's own leadership, if it has one
 * @property {(() => void) | null} release - lets a drain end
 * @property {'running' | 'stalled' | 'abandoned' | 'returned'} state
 * @property {Set<() => void>} waiters - told of each change of state
 * @property {boolean} hasSucceeded
 * @property {boolean} [isLong] - a poll's pass has lasted `resetAfter`
 * @property {NodeJS.Timeout} [deadline] - for progress, or for the return of a stalled call
 * @property {NodeJS.Timeout[]} [recovery] - they end the record of earlier failures
 */

/** Node.js fires a longer timer at once. */
const TIMER_MAX_MS = 2 ** 31 - 1;

/** @type {Policy} */
const DEFAULTS = {
  restartDelay: 100,
  maxRestartDelay: 30_000,
  resetAfter: 30_000,
  keepsDelay: false,
  resignAfter: Infinity,
  progressTimeout: undefined,
  interval: undefined,
  drainLimit: 5000,
  patience: 1000,
  isOverdueFailure: false,
  isScoped: false,
  failingAfter: 3,
  workingAfter: 5000,
  movesOnFailure: true,
};

/** @param {unknown} option @returns {number | undefined} */
function readProgressTimeout(option) {
  const ms = asNumber(option);
  if (ms === undefined || (typeof ms === 'number' && ms >= 1 && ms <= TIMER_MAX_MS)) return ms;
  throw refusal('progressTimeout', ms, `from 1 to ${TIMER_MAX_MS} milliseconds`, 'number');
}

class Supervisor {
  #policy;
  #task;
  #clock;
  /** @type {SlowFailures | undefined} */
  #slowFailures;
  /** @type {Call | null} Until the handler has returned. */
  #call = null;
  #delay = 0;
  /** @type {Promise<void> | null} Until the delay has passed. */
  #pause = null;
  /** Ends the interval, or the delay after a failure, because its cause may be gone. */
  endPause = () => {};
  /** Consecutive failures in this leadership. */
  #failures = 0;
  /** Those of them since the last progress. */
  #fruitless = 0;
  /** @type {(() => void) | null} While the work counts as failing: stops watching for the leadership's end. */
  #failing = null;
  /** A call that should have returned keeps the next one from starting. */
  #isBlocked = false;
  #isWorking = true;
  /** @type {Leadership | null} The last one that was given up after failures. */
  #resigned = null;
  /** @type {Leadership | null} The last one that was to end once no job is running. */
  #deferred = null;
  /** @type {Error | undefined} Made once, because its stack would cost more than the rest of a pass. */
  #passOver;

  /** @param {Policy} policy @param {Task} task @param {Clock} clock */
  constructor(policy, task, clock = globalThis) {
    this.#policy = policy;
    this.#task = task;
    this.#clock = clock;
    if (task.noteFailing || policy.interval)
      this.#slowFailures = new SlowFailures(policy, task, clock);
  }

  /** Resolves when the handler has done its work, or will not be called again under this leadership. @param {Leadership} leadership */
  async supervise(leadership) {
    this.#failures = this.#fruitless = 0;
    if (!this.#policy.keepsDelay) {
      this.#delay = 0;
      this.endPause();
    }
    while (!isEnding(leadership)) {
      if (this.#resigned === leadership) break;
      let turn;
      if (this.#pause) await abortedOr(leadership.draining, this.#pause);
      else if (this.#call) await this.#outlast(this.#call, leadership);
      else if ((turn = this.#task.pace?.(leadership))) await turn;
      else if (await this.#run(leadership)) break;
    }
    this.#slowFailures?.left();
  }

  /** Resolves when the handler has returned, or was given up. */
  async finished() {
    const call = this.#call;
    while (call?.state === 'running' || call?.state === 'stalled') await changeOf(call);
  }

  /** The running call has done real work, so its next failure is the first. */
  forgetFailures() {
    if (this.#call?.state !== 'running') return;
    this.#slowFailures?.recovered();
    if (this.#delay > 0) this.#recovered(this.#call.leadership);
  }

  /** Ends the running call as a failure, as a stall does. @param {Error} error */
  abort(error) {
    if (this.#call?.state === 'running') this.#interrupt(this.#call, 'error', error);
  }

  // ---- one call --------------------------------------------------------------------------------

  /** True if no further call is due. @param {Leadership} leadership */
  async #run(leadership) {
    const release = this.#task.hold(leadership);
    if (release === null) return true;
    const { progressTimeout, isScoped, interval, resetAfter } = this.#policy;
    /** @type {(cause?: symbol) => void} */
    const onProgress = (cause) => this.#progressed(call, cause);
    const scope = progressTimeout || isScoped ? new Scope(leadership, onProgress) : null;
    /** @type {Call} */
    const call = {
      leadership,
      draining: leadership.draining,
      scope,
      release,
      state: 'running',
      waiters: new Set(),
      hasSucceeded: false,
    };
    this.#call = call;
    this.#slowFailures?.began();
    // Under a progressTimeout, a call that merely lasts may be stalling.
    if (progressTimeout) call.deadline = this.#after(progressTimeout, () => this.#stalled(call));
    else this.#awaitRecovery(call);
    if (interval) call.recovery = [this.#after(resetAfter, () => (call.isLong = true))];
    const changed = changeOf(call);
    void this.#invoke(call, onProgress);
    await changed;
    return call.hasSucceeded && !interval;
  }

  /** @param {Call} call @param {() => void} onProgress */
  async #invoke(call, onProgress) {
    const { leadership, scope } = call;
    const own = /** @type {Leadership} */ (scope?.leadership ?? leadership);
    try {
      await this.#task.call(own, onProgress);
      call.hasSucceeded = call.state === 'running';
      if (call.hasSucceeded) this.#recovered(leadership);
      if (call.hasSucceeded && !isEnding(leadership)) this.#slowFailures?.recovered();
      if (call.hasSucceeded) this.#task.observe?.('done');
      if (call.hasSucceeded && !isEnding(own)) this.#task.returnedEarly?.();
    } catch (error) {
      if (!isEnding(own)) this.#fail(leadership, 'error', error);
      else if (!isInterruption(error, own)) this.#report({ kind: 'error', error, leadership });
      scope?.abort(new InterrexError(`${this.#task.name} has failed`, 'NOT_LEADER'));
    }
    if (this.#policy.interval) this.#endPass(call, this.#policy.interval);
    this.#slowFailures?.ended(false);
    this.#call = null;
    this.#isBlocked = false;
    this.#update();
    this.#become(call, 'returned');
  }

  /** @param {Call} call @param {number} interval */
  #endPass({ leadership, scope }, interval) {
    // A scope that stayed open would be kept until the leadership ends.
    this.#passOver ??= new InterrexError(`this pass of ${this.#task.name} is over`, 'NOT_LEADER');
    scope?.abort(this.#passOver);
    if (!isEnding(leadership)) this.#pauseFor(Math.max(interval, this.#delay));
  }

  /** @param {number} ms */
  #pauseFor(ms) {
    this.endPause();
    this.#pause = new Promise((resolve) => {
      const timer = this.#after(ms, () => this.endPause());
      this.endPause = () => {
        this.#clock.clearTimeout(timer);
        this.#pause = null;
        resolve();
      };
    });
  }

  /** @param {Call} call @param {Call['state']} state */
  #become(call, state) {
    call.state = state;
    for (const timer of [call.deadline, ...(call.recovery ?? [])]) this.#clock.clearTimeout(timer);
    if (state !== 'stalled') {
      call.release?.();
      call.release = null;
    }
    for (const wake of call.waiters) wake();
    call.waiters.clear();
  }

  /** Waits for a call that was aborted, or that belongs to an earlier leadership. @param {Call} call @param {Leadership} leadership */
  async #outlast(call, leadership) {
    const { patience, progressTimeout, drainLimit, isOverdueFailure } = this.#policy;
    for (let waited = patience; ; waited += patience) {
      /** @type {() => void} */
      let wake = () => {};
      let isLate = false;
      const woken = new Promise((resolve) => (wake = () => resolve(undefined)));
      const timer = this.#after(patience, () => ((isLate = true), wake()));
      call.waiters.add(wake);
      await abortedOr(leadership.draining, woken);
      call.waiters.delete(wake);
      this.#clock.clearTimeout(timer);
      if (!isLate || call !== this.#call || isEnding(leadership)) return;
      if (call.leadership === leadership) {
        if (call.state === 'abandoned') this.#task.keepAway?.();
        continue;
      }
      this.#isBlocked = true;
      this.#update();
      const story =
        `${this.#task.name} cannot start: its run from an earlier leadership has not returned. ` +
        'It must return when leadership.draining aborts';
      const error = new InterrexError(story, 'TIMEOUT');
      if (isOverdueFailure) return this.#fail(leadership, 'overdue', error);
      if (waited === patience) this.#report({ kind: 'overdue', error, leadership });
      if (!progressTimeout) continue;
      const isHung = call.state === 'abandoned' || waited >= Math.min(progressTimeout, drainLimit);
      if (isHung) this.#task.keepAway?.();
    }
  }

  // ---- progress --------------------------------------------------------------------------------

  /** @param {Call} call @param {symbol} [cause] */
  #progressed(call, cause) {
    if (call.state !== 'running' || call.draining.aborted) return;
    call.deadline?.refresh();
    if (cause !== WRITE) this.#task.progressed?.();
    this.#slowFailures?.progressed();
    this.#task.observe?.('progressed');
    if (this.#policy.interval) {
      // A pass that adds the same job and then fails, again and again, makes progress each time.
      if (!call.isLong) return;
      this.#slowFailures?.recovered();
      this.#recovered(call.leadership);
      return;
    }
    this.#fruitless = 0;
    this.#slowFailures?.recovered();
    this.#stopFailing();
    this.#awaitRecovery(call);
  }

  /** @param {Call} call */
  #stalled(call) {
    const error = new InterrexError(
      `${this.#task.name} made no progress for ${this.#policy.progressTimeout} ms, and is aborted. If it was healthy, call ` +
        'leadership.progress() more often or raise progressTimeout',
      'TIMEOUT',
    );
    this.#interrupt(call, 'timeout', error);
  }

  /** @param {Call} call @param {Problem['kind']} kind @param {Error} error */
  #interrupt(call, kind, error) {
    const { leadership } = call;
    if (isEnding(leadership)) return; // the drain limit applies instead
    const { progressTimeout = 0, drainLimit } = this.#policy;
    this.#become(call, 'stalled');
    call.deadline = this.#after(Math.min(progressTimeout, drainLimit), () => this.#abandon(call));
    call.scope?.abort(error);
    this.#fail(leadership, kind, error);
  }

  /** @param {Call} call */
  #abandon(call) {
    this.#isBlocked = true;
    this.#update();
    if (!isEnding(call.leadership)) this.#task.giveUp('stalled');
    this.#become(call, 'abandoned');
  }

  // ---- failures --------------------------------------------------------------------------------

  /** @param {Leadership} leadership @param {Problem['kind']} kind @param {unknown} error */
  #fail(leadership, kind, error) {
    const { restartDelay, maxRestartDelay, resignAfter, failingAfter, interval } = this.#policy;
    this.#delay = Math.min(Math.max(2 * this.#delay, restartDelay), maxRestartDelay);
    const delay = Math.max(this.#delay, interval ?? 0);
    this.#pauseFor(delay);
    if (kind !== 'overdue') this.#slowFailures?.ended(true);
    this.#task.observe?.('failed', error);
    if (++this.#fruitless >= failingAfter) {
      // In a microtask, so that a group learns of the revocation first.
      const ended = () => queueMicrotask(() => this.#stopFailing());
      this.#failing ??= onAbort(leadership.signal, ended);
      this.#update();
    }
    const attempt = ++this.#failures;
    const isTooMany = attempt >= resignAfter || this.#slowFailures?.areTooMany();
    const next = isTooMany ? this.#afterTooMany(leadership) : 'restart';
    this.#report({ kind, error, leadership, failure: { attempt, delay, next } });
    if (next === 'resign') this.#resigned = leadership;
    // The work is restarted meanwhile. A job that runs often might be running at each failure.
    else if (next === 'defer' && this.#deferred !== leadership) this.#deferred = leadership;
    else return;
    this.#task.giveUp('failures');
  }

  /** @param {Leadership} leadership */
  #afterTooMany(leadership) {
    return this.#deferred === leadership ? 'defer' : (this.#task.judge?.() ?? 'stay');
  }

  /** @param {Call} call */
  #awaitRecovery(call) {
    if (call.recovery || this.#delay === 0) return;
    call.recovery = [
      this.#after(this.#policy.workingAfter, () => this.#stopFailing()),
      this.#after(this.#policy.resetAfter, () => this.#recovered(call.leadership)),
    ];
  }

  /** @param {Leadership} leadership */
  #recovered(leadership) {
    if (isEnding(leadership)) return;
    this.#failures = this.#fruitless = this.#delay = 0;
    this.#stopFailing();
    this.#task.recovered?.(leadership);
  }

  #stopFailing() {
    this.#failing?.();
    this.#failing = null;
    this.#update();
  }

  #update() {
    const isWorking = this.#failing === null && !this.#isBlocked;
    if (isWorking === this.#isWorking) return;
    this.#isWorking = isWorking;
    this.#task.noteWorking?.(isWorking);
  }

  /** A listener that throws must not end the supervision. @param {Problem} problem */
  #report(problem) {
    queueMicrotask(() => this.#task.report(problem));
  }

  /** No timer keeps the process alive: a started election does that. @param {number} ms @param {() => void} callback */
  #after(ms, callback) {
    return this.#clock.setTimeout(callback, ms).unref();
  }
}

/** @param {Call} call @returns {Promise<void>} */
function changeOf(call) {
  return new Promise((resolve) => call.waiters.add(resolve));
}

module.exports = { DEFAULTS, Supervisor, TIMER_MAX_MS, readProgressTimeout };
