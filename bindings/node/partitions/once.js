'use strict';
// Remembers the runOnce() calls that a member could not serve because the partition was elsewhere, and repeats them when
// it is assigned here. So a tick that falls into a move still runs. It never decides whether a tick runs: the job ledger
// drops those that did.

const { AsyncResource } = require('node:async_hooks');
const { InterrexError } = require('../error.js');
const { failure } = require('../interruption.js');
const { SCHEDULER, readOptions } = require('../once.js');
const { shown } = require('../values.js');

/** @import { JobRecord, JobRun, RunOnceOptions } from '../index.js' */
/** @import { Partition } from './list.js' */
/** @import { Reports } from './reports.js' */
/** @import { Slot } from './slot.js' */
/**
 * @typedef {object} Call
 * @property {Partition} partition
 * @property {string} job
 * @property {number} tick
 * @property {(run: JobRun) => unknown} fn
 * @property {RunOnceOptions} options
 * @property {boolean} retry
 * @property {number} expiresAt
 * @property {<T>(fn: () => T) => T} inContext - restores the caller's AsyncLocalStorage values
 */

const CALLS_MAX = 100_000;
const GRACE_MS = 60_000;
const SWEEP_MS = 10_000;

class Backlog {
  #reports;
  #limit;
  /** @type {Set<Call>} Oldest first. */
  #all = new Set();
  /** @type {Map<Partition, Set<Call>>} */
  #byPartition = new Map();
  /** @type {Map<Partition, Promise<void>>} */
  #reading = new Map();
  /** @type {NodeJS.Timeout | undefined} */
  #timer;

  /** @param {Reports} reports */
  constructor(reports, limit = CALLS_MAX) {
    this.#reports = reports;
    this.#limit = limit;
  }

  /**
   * @param {Partition} partition
   * @param {string} job @param {number} tick @param {Call['fn']} fn @param {RunOnceOptions} options
   */
  remember(partition, job, tick, fn, options = {}) {
    if (SCHEDULER in options) return; // a scheduler's function does nothing once its question is answered
    const { retry = false, grace } = readOptions(options);
    const expiresAt = performance.now() + (grace || GRACE_MS);
    const inContext = AsyncResource.bind((/** @type {() => any} */ call) => call());
    this.#add({ partition, job, tick, fn, options: { ...options }, retry, expiresAt, inContext });
  }

  /**
   * The partition's election takes part here. Returns a promise if the calls must wait for the ledger. A later tick has to
   * wait for that too, or it would replace an interrupted one.
   *
   * @param {Partition} partition @param {Slot} slot @returns {Promise<void> | undefined}
   */
  replay(partition, slot) {
    const calls = [...(this.#byPartition.get(partition) ?? [])].sort((a, b) => a.tick - b.tick);
    const earlier = this.#reading.get(partition);
    if (calls.length === 0) return earlier;
    for (const call of calls) this.#delete(call);
    /** @param {(call: Call) => boolean} mayBeUnfinished */
    const repeat = (mayBeUnfinished) => {
      for (const call of calls)
        if (!isExpired(call) || (call.retry && mayBeUnfinished(call)))
          void call.inContext(() => this.#repeat(call, slot));
    };
    if (!earlier && !calls.some((call) => call.retry && isExpired(call)))
      return void repeat(() => true);
    /** @type {Promise<void>} */
    const reading = Promise.resolve(earlier)
      .then(() => slot.election.jobs())
      .then(
        (records) => repeat((call) => isUnfinished(call, records)),
        () => repeat(() => true), // each call then meets the problem itself
      )
      .finally(() => this.#reading.get(partition) === reading && this.#reading.delete(partition));
    this.#reading.set(partition, reading);
    return reading;
  }

  clear() {
    this.#all.clear();
    this.#byPartition.clear();
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  /** @param {Call} call @param {Slot} slot */
  async #repeat(call, slot) {
    const { partition, job, tick, fn, options } = call;
    try {
      // Its grace was for the first attempt, and may be too short for the handover.
      const late = isExpired(call) ? { grace: GRACE_MS } : {};
      await slot.runOnce(job, tick, fn, { ...options, ...late });
    } catch (error) {
      if (slot.isElsewhere(error)) return this.#add(call);
      const code = error instanceof InterrexError ? error.code : undefined;
      if (options.signal?.aborted && error === options.signal.reason) return;
      if (code === 'STOPPED' && !slot.isGroupRunning()) return;
      const story = `tick ${tick} of the job ${shown(job)} failed in partition ${partition}`;
      const problem = Object.assign(failure(story, error, code), { partition });
      queueMicrotask(() => this.#reports.tell('error', problem));
    }
  }

  /** @param {Call} call */
  #add(call) {
    const calls = this.#byPartition.get(call.partition) ?? new Set();
    this.#byPartition.set(call.partition, calls.add(call));
    this.#all.add(call);
    this.#timer ??= setTimeout(() => this.#sweep(), SWEEP_MS).unref();
    if (this.#all.size <= this.#limit) return;
    const [oldest] = this.#all;
    this.#delete(oldest);
    if (isExpired(oldest)) return;
    const message =
      `more than ${this.#limit} runOnce() calls are waiting for partitions of other members. The oldest are dropped, ` +
      'so their ticks may be missed if a partition moves: shorten grace';
    this.#reports.ofPartition('warning', new InterrexError(message, 'FULL'), oldest.partition);
  }

  /** @param {Call} call */
  #delete(call) {
    this.#all.delete(call);
    const calls = this.#byPartition.get(call.partition);
    if (calls?.delete(call) && calls.size === 0) this.#byPartition.delete(call.partition);
  }

  /** Keeps each job's last expired call with `retry`, because a run may outlast its grace and then be interrupted. */
  #sweep() {
    this.#timer = undefined;
    for (const calls of this.#byPartition.values()) {
      /** @type {Map<string, Call>} */
      const kept = new Map();
      for (const call of calls) {
        if (!isExpired(call)) {
          this.#timer ??= setTimeout(() => this.#sweep(), SWEEP_MS).unref();
          continue;
        }
        const other = kept.get(call.job);
        const isKept = call.retry && (other === undefined || other.tick < call.tick);
        if (isKept) kept.set(call.job, call);
        const dropped = isKept ? other : call;
        if (dropped) this.#delete(dropped);
      }
    }
  }
}

/** @param {Call} call */
const isExpired = (call) => call.expiresAt <= performance.now();

/** @param {Call} call @param {JobRecord[]} records */
function isUnfinished({ job, tick }, records) {
  const record = records.find((it) => it.job === job);
  return record?.tick === tick && ['running', 'interrupted'].includes(record.outcome);
}

module.exports = { Backlog };
