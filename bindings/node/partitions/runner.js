'use strict';
// One call of run(): calls the handler for each assignment, and restarts it with backoff if it throws.

const { setTimeout: sleep } = require('node:timers/promises');
const { frameOf } = require('../current.js');
const { InterrexError } = require('../error.js');
const { failure, isInterruption } = require('../interruption.js');
const { settle } = require('../lead.js');

/** @import { Leadership } from '../index.js' */
/** @import { Partition } from './list.js' */
/** @import { Reports } from './reports.js' */
/** @import { Slot } from './slot.js' */

const FIRST_DELAY_MS = 100;
const LONGEST_DELAY_MS = 30_000;
const PATIENCE_MS = 1000;

class Runner {
  #handler;
  #reports;
  /** @type {Map<Partition, Promise<void>>} The last run of each partition, until it is over. */
  #runs = new Map();

  /** @param {(partition: any, leadership: Leadership) => unknown} handler @param {Reports} reports */
  constructor(handler, reports) {
    this.#handler = handler;
    this.#reports = reports;
  }

  /** @param {Partition} partition @param {Slot} slot @param {Leadership} leadership */
  assigned(partition, slot, leadership) {
    const earlier = this.#runs.get(partition);
    const run = (async () => {
      await this.#outlast(earlier, partition, leadership);
      await this.#supervise(partition, slot, leadership);
    })().finally(() => {
      if (this.#runs.get(partition) === run) this.#runs.delete(partition);
    });
    this.#runs.set(partition, run);
  }

  /** Resolves when every handler has returned. */
  async finished() {
    await Promise.all(this.#runs.values());
  }

  /**
   * Two calls for one partition never overlap in a process.
   *
   * @param {Promise<void> | undefined} earlier @param {Partition} partition @param {Leadership} leadership
   */
  async #outlast(earlier, partition, leadership) {
    if (earlier === undefined) return;
    const timer = setTimeout(() => {
      if (leadership.draining.aborted) return;
      const message =
        `partition ${partition} is idle: its handler from an earlier assignment has not returned. ` +
        'A handler must return when leadership.draining aborts';
      const warning = new InterrexError(message, 'TIMEOUT');
      this.#reports.tell('warning', Object.assign(warning, { partition }));
    }, PATIENCE_MS).unref();
    await earlier;
    clearTimeout(timer);
  }

  /** @param {Partition} partition @param {Slot} slot @param {Leadership} leadership */
  async #supervise(partition, slot, leadership) {
    const { draining } = leadership;
    for (
      let delay = FIRST_DELAY_MS;
      !draining.aborted;
      delay = Math.min(delay * 2, LONGEST_DELAY_MS)
    ) {
      const began = performance.now();
      const outcome = await slot.election.tryLead(async (/** @type {Leadership} */ current) => {
        if (current !== leadership) return 'done'; // a later leadership has a run of its own
        try {
          const frame = frameOf(leadership, { partition });
          await settle(() => this.#handler(partition, leadership), leadership, frame);
        } catch (error) {
          if (isInterruption(error, leadership)) return 'done';
          if (leadership.check()) slot.handle.workFailed(); // later the handle may be closed
          this.#report(error, partition);
          return leadership.check() ? 'failed' : 'done';
        }
        return 'done';
      });
      if (outcome?.value !== 'failed') return;
      if (performance.now() - began > LONGEST_DELAY_MS) delay = FIRST_DELAY_MS;
      await sleep(delay, undefined, { signal: draining, ref: false }).catch(() => {});
    }
  }

  /** @param {any} cause @param {Partition} partition */
  #report(cause, partition) {
    const error = failure(`the handler of partition ${partition} failed`, cause);
    // A listener that throws must not end the supervision.
    queueMicrotask(() => this.#reports.tell('error', Object.assign(error, { partition })));
  }
}

module.exports = { Runner };
