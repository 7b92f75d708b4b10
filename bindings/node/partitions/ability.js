'use strict';
// Tells the core which partitions this member can work on. It only reports: the core decides what moves.

const { InterrexError } = require('../common/error.js');

/** @import { Reports } from './reports.js' */

/** Marks a listener that only logs, as that of @interrex/nestjs does. */
const ONLY_LOGS = Symbol.for('interrex.onlyLogs');
const PATIENCE_MS = 5000;

class Ability {
  #handle;
  #reports;
  /** @type {Map<number, number>} By index: how many of the partition's handlers are not working. */
  #failing = new Map();
  /** Whether the application can learn what it owns. */
  #isUsed = false;
  /** @type {Set<object>} Handlers that could do nothing with a partition yet. */
  #unready = new Set();
  #shouldWarn;
  /** @type {NodeJS.Timeout | undefined} */
  #timer;

  /**
   * @param {import('node:events').EventEmitter} group
   * @param {{ noteWorking(index: number | null, isWorking: boolean): void, workFailing(name: string, isFailing: boolean): void }} handle
   * @param {Reports} reports
   * @param {boolean} mayLead
   */
  constructor(group, handle, reports, mayLead) {
    group.on('newListener', (event, listener) => {
      if (event === 'assigned' && !listener[ONLY_LOGS]) this.used();
    });
    this.#shouldWarn = mayLead;
    this.#handle = handle;
    this.#reports = reports;
  }

  /** One handler has ceased or begun to work. @param {number} index @param {boolean} isWorking */
  note(index, isWorking) {
    const count = (this.#failing.get(index) ?? 0) + (isWorking ? -1 : 1);
    if (count > 0) this.#failing.set(index, count);
    else this.#failing.delete(index);
    this.#handle.noteWorking(index, count === 0);
  }

  /** Begins or ends one cause of the problem work-failing. It moves nothing. @param {boolean} isFailing */
  noteFailing(isFailing) {
    this.#handle.workFailing('', isFailing);
  }

  /** The application has given a handler, or has asked what it owns. */
  used() {
    if (this.#isUsed) return;
    this.#isUsed = true;
    clearTimeout(this.#timer);
    this.#handle.noteWorking(null, this.#unready.size === 0);
  }

  /** Until all are ready, the member counts as having no handler. @param {object} handler @param {boolean} isReady */
  noteReady(handler, isReady) {
    if (isReady !== this.#unready.has(handler)) return;
    this.#unready[isReady ? 'delete' : 'add'](handler);
    this.#handle.noteWorking(null, this.#isUsed && this.#unready.size === 0);
  }

  starting() {
    if (!this.#isUsed) this.#handle.noteWorking(null, false);
  }

  started() {
    if (this.#isUsed || !this.#shouldWarn) return;
    this.#timer = setTimeout(() => {
      this.#shouldWarn = false;
      const message =
        'this member of the group has no handler, so it gets partitions only if no other member has one. Call run() or runKeys(), ' +
        'listen for the assigned event, or use @WhileOwner. To only observe, pass candidate: false';
      this.#reports.tell('warning', new InterrexError(message, 'STATE'));
    }, PATIENCE_MS).unref();
  }

  stopped() {
    clearTimeout(this.#timer);
  }
}

module.exports = { ONLY_LOGS, Ability };
