'use strict';
// poll(): keeps the polls of one election. Each has a supervisor, which makes all of its passes and pauses.

const { argumentError, checkOptions, refusal } = require('../common/arguments.js');
const { outsideWork } = require('./current.js');
const { tell } = require('../common/error.js');
const { JOB_NAME_RULE, isJobName } = require('../jobs/every.js');
const { failure, isEnding } = require('./interruption.js');
const { checkFunction } = require('./lead.js');
const { LIMIT_NAMES, readLimits, readTime } = require('./options.js');
const { outcomeOf } = require('./outcome.js');
const { onAbort } = require('../common/signals.js');
const { StartReminder } = require('../election/start-reminder.js');
const { shown } = require('../common/values.js');

/** @import { Leaderships } from '../election/leaderships.js' */
/** @import { Election, Leadership, PeriodicJob, SupervisionOptions } from '../index.js' */
/** @import { Limits, PollTask, Refuse, Task } from './supervisor-types.js' */
/** @import { Work } from './work.js' */

/** The property of an election that holds its Polls. @interrex/nestjs uses it too. */
const POLLS = Symbol.for('interrex.polls');
const PROGRESS_TIMEOUT_MS = 300_000;

/** @type {Refuse} */
function refuse(name, value, rule) {
  throw refusal(name, value, rule, 'number');
}

class Poll {
  #work;
  #name;
  #supervisor;
  #withdraw;
  #isStopped = false;
  /** @type {Set<string>} Why the poll is reported as failing. */
  #troubles = new Set();
  /** @type {((pass: Promise<unknown>) => void)[]} Those who asked for the next pass. */
  #waiting = [];

  /** @param {Work} work @param {string} name @param {number} interval @param {Limits} limits @param {PollTask & Pick<Task, 'pace'>} task */
  constructor(work, name, interval, limits, { pass, ...task }) {
    this.#work = work;
    this.#name = name;
    this.#withdraw = work.declare(name);
    const call = work.callOf(pass);
    const { progressTimeout = PROGRESS_TIMEOUT_MS } = limits;
    this.#supervisor = work.supervisor(
      { ...limits, interval, progressTimeout },
      {
        ...task,
        call: (leadership, onProgress) => {
          const waiting = this.#waiting.splice(0);
          const result = call(leadership, onProgress);
          for (const resolve of waiting) resolve(result);
          return result;
        },
        hold: (leadership) => (this.#isStopped ? null : work.hold(leadership)),
        noteWorking: (isWorking) => this.#noteTrouble('failures', !isWorking),
        noteFailing: (isFailing) => this.#noteTrouble('slow failures', isFailing),
        report: (problem) => {
          work.onError(problem.error, 'leader', name);
          task.report(problem);
        },
      },
    );
  }

  /** @param {Leadership} leadership */
  begin(leadership) {
    outsideWork(() => void this.#supervisor.supervise(leadership));
  }

  /** Settles as the next pass does, which follows a running one at once. @param {Leadership} leadership */
  async runNow(leadership) {
    await this.#supervisor.finished();
    let unwatch = () => {};
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      unwatch = onAbort(leadership.draining, () => resolve(undefined));
      this.#supervisor.endPause();
    }).finally(() => unwatch());
  }

  /** Resolves when a running pass has returned, or was given up. */
  stop() {
    this.#isStopped = true;
    this.#supervisor.endPause();
    for (const resolve of this.#waiting.splice(0)) resolve(Promise.resolve());
    for (const trouble of this.#troubles) this.#noteTrouble(trouble, false);
    this.#withdraw();
    return this.#supervisor.finished();
  }

  /** @param {string} trouble @param {boolean} isPresent */
  #noteTrouble(trouble, isPresent) {
    if (!isPresent) {
      if (this.#troubles.delete(trouble)) this.#work.noteWorking(this.#name, true);
    } else if (!this.#isStopped) {
      this.#troubles.add(trouble);
      this.#work.noteWorking(this.#name, false);
    }
  }
}

class Polls {
  /** @type {Map<string, Poll>} */
  #polls = new Map();
  /** @type {Map<string, Promise<void>>} By name, the last pass of a stopped poll, for which its replacement waits. */
  #lastPasses = new Map();
  #election;
  #work;
  #leaderships;
  reminder;

  /** @param {Election} election @param {string} name - the election's @param {Work} work @param {Leaderships} leaderships */
  constructor(election, name, work, leaderships) {
    this.#election = election;
    this.#work = work;
    this.#leaderships = leaderships;
    this.reminder = new StartReminder(election, name, () => {
      const [poll] = this.#polls.keys();
      return poll && `poll ${shown(poll)}`;
    });
  }

  /**
   * @param {string} name @param {unknown} interval @param {(leadership: Leadership) => unknown} fn
   * @param {SupervisionOptions} options
   */
  add(name, interval, fn, options) {
    if (!isJobName(name)) throw refusal("the poll's name", name, JOB_NAME_RULE, 'string');
    const intervalMs = readTime('the interval', interval, refuse);
    checkFunction(fn, 'poll');
    checkOptions(options, 'poll', LIMIT_NAMES);
    if (this.has(name)) {
      const message = `poll() already has a poll named ${shown(name)}: stop it first, or use another name`;
      throw argumentError(message, 'ERR_INVALID_ARG_VALUE');
    }
    const what = `poll ${shown(name)}`;
    return this.supervise(name, intervalMs, readLimits(options, refuse), {
      name: what,
      pass: fn,
      report: (problem) => {
        const code = problem.kind === 'error' ? 'HANDLER_FAILED' : 'TIMEOUT';
        const story = `${what} failed${outcomeOf(problem)}`;
        tell(this.#election, 'error', failure(story, problem.error, code));
      },
    });
  }

  /** @param {string} name @param {number} interval @param {Limits} limits @param {PollTask} task @returns {PeriodicJob} */
  supervise(name, interval, limits, task) {
    const pace = () => this.#lastPasses.get(name);
    const poll = new Poll(this.#work, name, interval, limits, { ...task, pace });
    this.#polls.set(name, poll);
    this.reminder.begin();
    // Later, so that the first pass can use what this call returns.
    const leadership = this.#leaderships.current;
    if (leadership) queueMicrotask(() => poll.begin(leadership));
    const stop = () => {
      if (this.#polls.get(name) !== poll) return;
      this.#polls.delete(name);
      const last = Promise.all([pace(), poll.stop()]).then(() => {
        if (pace() === last) this.#lastPasses.delete(name);
      });
      this.#lastPasses.set(name, last);
    };
    return { name, stop };
  }

  /** @param {string} name */
  has(name) {
    return this.#polls.has(name);
  }

  /** @param {Leadership} leadership */
  elected(leadership) {
    for (const poll of [...this.#polls.values()]) poll.begin(leadership); // a pass may add a poll
  }

  /** For tests: makes one pass, unless this member does not lead. @param {string} name */
  async runNow(name) {
    const leadership = this.#leaderships.current;
    if (leadership && !isEnding(leadership)) return this.#polls.get(name)?.runNow(leadership);
  }
}

module.exports = { POLLS, Polls };
