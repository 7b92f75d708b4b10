'use strict';
// Passes a group's warnings and errors on. Its elections share a backend, so most problems are reported by all of them;
// the application hears of each once.

const { tell } = require('../common/error.js');

/** @import { EventEmitter } from 'node:events' */
/** @typedef {'warning' | 'error'} Kind */
/** @typedef {Error & { code?: string }} Problem */

const REPEAT_AFTER_MS = 60_000;
const SAME_INCIDENT_MS = 5000;
const REMEMBERED = 256;

class Reports {
  #group;
  #name;
  /** @type {Map<string, { at: number, isOwn: boolean }>} */
  #told = new Map();

  /** @param {EventEmitter} group @param {string} name */
  constructor(group, name) {
    this.#group = group;
    this.#name = name;
  }

  /** From the group's own election. @param {Kind} kind @param {Problem} problem */
  ofGroup(kind, problem) {
    const key = `${kind} ${problem.message}`;
    const last = this.#told.get(key);
    this.#remember(key, true);
    if (!last || last.isOwn || performance.now() - last.at > SAME_INCIDENT_MS)
      this.tell(kind, problem);
  }

  /** @param {Kind} kind @param {Problem} problem @param {number | string} partition */
  ofPartition(kind, problem, partition) {
    // Each partition has its own runs, so the same words are about another one.
    if (problem.code === 'MISSED' || problem.code === 'SKIPPED')
      return this.tell(kind, Object.assign(problem, { partition }));
    const key = `${kind} ${problem.message.replaceAll(`${this.#name}/${partition}`, this.#name)}`;
    const last = this.#told.get(key);
    // A warning about the backend's setup recurs whenever a partition is assigned.
    if (last?.isOwn && kind === 'warning') return;
    if (last && performance.now() - last.at < REPEAT_AFTER_MS) return;
    this.#remember(key, false);
    this.tell(kind, Object.assign(problem, { partition }));
  }

  /** Without a listener it is a process warning. @param {Kind} kind @param {Problem} problem */
  tell(kind, problem) {
    tell(this.#group, kind, problem);
  }

  /** @param {string} key @param {boolean} isOwn */
  #remember(key, isOwn) {
    this.#told.delete(key);
    this.#told.set(key, { at: performance.now(), isOwn });
    const [oldest] = this.#told.keys();
    if (this.#told.size > REMEMBERED) this.#told.delete(oldest);
  }
}

module.exports = { Reports };
