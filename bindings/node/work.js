'use strict';
// The leader work of one election: counts it, so that a drain waits for it, and puts handlers under a supervisor.

const { supervisedFrame } = require('./current.js');
const { InterrexError } = require('./error.js');
const { isInterruption } = require('./interruption.js');
const { settle } = require('./lead.js');
const { DEFAULTS, Supervisor } = require('./supervisor.js');

/** @import { Leadership, Member } from './index.js' */
/** @import { Leaderships } from './leaderships.js' */
/** @import { Policy, Task } from './supervisor-types.js' */
/**
 * @typedef {object} Handle
 * @property {() => void} workEnd
 * @property {() => void} workFailed
 * @property {() => void} resign
 * @property {() => Member[]} members
 * @property {() => { id: string | null }} status
 */

/** The property of an election that holds its Work. @interrex/nestjs uses it too. */
const WORK = Symbol.for('interrex.work');

class Work {
  #handle;
  #leaderships;
  #drainLimit;
  isInterruption = isInterruption;

  /** @param {Handle} handle @param {Leaderships} leaderships @param {number} drainLimit */
  constructor(handle, leaderships, drainLimit) {
    this.#handle = handle;
    this.#leaderships = leaderships;
    this.#drainLimit = drainLimit;
  }

  /** Begins a piece of work, and returns its leadership. @returns {Leadership | null} */
  begin() {
    return this.#leaderships.beginWork();
  }

  end() {
    this.#handle.workEnd();
  }

  /** Counts a failure in the metrics. */
  failed() {
    this.#handle.workFailed();
  }

  /** @type {Task['hold']} */
  hold(leadership) {
    const now = this.begin();
    if (now === leadership) return () => this.end();
    // A newer leadership may have begun before its event arrived. That event starts its own call.
    if (now !== null) this.end();
    return null;
  }

  /** A supervisor's call of a handler. @param {(leadership: Leadership) => unknown} handler @returns {Task['call']} */
  callOf(handler) {
    return (leadership, onProgress) =>
      settle(handler, leadership, supervisedFrame(leadership, onProgress));
  }

  /** Whether the application itself has ended this leadership. @param {Leadership} leadership */
  wasEndedByCaller(leadership) {
    return this.#leaderships.wasEndedByCaller(leadership);
  }

  isAlone() {
    const { id } = this.#handle.status();
    return !this.#handle.members().some((member) => member.candidate && member.id !== id);
  }

  /**
   * A supervisor that resigns when it gives up.
   *
   * @param {Partial<Policy>} policy
   * @param {Pick<Task, 'name' | 'call' | 'report'> & Partial<Task>} task
   */
  supervisor(policy, task) {
    return new Supervisor(
      { ...DEFAULTS, drainLimit: this.#drainLimit, ...policy },
      {
        hold: (leadership) => this.hold(leadership),
        isAlone: () => this.isAlone(),
        giveUp: () => this.#resign(),
        ...task,
        report: (problem) => {
          this.failed();
          task.report(problem);
        },
      },
    );
  }

  #resign() {
    try {
      this.#handle.resign();
      this.#leaderships.givenUp('resigned', false);
    } catch (error) {
      if (!(error instanceof InterrexError)) throw error; // else the leadership is ending already
    }
  }
}

module.exports = { WORK, Work };
