'use strict';
// Decides which ticks of one job a timer, a new schedule or a new leadership asks the job ledger for. The ledger decides
// who runs them. every() and all jobs of @interrex/nestjs use it.

const { setMaxListeners } = require('node:events');
const { InterrexError, hasCode } = require('../../common/error.js');
const { shown } = require('../../common/values.js');
const { isInterruption } = require('../../supervision/interruption.js');
const native = require('../../native/native.js');
const { SCHEDULER, failedAt } = require('../once.js');
const { retries, runOptionsOf } = require('../options.js');
const { busyUntil, extendedGrace, hasElder } = require('./lateness.js');

/** @import { Election, JobRun } from '../../index.js' */
/** @import { Calendar, JobPolicy, ScheduledJob, Thrown, Ticks } from '../../internal.js' */
/** @import { ScheduleTable } from './table.js' */

/** Five minutes of a job that runs every second: the ledger tolerates no larger difference between clocks. */
const EARLIER_TICKS_MAX = 300;
/** How long a new leader's tick may wait in the ledger until older ones are asked for. */
const RECOVERY_MS = 60_000;
/** A manual run is never repeated, and waits as long as its caller. The scheduler's preference carries its overlap. */
const MANUAL = {
  retry: false,
  attempts: undefined,
  retryDelay: undefined,
  grace: Infinity,
  overlap: 'allow',
};

class TickPlanner {
  #table;
  #election;
  #job;
  #policy;
  /** The last tick that was asked for to be run here. */
  #asked = -1;
  /** The tick that the running timer is to fire next, once that is known. */
  #expected = Infinity;
  /** @type {Election['leader']} Who led when `expected` was set. */
  #lastLeader = null;
  /** @type {Promise<unknown> | undefined} Set once a leader is known. Later ticks wait for it, or they would cover earlier ones. */
  #joined;
  /** @type {Promise<unknown> | undefined} The requests for ticks from before this member's start. Unset if their read fails. */
  #lookingBack;
  /** The job's timer was stopped, or was not running when the leader changed. */
  #wasAbsent = false;
  #waiting = new AbortController();

  /** @param {ScheduleTable<any>} table @param {ScheduledJob} job @param {JobPolicy} policy */
  constructor(table, job, policy) {
    this.#table = table;
    this.#election = table.election;
    this.#job = job;
    this.#policy = {
      ...policy,
      retry: retries(policy),
      grace: policy.grace || native.defaults.grace,
    };
  }

  /** The election has started, and the timer will fire `first`. @param {number} first */
  restart(first) {
    this.#expected = first;
    this.#asked = -1;
    this.#joined = this.#lookingBack = undefined;
    this.announce();
  }

  /** The election has started again, under a timer that kept running. */
  rejoin() {
    if (this.#keepsTicks) this.restart(Infinity);
  }

  /** A leader makes up no tick of the pause. A standby asks for those that still wait at its leader. */
  timerStarted() {
    const isBack = this.#wasAbsent || this.#waiting.signal.aborted;
    const calendar = isBack ? this.#job.calendar() : undefined;
    if (calendar === undefined) return;
    this.#wasAbsent = false;
    if (this.#waiting.signal.aborted) {
      this.#waiting = new AbortController();
      this.#asked = -1;
    }
    this.#untilRead(async () => {
      const term = this.#election.token?.term;
      await this.#askForUnfinishedTick(calendar, false);
      const follows = term === undefined && this.#election.leader !== null;
      if (follows && this.#policy.overlap === 'wait')
        await this.#askForEarlierTicks(calendar, false);
      this.#endRecovery(term);
    });
  }

  timerStopped() {
    this.#expected = Infinity;
    this.#wasAbsent = true;
  }

  /** @param {Calendar} calendar @param {Ticks} ticks */
  async fire(calendar, ticks, isTimer = true) {
    if (isTimer && ticks.tick === this.#asked) return undefined;
    if (isTimer) this.#asked = ticks.tick;
    await this.#joined;
    if (isTimer) this.#askForDroppedTicks(calendar, ticks);
    return this.#request(calendar, ticks, 'run');
  }

  announce() {
    this.#untilRead(() => this.#announce());
  }

  /** @param {Calendar} calendar @param {Ticks} ticks @param {string} mode */
  ask(calendar, ticks, mode) {
    this.#request(calendar, ticks, mode).catch((error) => this.#job.refused(error));
  }

  /** The leader's part of runNow(). It rejects only if the run does not start. @param {AbortSignal} signal @param {() => void} onStart @param {number} [tick] */
  async runManually(signal, onStart, tick) {
    const before = tick === undefined ? tick : this.#job.calendar()?.ticksAt(tick).tick;
    if (before !== undefined && before !== tick) {
      const story = `job ${shown(this.#job.name)} was not started: ${tick} is none of its ticks; the one before is ${new Date(before).toISOString()}`;
      throw new InterrexError(story, 'CONFIG');
    }
    const { overlap, retry } = this.#policy;
    const policy = overlap === 'allow' && retry ? 'prefer-wait' : overlap;
    const options = {
      ...runOptionsOf(this.#policy),
      ...MANUAL,
      signal,
      [SCHEDULER]: { mode: 'manual', overlap: policy },
    };
    return this.#run(tick, options, onStart);
  }

  cancel() {
    this.#waiting.abort();
  }

  withdraw() {
    this.cancel();
    this.#withdraw().catch((error) => {
      if (!hasCode(error, 'STOPPED', 'UNSUPPORTED')) this.#job.refused(error);
    });
  }

  /** A job that is added again at once needs its record's schedule to find the open ticks. */
  async #withdraw() {
    if (this.#keepsTicks) await Promise.resolve();
    const isReplaced = (this.#table.jobs.get(this.#job.name)?.ticks ?? this) !== this;
    if (!isReplaced) await this.#run(0, { [SCHEDULER]: { mode: 'withdraw' } });
  }

  /** Repeats a step whose read of the ledger times out, since ticks may be open. @param {() => Promise<void>} step */
  #untilRead(step) {
    step().catch((error) => {
      if (hasCode(error, 'TIMEOUT')) this.#untilRead(step);
      else this.#job.refused(error);
    });
  }

  async #announce() {
    const { pacer } = this.#table;
    this.#expectFirstTick();
    // The first announcements must not wait here, because they share one read of the ledger.
    const isFirst = this.#lookingBack === undefined;
    if (!isFirst) await pacer.turn();
    const term = this.#election.token?.term;
    const isLeader = this.#election.isLeader();
    const calendar = this.#job.calendar();
    this.#wasAbsent = calendar === undefined;
    if (calendar !== undefined && (isLeader || this.#election.leader !== null)) {
      await this.#askForOpenTicks(calendar, isFirst, isLeader);
      if (isFirst) await pacer.turn();
      this.#declare(calendar, isFirst, isLeader);
    }
    this.#endRecovery(term);
  }

  /** @param {Calendar} calendar @param {boolean} isFirst @param {boolean} isLeader */
  #askForOpenTicks(calendar, isFirst, isLeader) {
    const retrying = this.#askForUnfinishedTick(calendar, isFirst && isLeader);
    if (this.#lookingBack === undefined) {
      this.#lookingBack = Promise.all([retrying, this.#askForEarlierTicks(calendar, isLeader)]);
      const settled = this.#lookingBack.catch(() => (this.#lookingBack = undefined));
      this.#joined ??= settled; // ticks wait for one read only, because they report an outage
    }
    const queueing = !isFirst && isLeader && this.#askForQueuedTicks(calendar);
    return Promise.all([this.#lookingBack, retrying, queueing]);
  }

  /** @param {Calendar} calendar @param {boolean} isFirst @param {boolean} isLeader */
  #declare(calendar, isFirst, isLeader) {
    const ticks = calendar.ticksAt(Date.now());
    this.#askForDroppedTicks(calendar, ticks);
    const isRecent = Date.now() - ticks.tick <= extendedGrace(this.#election, this.#policy.grace);
    // A tick that was asked for is waiting still, or was left to a leader that keeps no ledger.
    if (ticks.tick === this.#asked && isRecent) return;
    // A standby chooses as a leader does, because it may be one by the time that its request is judged.
    const makesUp = this.#policy.catchUp || isRecent;
    if (!makesUp && !isFirst && !isLeader) return; // the core knows already that this standby has the job
    this.ask(calendar, ticks, makesUp ? 'catch-up' : 'announce');
  }

  get #keepsTicks() {
    return this.#policy.retry || this.#policy.overlap === 'wait';
  }

  /** Lets the ledger start the ticks that it has held back for older ones. @param {number | undefined} term */
  #endRecovery(term) {
    if (!this.#keepsTicks || this.#waiting.signal.aborted) return;
    if (term === undefined || term !== this.#election.token?.term) return;
    this.#run(term, { [SCHEDULER]: { mode: 'recovered' } }).catch(() => {}); // a tick reports the same trouble
  }

  /** An instance that has just booted may block before its timer has fired once, and before it knows a leader. */
  #expectFirstTick() {
    if (this.#expected !== Infinity || !this.#keepsTicks) return;
    this.#expected = this.#job.calendar()?.ticksAt(Date.now()).next ?? Infinity;
  }

  /** An unfinished run may be from before this member's start, or from another schedule. @param {Calendar} calendar @param {boolean} startsAsLeader */
  async #askForUnfinishedTick(calendar, startsAsLeader) {
    const record = this.#policy.retry ? await this.#table.record(this.#job.name) : undefined;
    // The ledger knows whether a failed tick has attempts left.
    const open = ['running', 'interrupted', ...(this.#policy.attempts ? ['failed'] : [])];
    if (!record || !open.includes(record.outcome)) return;
    const { tick, schedule } = record;
    // Only a scheduler's tick is certain to be a time.
    if (!schedule || tick === null || tick > Date.now()) return;
    const latest = calendar.ticksAt(Date.now());
    const wasPaused = (record.pausedUntil ?? 0) > (record.startedAt ?? 0);
    if (wasPaused && record.outcome !== 'running' && tick !== latest.tick) return; // a pause drops the retry
    const next = (schedule === calendar.schedule && record.next) || latest.next;
    // After all were down, the tick to catch up must not time out behind an older one. With 'wait' it cannot.
    const { catchUp, overlap } = this.#policy;
    if (startsAsLeader && catchUp && overlap !== 'wait' && next <= latest.tick) return;
    this.ask(calendar, { tick, next }, 'run');
  }

  /**
   * If this clock is ahead of the leader's, no timer here fires for the leader's next ticks. It may stop before them.
   * A leader that has just booted runs the ticks that older candidates wait with, so that they need not take over.
   * Without such a candidate, it looks back only if ticks were waiting behind a run when the last one stopped.
   *
   * @param {Calendar} calendar @param {boolean} isLeader
   */
  async #askForEarlierTicks(calendar, isLeader) {
    const election = this.#election;
    const follows = !isLeader || hasElder(election);
    const waits = this.#policy.overlap === 'wait';
    if (!follows && !waits) return;
    const runners = isLeader ? election.members() : [election.leader];
    if (runners.some((it) => this.#mayRunUnrecorded(it))) return;
    const asked = this.#asked;
    const now = Date.now();
    const record = await this.#table.record(this.#job.name);
    if (!record?.next || record.schedule !== calendar.schedule) return;
    const queued = waits ? record.queuedTick : undefined;
    const isRecent = now - record.next <= extendedGrace(election, this.#policy.grace);
    if (!follows && !queued && !(isRecent && record.next <= busyUntil(record, this.#policy)))
      return;
    const open = this.#ticksIn(calendar, record.next, now, queued);
    const earlier = open.filter(({ tick }) => tick !== asked);
    for (const ticks of earlier) this.ask(calendar, ticks, 'run');
    this.#asked = Math.max(this.#asked, earlier.at(-1)?.tick ?? -1);
  }

  /** A standby that was frozen or cut off lacks some of the ticks behind the last run. @param {Calendar} calendar */
  async #askForQueuedTicks(calendar) {
    if (this.#policy.overlap !== 'wait') return;
    const record = await this.#table.record(this.#job.name);
    if (!record?.queuedTick || !record.next || record.schedule !== calendar.schedule) return;
    const first = Math.max(record.queuedTick, record.next);
    for (const ticks of this.#ticksIn(calendar, first, Date.now(), first))
      this.ask(calendar, ticks, 'run');
  }

  /** The timer of a frozen process drops ticks. They may still be open when this member takes over. @param {Calendar} calendar @param {Ticks} latest */
  #askForDroppedTicks(calendar, { tick, next }) {
    if (this.#job.calendar() !== calendar) return;
    const asks = this.#expected < tick && this.#wantsDroppedTicks();
    const dropped = asks ? this.#ticksIn(calendar, this.#expected, tick - 1) : [];
    this.#expected = next;
    this.#lastLeader = this.#election.leader;
    for (const ticks of dropped) this.ask(calendar, ticks, 'run');
  }

  #wantsDroppedTicks() {
    const election = this.#election;
    if (this.#policy.retry) return true;
    // A job that blocks its leader for longer than its period would build up a backlog.
    const stillLeads = election.isLeader() && election.leader?.term === this.#lastLeader?.term;
    if (stillLeads && this.#policy.overlap !== 'wait') return false;
    if (!this.#policy.trustLeader) return true; // members() can block
    return ![this.#lastLeader, ...election.members()].some((it) => this.#mayRunUnrecorded(it));
  }

  /** A member of 0.2 may have run ticks that the ledger lacks. @param {{ id: string } | null} member */
  #mayRunUnrecorded(member) {
    return this.#policy.trustLeader && member?.id.endsWith(native.sessionMark) === false;
  }

  /** Those within the grace period or from `queued` on, oldest first. @param {Calendar} calendar @param {number} first @param {number} last */
  #ticksIn(calendar, first, last, queued = Infinity) {
    if (first > last) return [];
    const now = Date.now();
    const grace = extendedGrace(this.#election, this.#policy.grace);
    const from = Math.max(first, Math.min(now - grace, queued), calendar.backlogStart?.(now) ?? 0);
    const found = [];
    let ticks = calendar.ticksAt(last);
    while (ticks.tick >= from && found.length < EARLIER_TICKS_MAX) {
      found.unshift(ticks);
      ticks = calendar.ticksAt(ticks.tick - 1);
    }
    return found;
  }

  /** @param {Calendar} calendar @param {Ticks} ticks @param {string} mode */
  async #request({ schedule }, { tick, next }, mode) {
    // The application may start a timer again that it had deleted.
    if (this.#waiting.signal.aborted) this.timerStarted();
    const { signal } = this.#waiting;
    setMaxListeners(0, signal); // one for each waiting tick
    const { overlap, trustLeader } = this.#policy;
    const recovery = this.#keepsTicks ? RECOVERY_MS : 0;
    const scheduler = { mode, schedule, trustLeader, overlap, recovery };
    const strict = overlap === 'prefer-skip' ? 'allow' : overlap;
    const options = {
      ...runOptionsOf(this.#policy),
      next,
      signal,
      overlap: strict,
      [SCHEDULER]: scheduler,
    };
    try {
      return await this.#run(Math.max(tick, 0), options); // a fake clock may start at 0
    } catch (error) {
      // A member that stops leaves the tick to the others, who report it if it is missed.
      if (hasCode(error, 'STOPPED') || error === signal.reason) return undefined;
      throw error;
    }
  }

  /** Reports and returns what the job throws, and rejects with the ledger's errors. @param {number | undefined} tick @param {object} options */
  async #run(tick, options, onStart = () => {}) {
    /** @type {Thrown | undefined} */
    let thrown;
    const call = async (/** @type {JobRun} */ run) => {
      onStart();
      try {
        await this.#job.run(run);
      } catch (error) {
        thrown = { error, isInterruption: isInterruption(error, run.leadership) };
        throw error;
      }
    };
    try {
      await this.#election.runOnce(this.#job.name, tick ?? Date.now(), call, options);
      return undefined;
    } catch (error) {
      if (hasCode(error, 'CANCELLED') && error !== Reflect.get(options, 'signal')?.reason)
        thrown = { error, isInterruption: false };
      if (!thrown || thrown.error !== error) throw error;
      if (!thrown.isInterruption) this.#job.failed(failedAt(this.#job.name, tick), error);
      return thrown;
    }
  }
}

module.exports = { TickPlanner };
