'use strict';
// The job ledger of a test election without an addon. The leader runs each tick once, or again after an interruption if it
// may retry; a standby waits. Nothing is caught up or reported as missed: those rules are the core's. Nor are errors masked or cut.

const { clearTimeout, setTimeout } = require('node:timers'); // taken now, before a test fakes them
const { InterrexError } = require('../common/error.js');

/** @import { JobOutcome, JobRecord, Token } from '../index.js' */
/**
 * @typedef {{ job: string, tick: number, mode: number, grace?: number, retry?: boolean, attempts?: number, timeLimit?: number, overlap: number, next?: number, schedule?: string }} Request
 * @typedef {{ -readonly [Key in keyof JobRecord]: JobRecord[Key] }} Row
 * @typedef {Pick<Row, 'outcome' | 'startedAt' | 'durationMs'> & { tick?: number | null }} Run
 */

// As irx_once_mode, irx_overlap and irx_job_outcome number them.
const [ALLOW, SKIP, PREFER_SKIP] = [0, 1, 3];
const [RUN, RESET, PAUSE, RESUME, MANUAL, KEEP, ABORT, SCHEDULE] = [0, 3, 6, 7, 8, 10, 11, 13];
/** @type {Record<number, JobOutcome>} */
const OUTCOMES = { 2: 'done', 3: 'failed', 4: 'interrupted' };
const FAILED = 3;
const NO_ADDON = 'without the native addon, which is not loaded';
const RUNS_KEPT = 20;
const GRACE_MS = 60_000;
const TIMER_MAX_MS = 2 ** 31 - 1;

/** @param {string} job @returns {Row} */
const newRow = (job) => ({
  ...{ job, tick: null, outcome: 'none', attempt: 0, runner: null, startedAt: null },
  ...{ durationMs: null, since: Date.now(), next: null, schedule: null, unscheduled: false },
  ...{ skippedTick: null, skips: 0, paused: false, pausedUntil: null, manual: null },
  ...{ lastSuccess: null, lastFailure: null, recent: [], misses: 0, retryAt: null },
});

/** @param {Row | undefined} row */
const isPaused = (row) => Boolean(row?.paused) && Date.now() < (row?.pausedUntil ?? Infinity);

class Ticks {
  #label;
  #settle;
  /** @type {Map<string, Row>} */
  #records = new Map();
  /** @type {Map<number, { request: Request, timer: NodeJS.Timeout }>} */
  #waiting = new Map();
  /** @type {Map<number, { job: string, record: Run, token: Token, error?: object }>} */
  #running = new Map();
  /** @type {Set<string>} The jobs that this member has asked for. */
  #scheduled = new Set();
  /** @type {Set<string>} */
  #warned = new Set();

  /** @param {string} label @param {(ticket: number, answer?: object) => void} settle */
  constructor(label, settle) {
    this.#label = label;
    this.#settle = settle;
  }

  get isBusy() {
    return this.#running.size > 0;
  }

  /** @param {Token | null} token */
  hasRun(token) {
    return [...this.#running.values()].some((run) => run.token === token);
  }

  list() {
    return [...this.#records.values()].map((row) => ({ ...row, paused: isPaused(row) }));
  }

  /** @param {number} ticket */
  lastSuccess(ticket) {
    return this.#records.get(this.#running.get(ticket)?.job ?? '')?.lastSuccess ?? null;
  }

  /** @param {number} ticket @param {string} name @param {string} message */
  explain(ticket, name, message) {
    const run = this.#running.get(ticket);
    if (run) run.error = { name: name || null, message: message || null };
  }

  /** A warning, once per job, if it has limits that only the core applies. @param {Request} request */
  warningFor({ job, attempts, timeLimit }) {
    const hasLimit = attempts || (timeLimit && timeLimit < Number.MAX_SAFE_INTEGER);
    if (!job || !hasLimit || this.#warned.has(job)) return null;
    this.#warned.add(job);
    const story = `job "${job}": attempts only means retry, and timeLimit has no effect, ${NO_ADDON}`;
    return new InterrexError(story, 'UNSUPPORTED');
  }

  /** @param {number} ticket @param {Request} request */
  begin(ticket, request) {
    if (request.mode === ABORT)
      throw new InterrexError(`a job cannot be aborted ${NO_ADDON}`, 'UNSUPPORTED');
    if (request.mode === RESET) this.#records.delete(request.job);
    if (request.mode === PAUSE || request.mode === RESUME) return this.#pause(ticket, request);
    if (request.mode < RESET || request.mode === SCHEDULE) this.#scheduled.add(request.job);
    if (![RUN, MANUAL, KEEP].includes(request.mode)) return this.#settle(ticket);
    const { job, tick } = request;
    const grace = request.grace || GRACE_MS;
    const story = `job "${job}": tick ${tick} was not run within ${grace} ms: the leader did not start it`;
    const expire = () => {
      if (request.mode !== KEEP)
        this.#answer(ticket, { error: new InterrexError(story, 'TIMEOUT') });
      else if (this.#records.get(job)?.tick !== tick) this.#answer(ticket);
    };
    const timer = setTimeout(expire, Math.min(grace, TIMER_MAX_MS)).unref();
    this.#waiting.set(ticket, { request, timer });
  }

  /** @param {Token | null} token - of this member's leadership, if it takes new work */
  advance(token) {
    const byTick = [...this.#waiting].sort(([, a], [, b]) => a.request.tick - b.request.tick);
    for (const [ticket, { request }] of byTick) {
      const last = this.#records.get(request.job);
      if (request.mode === MANUAL) {
        this.#runManually(ticket, request, token);
        continue;
      }
      const retried = request.retry && last?.tick === request.tick ? last : undefined;
      if (retried?.outcome === 'running') continue;
      const isCovered = (last?.tick ?? -1) >= request.tick && retried?.outcome !== 'interrupted';
      const isRunning = last?.outcome === 'running' || last?.manual?.outcome === 'running';
      const isExclusive = request.overlap !== ALLOW || request.retry;
      if (isCovered || ((last?.skippedTick ?? -1) >= request.tick && !retried))
        this.#answer(ticket);
      else if (last && isPaused(last)) {
        last.skippedTick = request.tick;
        this.#answer(ticket);
      } else if (isRunning && isExclusive) this.#overlap(ticket, request, last);
      else if (token) this.#run(ticket, request, token, (retried?.attempt ?? 0) + 1);
    }
  }

  /**
   * Ends a run, or withdraws a request.
   *
   * @param {number} ticket @param {number} outcome @param {Token | null} held @param {boolean} isDraining
   * @returns {boolean} Whether it counts as interrupted.
   */
  end(ticket, outcome, held, isDraining) {
    this.#answer(ticket);
    const run = this.#running.get(ticket);
    if (!run) return true;
    this.#running.delete(ticket);
    const isOver = run.token !== held || (isDraining && OUTCOMES[outcome] !== 'done');
    run.record.outcome = isOver || outcome === 0 ? 'interrupted' : OUTCOMES[outcome];
    run.record.durationMs = Date.now() - Number(run.record.startedAt);
    this.#noteEnd(run);
    return run.record.outcome === 'interrupted';
  }

  /** @param {{ job: string, record: Run, error?: object }} run */
  #noteEnd({ job, record: { tick, outcome, startedAt, durationMs }, error }) {
    const row = this.#records.get(job);
    if (!row) return;
    row.recent = row.recent.map((run) =>
      run.tick === tick && run.outcome === 'running' ? { tick, outcome, durationMs } : run,
    );
    if (outcome === 'done' && typeof tick === 'number')
      row.lastSuccess = Math.max(tick, row.lastSuccess ?? 0);
    if (outcome === 'failed')
      row.lastFailure = {
        tick: Number(tick ?? startedAt),
        at: Date.now(),
        runner: this.#label,
        name: null,
        message: null,
        ...error,
      };
  }

  stop() {
    for (const [ticket, { request }] of this.#waiting)
      if (request.mode !== KEEP)
        this.#answer(ticket, { error: new InterrexError('the election was stopped', 'STOPPED') });
  }

  /** @param {number} ticket @param {Request} request */
  #pause(ticket, { job, mode, tick }) {
    if (!this.#records.has(job) && this.#scheduled.has(job)) this.#records.set(job, newRow(job));
    const row = this.#records.get(job);
    if (!row) {
      const error = new InterrexError(`no job is named "${job}" in the job ledger`, 'STATE');
      return this.#settle(ticket, { error });
    }
    if (mode === PAUSE) Object.assign(row, { paused: true, pausedUntil: tick || null });
    else if (isPaused(row)) Object.assign(row, { paused: false, pausedUntil: Date.now() });
    this.#settle(ticket);
  }

  /** @param {number} ticket @param {Request} request @param {Token | null} token */
  #runManually(ticket, { job, overlap, retry }, token) {
    /** @param {'NOT_LEADER' | 'SKIPPED'} code @param {string} why */
    const refuse = (code, why) =>
      this.#answer(ticket, {
        error: new InterrexError(`job "${job}" was not started${why}`, code),
      });
    const isRunning = [...this.#running.values()].some((run) => run.job === job);
    if (!token) return refuse('NOT_LEADER', ': this member is not the leader');
    if (isRunning && (overlap === SKIP || overlap === PREFER_SKIP))
      return refuse('SKIPPED', ', because it is still running');
    if (isRunning && (overlap !== ALLOW || retry)) return;
    const row = this.#records.get(job) ?? newRow(job);
    row.manual = {
      outcome: 'running',
      runner: this.#label,
      startedAt: Date.now(),
      durationMs: null,
    };
    this.#records.set(job, row);
    this.#running.set(ticket, { job, record: row.manual, token });
    this.#answer(ticket, { token: { ...token }, attempt: 1 });
  }

  /** @param {number} ticket @param {Request} request @param {Row} running */
  #overlap(ticket, { tick, overlap }, running) {
    clearTimeout(this.#waiting.get(ticket)?.timer);
    if (overlap !== SKIP && overlap !== PREFER_SKIP) return;
    running.skippedTick = tick;
    running.skips++;
    this.#answer(ticket);
  }

  /** @param {number} ticket @param {Request} request @param {Token} token @param {number} attempt */
  #run(ticket, { job, tick, next, schedule }, token, attempt) {
    /** @type {Row} */
    const record = {
      ...(this.#records.get(job) ?? newRow(job)),
      ...{ job, tick, outcome: 'running', attempt, runner: this.#label, startedAt: Date.now() },
      ...{ durationMs: null, since: null, next: next || null, schedule: schedule ?? null },
    };
    record.recent = [
      ...record.recent.slice(1 - RUNS_KEPT),
      { tick, outcome: 'running', durationMs: null },
    ];
    this.#records.set(job, record);
    this.#running.set(ticket, { job, record, token });
    this.#answer(ticket, { token: { ...token }, attempt });
  }

  /** @param {number} ticket @param {object} [answer] */
  #answer(ticket, answer) {
    clearTimeout(this.#waiting.get(ticket)?.timer);
    if (this.#waiting.delete(ticket)) this.#settle(ticket, answer);
  }
}

module.exports = { FAILED, KEEP, Ticks };
