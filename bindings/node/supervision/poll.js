'use strict';
// One poll. Its supervisor makes the passes, and the core records them, raises the alarm and knows what operators have asked for.

const { clearInterval, setInterval, setTimeout } = require('node:timers'); // taken now, before a test fakes them
const { InterrexError } = require('../common/error.js');
const { abortedOr, onAbort } = require('../common/signals.js');
const { summaryOf } = require('../common/thrown.js');
const { current, loggingFor, outsideWork } = require('./current.js');

/** @import { CurrentWork, Leadership } from '../index.js' */
/** @import { Limits, PollHandle, PollTask, Task } from './supervisor-types.js' */
/** @import { Work } from './work.js' */
/** @typedef {(pass: Promise<unknown> | undefined) => void} Request Gets the next pass, or nothing if none follows. */

const PROGRESS_TIMEOUT_MS = 300_000;
/** As irx_pass_event and irx_poll_hold number them. */
const EVENTS = { began: 0, progressed: 1, done: 2, failed: 3 };
const [FREE, UNREAD] = [0, 2];
/** How often the core is asked. It answers from memory. */
const ASK_MS = 250;
const ASK_UNREAD_MS = 2;

class Poll {
  #handle;
  #name;
  #supervisor;
  #withdraw;
  #isStopped = false;
  /** @type {Set<Request>} */
  #requests = new Set();
  #endHold = () => {};
  /** @type {CurrentWork | undefined} Of the latest pass. */
  #current;

  /**
   * @param {PollHandle} handle @param {Work} work @param {string} name
   * @param {Limits & { interval: number }} limits @param {PollTask & Required<Pick<Task, 'pace'>>} task
   */
  constructor(handle, work, name, limits, { pass, ...task }) {
    const { interval, progressTimeout = PROGRESS_TIMEOUT_MS } = limits;
    handle.pollDeclare(name, Math.round(interval), progressTimeout);
    this.#handle = handle;
    this.#name = name;
    this.#withdraw = work.declare(name);
    const call = work.callOf(
      (leadership) => {
        this.#current = current();
        return pass(leadership);
      },
      { job: name },
    );
    this.#supervisor = work.supervisor(
      { ...limits, progressTimeout },
      {
        ...task,
        pace: (leadership) => task.pace(leadership) ?? this.#held(leadership),
        hold: (leadership) => (this.#isStopped ? null : work.hold(leadership)),
        call: (leadership, onProgress) => this.#watch(() => call(leadership, onProgress)),
        observe: (event, error) => this.#note(event, error),
        report: (problem) => {
          work.onError(problem.error, 'leader', name);
          loggingFor(this.#current, () => task.report(problem));
        },
      },
    );
  }

  /** @param {Leadership} leadership */
  begin(leadership) {
    outsideWork(() => void this.#supervisor.supervise(leadership));
  }

  /**
   * Settles as the next pass does, which follows a running one at once, and ignores a pause.
   *
   * @param {Leadership} leadership @param {AbortSignal} [signal] - withdraws the request @param {() => void} [onStart]
   */
  async runNow(leadership, signal, onStart) {
    await this.#supervisor.finished();
    const { promise, resolve } = Promise.withResolvers();
    /** @type {Request} */
    const request = (pass) => {
      this.#requests.delete(request);
      if (pass) onStart?.();
      resolve(pass);
    };
    const ends = signal ? [leadership.draining, signal] : [leadership.draining];
    if (this.#isStopped || ends.some((it) => it.aborted)) return undefined;
    const watches = ends.map((it) => onAbort(it, () => request(undefined)));
    this.#requests.add(request);
    this.#wake();
    return promise.finally(() => watches.forEach((unwatch) => unwatch()));
  }

  /** Resolves when a running pass has returned, or was given up. */
  stop() {
    this.#isStopped = true;
    this.#wake();
    for (const request of this.#requests) request(undefined);
    this.#withdraw();
    this.#handle.pollDeclare(this.#name, 0, 0);
    return this.#supervisor.finished();
  }

  #wake() {
    this.#supervisor.endPause();
    this.#endHold();
  }

  /** Undefined if a pass may begin. @param {Leadership} leadership */
  #held(leadership) {
    if (this.#isStopped || this.#requests.size > 0) return undefined;
    const hold = this.#handle.pollHold(this.#name);
    // A test expects the first pass at once, and nobody else can have paused its poll.
    if (hold === FREE || (hold === UNREAD && this.#handle.isForTests)) return undefined;
    /** @type {Promise<void>} */
    const asked = new Promise((resolve) => {
      this.#endHold = resolve;
      setTimeout(resolve, hold === UNREAD ? ASK_UNREAD_MS : ASK_MS).unref();
    });
    return abortedOr(leadership.draining, asked);
  }

  /** @param {() => Promise<unknown>} call */
  #watch(call) {
    const requests = [...this.#requests];
    this.#note('began');
    const timer = setInterval(() => {
      if (this.#handle.pollIsAborted(this.#name))
        this.#supervisor.abort(new InterrexError('the pass was aborted on request', 'CANCELLED'));
    }, ASK_MS).unref();
    const pass = call();
    const end = () => clearInterval(timer);
    pass.then(end, end);
    for (const request of requests) request(pass);
    return pass;
  }

  /** @param {keyof typeof EVENTS} event @param {unknown} [error] */
  #note(event, error) {
    if (this.#isStopped) return; // another poll may have its name by now
    const texts = event === 'failed' ? summaryOf(error) : [];
    this.#handle.pollNote(this.#name, EVENTS[event], texts[0], texts[1]);
  }
}

module.exports = { Poll };
