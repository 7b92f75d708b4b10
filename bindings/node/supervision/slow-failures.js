'use strict';
// Notices work whose every call fails, but late, as with a connect timeout or a client that keeps retrying. Its
// supervisor takes a long call for a recovery, so this reports the problem, and says when the work should move.

/** @import { Clock } from './supervisor.js' */
/** @import { Policy, Task } from './supervisor-types.js' */

const FAILURES_MIN = 3;
/** A call that goes on this long after its last progress has worked, however it ends. */
const HEALTHY_MS = 300_000;
/** Failures count across leaderships, unless there was no call for this long. */
const FORGOTTEN_MS = 1_800_000;
/** The time that work gets for each failure of `resignAfter`. */
const FAILURE_MS = 30_000;

class SlowFailures {
  #policy;
  #task;
  #clock;
  #count = 0;
  #longest = 0;
  #endedAt = 0;
  /** @type {number | null} */
  #beganAt = null;
  #isReported = false;
  /** @type {NodeJS.Timeout | undefined} */
  #timer;

  /** @param {Policy} policy @param {Task} task @param {Clock} clock */
  constructor(policy, task, clock) {
    this.#policy = policy;
    this.#task = task;
    this.#clock = clock;
  }

  began() {
    this.#beganAt = this.#clock.performance.now();
    if (this.#beganAt - this.#endedAt >= FORGOTTEN_MS) this.recovered();
    if (this.#isReported) this.#withdrawAfter(this.#recoveryTime());
  }

  /** Only the time since the last progress makes a failure slow. */
  progressed() {
    if (this.#beganAt !== null) this.#beganAt = this.#clock.performance.now();
  }

  /** @param {boolean} hasFailed */
  ended(hasFailed) {
    if (this.#beganAt === null) return;
    this.#endedAt = this.#clock.performance.now();
    const lasted = this.#endedAt - this.#beganAt;
    this.#beganAt = null;
    this.#clock.clearTimeout(this.#timer);
    if (lasted >= this.#recoveryTime()) this.recovered();
    if (!hasFailed || lasted < this.#policy.workingAfter || lasted >= this.#healthyAfter()) return;
    // The first call may have worked for most of its time, so the second replaces it.
    this.#longest = ++this.#count <= 2 ? lasted : Math.max(this.#longest, lasted);
    this.#report(this.#count >= FAILURES_MIN);
  }

  /** Whether they have taken as long as `resignAfter` failures may. */
  areTooMany() {
    return this.#count > 1 && this.#count * this.#longest >= this.#policy.resignAfter * FAILURE_MS;
  }

  recovered() {
    this.#count = 0;
    this.#report(false);
  }

  /** The leadership has no further call. The report stays until the next owner could have made its own. */
  left() {
    if (!this.#isReported || this.#beganAt !== null) return;
    if (this.#policy.movesOnFailure) this.#withdrawAfter((FAILURES_MIN + 1) * this.#longest);
    else this.recovered();
  }

  /** A stall always counts. */
  #healthyAfter() {
    return HEALTHY_MS + (this.#policy.progressTimeout ?? 0);
  }

  #recoveryTime() {
    return Math.min(2 * this.#longest, this.#healthyAfter());
  }

  /** @param {number} ms */
  #withdrawAfter(ms) {
    this.#clock.clearTimeout(this.#timer);
    this.#timer = this.#clock.setTimeout(() => this.#report(false), ms).unref();
  }

  /** @param {boolean} isFailing */
  #report(isFailing) {
    if (isFailing === this.#isReported) return;
    this.#isReported = isFailing;
    this.#clock.clearTimeout(this.#timer);
    this.#task.noteFailing?.(isFailing);
  }
}

module.exports = { FAILURES_MIN, SlowFailures };
