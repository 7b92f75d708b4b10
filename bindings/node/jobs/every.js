'use strict';
// every(): checks its arguments, and keeps the scheduled jobs of one election, whose timers run while it is started.

const { argumentError, checkOptions, refusal } = require('../common/arguments.js');
const { outsideWork } = require('../supervision/current.js');
const { InterrexError, tell } = require('../common/error.js');
const { failure } = require('../supervision/interruption.js');
const { checkFunction } = require('../supervision/lead.js');
const native = require('../native/native.js');
const { jobOptionNames, readJobOptions, unclearRepetition } = require('./options.js');
const { parseCron } = require('./schedule/cron-expression.js');
const { CronCalendar } = require('./schedule/cron-ticks.js');
const { Period } = require('./schedule/period.js');
const { TickPlanner } = require('./schedule/planner.js');
const { ScheduleTable } = require('./schedule/table.js');
const { TickTimer } = require('./schedule/timer.js');
const { asNumber, asText } = require('../common/settings.js');
const { StartReminder } = require('../election/start-reminder.js');
const { shown } = require('../common/values.js');

/** @import { ErrorHook } from '../supervision/error-hook.js' */
/** @import { Election, EveryCronOptions, JobRun, PeriodicJob } from '../index.js' */
/** @import { Calendar, JobPolicy, ScheduledJob, Ticks } from '../internal.js' */

const JOB_NAME_RULE = `a string of 1 to ${native.limits.jobName} bytes, without control characters`;

/** @param {string} name @param {unknown} value @param {number} least @param {number} most @param {string} limit - `most` in words */
function milliseconds(name, value, least, most, limit) {
  const ms = asNumber(value);
  if (typeof ms === 'number' && Number.isInteger(ms) && ms >= least && ms <= most) return ms;
  throw refusal(name, value, `a whole number of milliseconds, from ${least} to ${limit}`, 'number');
}

/** The core would refuse a bad name only at the first tick. @param {unknown} job */
function isJobName(job) {
  const isText = typeof job === 'string' && /^[^\p{Cc}\p{Surrogate}]+$/u.test(job);
  return isText && Buffer.byteLength(job) <= native.limits.jobName;
}

/** @implements {ScheduledJob} */
class Job {
  #fn;
  #reporter;

  /**
   * @param {ScheduleTable<Job>} table @param {Periods} reporter @param {string} name @param {Calendar} calendar
   * @param {(run: JobRun) => unknown} fn @param {JobPolicy} policy
   */
  constructor(table, reporter, name, calendar, fn, policy) {
    this.#fn = fn;
    this.#reporter = reporter;
    this.name = name;
    this.timer = new TickTimer(calendar);
    this.ticks = new TickPlanner(table, this, policy);
  }

  start() {
    const fire = (/** @type {Ticks} */ due) =>
      this.ticks.fire(this.timer.calendar, due).catch((error) => this.refused(error));
    outsideWork(() => this.ticks.declare(this.timer.start(fire)));
  }

  calendar() {
    return this.timer.isActive ? this.timer.calendar : undefined;
  }

  /** @param {JobRun} run */
  run(run) {
    return this.#fn.call(undefined, run);
  }

  /** @param {string} story @param {unknown} error */
  failed(story, error) {
    this.#reporter.failed(story, error);
  }

  /** @param {unknown} error */
  refused(error) {
    this.#reporter.refused(this.name, error);
  }
}

class Periods {
  /** @type {ScheduleTable<Job> | undefined} From the first job on. */
  #table;
  #isStarted = false;
  #reminder;
  #election;
  #name;
  #onError;

  /** @param {Election} election @param {string} name - the election's @param {ErrorHook} onError */
  constructor(election, name, onError) {
    this.#election = election;
    this.#name = name;
    this.#onError = onError;
    this.#reminder = new StartReminder(election, name, () => {
      const [job] = this.#table?.jobs.keys() ?? [];
      return job && `job ${shown(job)}`;
    });
  }

  /** @param {string} job @param {unknown} schedule @param {(run: JobRun) => unknown} fn @param {EveryCronOptions} options @returns {PeriodicJob} */
  add(job, schedule, fn, options) {
    const { calendar, ...policy } = this.#plan(job, schedule, options);
    checkFunction(fn, 'every');
    const problem = unclearRepetition(policy);
    if (problem) throw argumentError(`job ${shown(job)}: ${problem}`, 'ERR_INVALID_ARG_VALUE');
    const { jobs } = (this.#table ??= new ScheduleTable(this.#election));
    if (jobs.has(job)) {
      const message = `every() already has a job named ${shown(job)}: stop it first, or use another name`;
      throw argumentError(message, 'ERR_INVALID_ARG_VALUE');
    }
    const added = new Job(this.#table, this, job, calendar, fn, policy);
    jobs.set(job, added);
    if (this.#isStarted) added.start();
    this.#reminder.begin();
    return { name: job, stop: this.#remove.bind(this, added) };
  }

  /** @param {Job} job */
  #remove(job) {
    if (this.#table?.jobs.get(job.name) !== job) return;
    this.#table.jobs.delete(job.name);
    job.timer.stop();
    job.ticks.withdraw();
  }

  start() {
    this.#isStarted = true;
    this.#reminder.end();
    this.#table?.jobs.forEach((job) => job.start());
  }

  /** The jobs are not withdrawn: the next leader needs their schedules to find missed ticks. */
  stop() {
    this.#isStarted = false;
    this.#reminder.end();
    this.#table?.jobs.forEach(({ timer }) => timer.stop());
  }

  /** @param {string} job @param {unknown} given @param {EveryCronOptions} options */
  #plan(job, given, options) {
    if (!isJobName(job)) throw refusal('the job name', job, JOB_NAME_RULE, 'string');
    checkOptions(options, 'every', [...jobOptionNames(), 'timeZone']);
    return {
      calendar: this.#calendar(job, given, options),
      ...readJobOptions(options, 'schedule'),
      ...readJobOptions({ ...options }, 'run'),
    };
  }

  /** @param {string} job @param {unknown} given @param {EveryCronOptions} options */
  #calendar(job, given, options) {
    const timeZone = asText(options.timeZone) ?? undefined;
    /** @param {number} most @param {string} limit */
    const offset = (most, limit) =>
      native.jitterOffset(
        this.#name,
        job,
        milliseconds('jitter', asNumber(options.jitter) ?? 0, 0, most, limit),
      );
    if (typeof given === 'string' && /[*@]|^\s*(\S+\s+){4}\S/.test(given))
      return new CronCalendar(parseCron(given, timeZone), offset(Period.MAX_MS, '366 days'));
    const limit = '366 days, or a cron expression such as "0 3 * * *"';
    const period = milliseconds('the period', given, Period.MIN_MS, Period.MAX_MS, limit);
    if (timeZone !== undefined)
      throw argumentError(
        'a period has no timeZone: for a local time, pass a cron expression such as "0 3 * * *"',
        'ERR_INVALID_ARG_VALUE',
      );
    return new Period(period, offset(period, 'the period'));
  }

  /** @param {string} story @param {unknown} error */
  failed(story, error) {
    tell(this.#election, 'error', failure(story, error, 'HANDLER_FAILED'));
  }

  /** @param {string} job @param {any} error */
  refused(job, error) {
    this.#onError(error, 'job', job);
    const code = error instanceof InterrexError ? error.code : 'SYSTEM';
    const story = `job ${shown(job)} cannot run`;
    tell(this.#election, 'error', code === 'TIMEOUT' ? error : failure(story, error, code));
  }
}

module.exports = { JOB_NAME_RULE, Periods, isJobName };
