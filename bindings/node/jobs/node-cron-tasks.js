'use strict';
// The node-cron tasks that use an election, read from node-cron's registry: a coordinator is told only a name and a time.
// This file alone uses node-cron's undocumented fields, which node-cron-checks.js verifies.
// A task that it cannot find still runs, without a known schedule.

const { setMaxListeners } = require('node:events');
const { clearInterval, setInterval } = require('node:timers'); // taken now, before a test fakes them
const { InterrexError, tell } = require('../common/error.js');
const native = require('../native/native.js');
const { SCHEDULER } = require('./once.js');
const { OFFER_JOBS } = require('./run-now.js');
const { extendedGrace, hasElder } = require('./schedule/lateness.js');
const { openFrames } = require('../supervision/current.js');
const { shown } = require('../common/values.js');

/** @import { Election, JobRecord } from '../index.js' */

// The registry has no events.
const LOOK_EVERY_MS = 1000;
// A more recent tick is not announced as missed, because a standby may still be waiting to run it.
const GRACE_MS = native.defaults.grace;

/** @type {Set<{ getTasks?(): Map<string, any> }>} Its CommonJS and ES module builds have a registry each. */
const builds = new Set();

async function loadBuilds() {
  try {
    builds.add(require('node-cron'));
    builds.add(await import('node-cron'));
  } catch {
    // It is not installed beside this package, or a test runner allows no import().
  }
}

/** @param {any} task */
const isStarted = (task) => ['idle', 'running'].includes(task.getStatus());

/** As the task's timer would. execute() alone takes the present time, and asks no coordinator. @param {any} runner @param {Date} date */
function runAt(runner, date) {
  const dated = Object.create(runner);
  for (const hook of ['beforeRun', 'onMatch', 'onFinished', 'onError']) {
    dated[hook] = (/** @type {Date} */ _, /** @type {any[]} */ ...rest) => {
      rest.at(-1).reason = 'scheduled'; // the execution
      return runner[hook](date, ...rest);
    };
  }
  runner.runCoordinated(date, () => dated.execute()).catch(() => {}); // node-cron logs what fails
}

/** @type {WeakSet<object>} */
const adaptedRunners = new WeakSet();

/** Ends an abandoned run for node-cron too, whose noOverlap would otherwise drop every later tick. @param {any} runner */
function failWhenAbandoned(runner) {
  if (!runner?.onMatch || adaptedRunners.has(runner)) return;
  adaptedRunners.add(runner);
  const call = runner.onMatch.bind(runner);
  runner.onMatch = (/** @type {Date} */ date, /** @type {any} */ execution) => {
    const run = execution?.reason === 'scheduled' ? openFrames().at(0)?.run : undefined;
    const result = call(date, execution);
    if (!run) return result;
    return Promise.race([result, run.abandoned.then(() => Promise.reject(run.reason))]);
  };
}

/** One started task. */
class Task {
  #task;
  #withdrawn = new AbortController();
  /** The session and leadership in which it was last announced. */
  announcedIn = '';
  /** @type {Promise<void> | undefined} Until the ticks before its first are asked for. A later one would cover them. */
  joining;
  #firstTick = Infinity;
  /** @type {Set<number>} */
  #earlierTicks = new Set();

  /** @param {any} task */
  constructor(task) {
    this.#task = task;
    failWhenAbandoned(task.runner);
    this.isInline = task.runner !== undefined;
    this.isExclusive = Boolean((task.runner ?? task.options).noOverlap);
    this.schedule = [task.getPattern(), task.timeMatcher.timezone].filter(Boolean).join(' ');
    setMaxListeners(0, this.#withdrawn.signal); // one for each waiting tick
  }

  get isStarted() {
    return isStarted(this.#task);
  }

  /** @param {unknown} task */
  is(task) {
    return task === this.#task;
  }

  /** The options of runOnce(). @param {number} after - the next tick is the first after this time @param {string} [mode] */
  options(after, mode = 'run') {
    const overlap = this.isExclusive && mode === 'run' ? 'prefer-skip' : 'allow';
    return {
      next: this.#task.timeMatcher.getNextMatch(new Date(after)).getTime(),
      signal: this.#withdrawn.signal,
      [SCHEDULER]: { mode, overlap, schedule: this.schedule, trustLeader: true },
    };
  }

  /** False for a late timer whose tick was asked for already. @param {number} tick */
  admit(tick) {
    this.#firstTick = Math.min(this.#firstTick, tick);
    return !this.#earlierTicks.has(tick);
  }

  /**
   * If this clock is ahead of the leader's, no timer here fires for the leader's next ticks. It may stop before them.
   *
   * @param {JobRecord | undefined} record @param {number} grace
   */
  askForEarlierTicks(record, grace) {
    this.joining = undefined;
    const { runner, timeMatcher } = this.#task;
    const canRun = runner?.runCoordinated && runner.execute && !runner.maxExecutions;
    if (!canRun || !this.isStarted || !record?.next || record.schedule !== this.schedule) return;
    const end = Math.min(this.#firstTick, Date.now());
    let date = timeMatcher.getNextMatch(new Date(Math.max(record.next, end - grace) - 1));
    for (; date.getTime() < end; date = timeMatcher.getNextMatch(date)) {
      runAt(runner, date);
      this.#earlierTicks.add(date.getTime());
    }
  }

  /** node-cron logs the task's errors. @param {Election} election @param {string} name @param {AbortSignal} signal @param {() => void} onStart */
  runManually(election, name, signal, onStart, tick = Date.now()) {
    const overlap = this.isExclusive ? 'prefer-skip' : 'allow';
    const options = { signal, grace: Infinity, [SCHEDULER]: { mode: 'manual', overlap } };
    return election.runOnce(name, tick, () => (onStart(), this.#task.execute()), options);
  }

  /** A background task applies noOverlap in its own process, so only a new process lets it go on. */
  replaceProcess() {
    const task = this.#task;
    if (!task.forkProcess || !this.isExclusive || !this.isStarted) return;
    task.forkProcess.removeAllListeners('exit').removeAllListeners('message').kill('SIGKILL');
    Object.assign(task, { forkProcess: undefined, executing: false });
    task.inFlight?.clear();
    task.start().catch((/** @type {unknown} */ error) => task.logger.error(error));
  }

  withdraw() {
    this.#withdrawn.abort(new InterrexError('the task was stopped', 'STOPPED'));
  }

  /**
   * Watches the run of a tick, also for the ends of which node-cron tells no coordinator. Returns what ends the watch.
   *
   * @param {number} tick @param {(hasFailed: boolean, error?: unknown) => void} onEnd @param {(tick: number) => void} onDropped
   */
  watch(tick, onEnd, onDropped) {
    /** @type {any} */
    let execution;
    /** @param {any} context */
    const isOwn = (context) =>
      context.execution?.reason === 'scheduled' && context.date.getTime() === tick;
    /** @type {[string, (context: any) => unknown][]} */
    const listeners = [
      ['execution:started', (context) => isOwn(context) && (execution = context.execution)],
      ['execution:finished', (context) => isOwn(context) && onEnd(false)],
      ['execution:failed', (context) => isOwn(context) && onEnd(true, context.execution.error)],
      ['execution:overlap', (context) => this.isExclusive && onDropped(context.date.getTime())],
      ['task:failed', () => onEnd(true)], // the process of a background task has died
      // A stop during maxRandomDelay cancels the run.
      ['task:stopped', () => this.isInline && execution && !execution.startedAt && onEnd(true)],
    ];
    this.#task.emitter.setMaxListeners(0); // runs may overlap
    for (const listener of listeners) this.#task.on(...listener);
    return () => listeners.forEach((listener) => this.#task.off(...listener));
  }
}

class Tasks {
  #election;
  /** @type {WeakSet<object>} */
  coordinators = new WeakSet();
  /** @type {Map<string, Task>} */
  #byName = new Map();
  /** @type {Set<string>} The names that several tasks have. */
  #shared = new Set();
  /** @type {NodeJS.Timeout | undefined} */
  #timer;
  /** Another member has led since the last look that found this one leading. */
  #hasFollowed = false;
  /** It has not yet led with a task. One that is started again later must not make up the ticks of its pause. */
  #isBooting = true;

  /** @param {Election} election */
  constructor(election) {
    this.#election = election;
    election.on('role', () => this.#follow());
    election.on('leader', () => this.#noteLeader());
    this.#noteLeader();
    Reflect.get(election, OFFER_JOBS)?.call(election, (/** @type {string} */ name) => {
      const task = this.find(name);
      return task?.runManually.bind(task, election, name);
    });
    void loadBuilds().then(() => this.#follow());
  }

  /** @param {string} name */
  find(name) {
    if (!this.#byName.get(name)?.isStarted) this.#look();
    return this.#byName.get(name);
  }

  /** Whether other members may be waiting with ticks from before this one had its tasks. */
  #followsOthers() {
    if (this.#hasFollowed) return true;
    return this.#isBooting && this.#election.isLeader() && hasElder(this.#election);
  }

  #noteLeader() {
    const { leader, id } = this.#election;
    this.#hasFollowed ||= leader !== null && leader.id !== id;
  }

  #follow() {
    clearInterval(this.#timer);
    if (this.#election.role === 'stopped') return;
    this.#timer = setInterval(() => this.#look(), LOOK_EVERY_MS).unref();
    this.#look();
  }

  #look() {
    const started = this.#readRegistries();
    for (const [name, task] of this.#byName) {
      if (task.is(started.get(name))) continue;
      this.#byName.delete(name);
      if (started.has(name)) continue; // it was replaced, and the job goes on
      task.withdraw();
      this.#send(name, 0, { [SCHEDULER]: { mode: 'withdraw' } });
    }
    const grace = extendedGrace(this.#election, GRACE_MS);
    const standing = `${this.#election.id} ${this.#election.token?.term}`;
    /** @type {Promise<JobRecord[]> | undefined} */
    let records;
    for (const [name, found] of started) {
      if (found === null) continue;
      const task = this.#byName.get(name) ?? new Task(found);
      if (!this.#byName.has(name) && this.#followsOthers()) {
        records ??= this.#election.jobs().catch(() => []); // a tick reports the same trouble
        task.joining = records.then((all) =>
          task.askForEarlierTicks(
            all.find(({ job, kind }) => job === name && kind === 'job'),
            grace,
          ),
        );
      }
      this.#byName.set(name, task);
      if (task.announcedIn === standing) continue;
      task.announcedIn = standing;
      this.#send(name, Math.max(0, Date.now() - grace), task.options(Date.now(), 'announce'));
    }
    if (this.#election.isLeader()) this.#hasFollowed = false;
    if (this.#election.isLeader() && started.size > 0) this.#isBooting = false;
  }

  /** The started tasks by name; null where several have one name. */
  #readRegistries() {
    /** @type {Map<string, any>} */
    const started = new Map();
    const all = new Set([...builds].flatMap((build) => [...(build.getTasks?.().values() ?? [])]));
    for (const task of all) {
      const isOurs = this.coordinators.has((task.runner ?? task).runCoordinator);
      const isReadable = task.timeMatcher && task.emitter && (task.runner ?? task.options);
      if (!isOurs || !isReadable || !isStarted(task)) continue;
      if (started.has(task.name)) this.#warnOfSharing(task.name);
      started.set(task.name, started.has(task.name) ? null : task);
    }
    return started;
  }

  /** They may be different functions, so none can be left out. @param {string} name */
  #warnOfSharing(name) {
    if (this.#shared.has(name)) return;
    this.#shared.add(name);
    const message =
      `several node-cron tasks are named ${shown(name)}, and each of them runs: schedule the task once, ` +
      'or give each a name of its own';
    queueMicrotask(() => tell(this.#election, 'warning', new InterrexError(message, 'CONFIG')));
  }

  /** @param {string} name @param {number} tick @param {object} options */
  #send(name, tick, options) {
    this.#election.runOnce(name, tick, () => {}, options).catch(() => {}); // a tick reports the same trouble
  }
}

module.exports = { Tasks };
