'use strict';
// poll(): keeps the polls of one election. It checks their arguments, and offers them to runNow().

const { argumentError, checkOptions, refusal } = require('../common/arguments.js');
const { InterrexError, tell } = require('../common/error.js');
const { JOB_NAME_RULE, isJobName } = require('../jobs/every.js');
const { failureWithStory, isEnding } = require('./interruption.js');
const { checkFunction } = require('./lead.js');
const { LIMIT_NAMES, readLimits, readTime } = require('./options.js');
const { outcomeOf } = require('./outcome.js');
const { Poll } = require('./poll.js');
const { POLL_PREFIX, offerJobs } = require('../jobs/run-now.js');
const { StartReminder } = require('../election/start-reminder.js');
const { shown } = require('../common/values.js');

/** @import { Leaderships } from '../election/leaderships.js' */
/** @import { Election, Leadership, PeriodicJob, SupervisionOptions } from '../index.js' */
/** @import { Start } from '../jobs/run-now.js' */
/** @import { Limits, PollHandle, PollTask, Refuse } from './supervisor-types.js' */
/** @import { Work } from './work.js' */

/** The property of an election that holds its Polls. @interrex/nestjs uses it too. */
const POLLS = Symbol.for('interrex.polls');

/** @type {Refuse} */
function refuse(name, value, rule) {
  throw refusal(name, value, rule, 'number');
}

class Polls {
  /** @type {Map<string, Poll>} */
  #polls = new Map();
  /** @type {Map<string, Promise<void>>} By name, the last pass of a stopped poll, for which its replacement waits. */
  #lastPasses = new Map();
  #election;
  #work;
  #leaderships;
  #handle;
  #isOffered = false;
  reminder;

  /** @param {Election} election @param {string} name - the election's @param {Work} work @param {Leaderships} leaderships @param {PollHandle} handle */
  constructor(election, name, work, leaderships, handle) {
    this.#handle = handle;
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
        tell(this.#election, 'error', failureWithStory(story, problem.error, code));
      },
    });
  }

  /** @param {string} name @param {number} interval @param {Limits} limits @param {PollTask} task @returns {PeriodicJob} */
  supervise(name, interval, limits, task) {
    const pace = () => this.#lastPasses.get(name);
    const poll = new Poll(
      this.#handle,
      this.#work,
      name,
      { ...limits, interval },
      { ...task, pace },
    );
    this.#polls.set(name, poll);
    if (!this.#isOffered) offerJobs(this.#election, (job) => this.#startOf(job));
    this.#isOffered = true;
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

  /** Makes one pass, unless this member does not lead. @param {string} name @param {AbortSignal} [signal] @param {() => void} [onStart] */
  async runNow(name, signal, onStart) {
    const leadership = this.#leaderships.current;
    if (!leadership || isEnding(leadership)) return undefined;
    return this.#polls.get(name)?.runNow(leadership, signal, onStart);
  }

  /** @param {string} job @returns {Start | undefined} */
  #startOf(job) {
    const name = job.slice(POLL_PREFIX.length);
    if (!job.startsWith(POLL_PREFIX) || !this.has(name)) return undefined;
    return async (signal, onStart, tick) => {
      if (tick !== undefined)
        throw new InterrexError(
          `poll ${shown(name)} was not started: a poll has no ticks`,
          'CONFIG',
        );
      await this.runNow(name, signal, onStart).catch(() => {}); // its supervisor reports that
    };
  }
}

module.exports = { POLLS, Polls };
