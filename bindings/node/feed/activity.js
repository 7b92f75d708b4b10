'use strict';
// Tells from what a source yields and reports whether its feed has caught up, is behind, hangs, or has recovered.

/** @import { Report } from './report.js' */

const HUNG_MS = 30_000;
/** A source that reports progress and then fails at once has not recovered. */
const SETTLED_MS = 1000;

class Activity {
  /** Its calls keep failing after a silence, which is then no sign of a recovery. */
  failsSlowly = false;
  #report;
  #hungAfter;
  #forgetFailures;
  /** On this instance. The report also knows of earlier owners. */
  #hasReported = false;
  /** @type {number | null} When the source said that it has nothing more, unless an item has followed. */
  #idleAt = null;
  #startedAt = 0;
  #heardAt = 0;

  /** @param {Report} report @param {number | undefined} progressTimeout @param {() => void} forgetFailures */
  constructor(report, progressTimeout, forgetFailures) {
    this.#report = report;
    this.#hungAfter = Math.max(HUNG_MS, progressTimeout ?? 0);
    this.#forgetFailures = forgetFailures;
  }

  noteStart() {
    this.#startedAt = this.#heardAt = performance.now();
    this.#idleAt = null;
  }

  noteItem() {
    this.#idleAt = null;
  }

  /** The source has called `leadership.progress()`. */
  noteReport() {
    this.#hasReported = true;
    this.noteIdle();
  }

  noteIdle() {
    this.#idleAt = Date.now();
    this.#heardAt = performance.now();
  }

  /** A batch has moved the position. @param {number} at - the time of its last event, or NaN */
  noteEvents(at) {
    // The silence was a lack of events, so this release's source may no longer report.
    if (performance.now() - this.#heardAt >= this.#hungAfter)
      this.#report.note({ reportsIdleness: this.#hasReported });
    this.#heardAt = performance.now();
    const lag = at ? Math.max(Date.now() - at, 0) : null;
    this.#report.note({ lag, completeAt: at || null });
    this.#report.noteRecovery();
    this.#forgetFailures();
  }

  /** The source has returned. @param {boolean} hadEvents */
  noteEnd(hadEvents) {
    if (!hadEvents || this.#idleAt) this.#report.noteCaughtUp(Date.now());
    this.#report.noteRecovery();
  }

  /** Called whenever all that the source has yielded is stored. @param {boolean} isFull */
  review(isFull) {
    const now = performance.now();
    if (isFull) this.#heardAt = now; // it is not being read
    if (this.#hasReported) this.#report.note({ reportsIdleness: true });
    const isSilent = now - this.#heardAt >= this.#hungAfter;
    if (isFull || isSilent) this.#report.forgetAttempts();
    if (isSilent) {
      if (this.#report.state.reportsIdleness) return this.#report.noteHang(this.#hungAfter);
      this.#report.note({ lag: null });
      // A source that never reports has no other way to show it.
      if (!this.failsSlowly) this.#report.noteRecovery();
    } else if (this.#idleAt) {
      this.#report.noteCaughtUp(this.#idleAt);
      if (now - this.#startedAt >= SETTLED_MS) this.#report.noteRecovery();
      if (this.#heardAt - this.#startedAt >= SETTLED_MS) this.#forgetFailures();
    }
  }
}

module.exports = { Activity };
