'use strict';
// The job ledger of a test election without an addon. The leader runs each tick once, or again after an interruption if it
// may retry; a standby waits. Nothing is caught up or reported as missed: those rules are the core's.

const { clearTimeout, setTimeout } = require('node:timers'); // taken now, before a test fakes them
const { InterrexError } = require('../error.js');

/** @import { JobOutcome, JobRecord, Token } from '../index.js' */
/**
 * @typedef {{ job: string, tick: number, mode: number, grace: number, retry?: boolean, overlap: number, next?: number, schedule?: string }} Request
 * @typedef {{ -readonly [Key in keyof JobRecord]: JobRecord[Key] }} Row
 */

// As irx_once_mode, irx_overlap and irx_job_outcome number them.
const [ALLOW, SKIP, PREFER_SKIP] = [0, 1, 3];
const [RUN, RESET] = [0, 3];
/** @type {Record<number, JobOutcome>} */
const OUTCOMES = { 2: 'done', 3: 'failed', 4: 'interrupted' };
const GRACE_MS = 60_000;
const TIMER_MAX_MS = 2 ** 31 - 1;

class Ticks {
  #label;
  #settle;
  /** @type {Map<string, Row>} */
  #records = new Map();
  /** @type {Map<number, { request: Request, timer: NodeJS.Timeout }>} */
  #waiting = new Map();
  /** @type {Map<number, { record: Row, token: Token }>} */
  #running = new Map();

  /** @param {string} label @param {(ticket: number, answer?: object) => void} settle */
  constructor(label, settle) {
    this.#label = label;
    this.#settle = settle;
  }

  get isBusy() {
    return this.#running.size > 0;
  }

  list() {
    return [...this.#records.values()];
  }

  /** @param {number} ticket @param {Request} request */
  begin(ticket, request) {
    if (request.mode === RESET) this.#records.delete(request.job);
    if (request.mode !== RUN) return this.#settle(ticket);
    const { job, tick } = request;
    const grace = request.grace || GRACE_MS;
    const story = `job "${job}": tick ${tick} was not run within ${grace} ms: the leader did not start it`;
    const expire = () => this.#answer(ticket, { error: new InterrexError(story, 'TIMEOUT') });
    const timer = setTimeout(expire, Math.min(grace, TIMER_MAX_MS)).unref();
    this.#waiting.set(ticket, { request, timer });
  }

  /** @param {Token | null} token - of this member's leadership, if it takes new work */
  advance(token) {
    for (const [ticket, { request }] of this.#waiting) {
      const last = this.#records.get(request.job);
      const retried = request.retry && last?.tick === request.tick ? last : undefined;
      if (retried?.outcome === 'running') continue;
      const isCovered = (last?.tick ?? -1) >= request.tick && retried?.outcome !== 'interrupted';
      const isBlocked = request.overlap !== ALLOW && last?.outcome === 'running';
      if (isCovered || (last?.skippedTick === request.tick && !retried)) this.#answer(ticket);
      else if (isBlocked) this.#overlap(ticket, request, last);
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
    run.record.outcome = isOver ? 'interrupted' : OUTCOMES[outcome];
    run.record.durationMs = Date.now() - Number(run.record.startedAt);
    return run.record.outcome === 'interrupted';
  }

  stop() {
    for (const ticket of this.#waiting.keys())
      this.#answer(ticket, { error: new InterrexError('the election was stopped', 'STOPPED') });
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
      ...{ job, tick, outcome: 'running', attempt, runner: this.#label, startedAt: Date.now() },
      ...{ durationMs: null, since: null, next: next || null, schedule: schedule ?? null },
      ...{ skippedTick: null, skips: 0 },
    };
    this.#records.set(job, record);
    this.#running.set(ticket, { record, token });
    this.#answer(ticket, { token: { ...token }, attempt });
  }

  /** @param {number} ticket @param {object} [answer] */
  #answer(ticket, answer) {
    clearTimeout(this.#waiting.get(ticket)?.timer);
    if (this.#waiting.delete(ticket)) this.#settle(ticket, answer);
  }
}

module.exports = { Ticks };
