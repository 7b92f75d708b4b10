'use strict';
// Decides when the adds to a queue count as failing, for all views of one election. It only reports, and must never change
// an add's result. A healthy add has no timer of its own. Python keeps the same rules, which tests/queue/cases.json has.

const { setTimeout } = require('node:timers'); // taken now, before a test fakes them
const { FAILURES_MIN } = require('../supervision/slow-failures.js');

/** @import { Token } from '../index.js' */
/** @typedef {{ closing?: unknown }} Producer A Queue or FlowProducer, which stands for its connection. */
/** @typedef {{ name: string, producer: Producer, token: Token, beganAt: number, isOver: boolean }} Add */
/**
 * @typedef {object} Streak The failures of one queue since its last success.
 * @property {Add} last
 * @property {Add | null} hung
 * @property {number} count
 * @property {number} firstAt
 * @property {number} lastAt
 * @property {boolean} isReported
 */
/**
 * @typedef {object} Host
 * @property {(token: Token) => boolean} leadsBy
 * @property {(add: Add, error: unknown) => void} report - without an error if the add hangs
 * @property {(name: string) => void} withdraw
 */

const FAILING_MS = 30_000;
const FORGOTTEN_MS = 300_000;
const REVIEW_MS = 1000;

class FailingAdds {
  #host;
  #clock;
  /** @type {Set<Add>} Oldest first, without those that hang. */
  #pending = new Set();
  /** @type {Map<string, Streak>} By the queue's name. */
  #streaks = new Map();
  #awaitsHang = false;
  #awaitsReview = false;

  /** @param {Host} host */
  constructor(host, clock = { setTimeout, performance }) {
    this.#host = host;
    this.#clock = clock;
  }

  /** Call `failed` or `ended` with the result. @param {string} name @param {Producer} producer @param {Token} token */
  began(name, producer, token) {
    const add = { name, producer, token, beganAt: this.#clock.performance.now(), isOver: false };
    this.#pending.add(add);
    if (!this.#awaitsHang) this.#findHangsAfter(FAILING_MS);
    return add;
  }

  /** @param {Add} add @param {boolean} hasSucceeded - false if it shows nothing about the server, as a bad job does */
  ended(add, hasSucceeded) {
    add.isOver = true;
    this.#pending.delete(add);
    const producer = hasSucceeded && this.#streaks.get(add.name)?.last.producer;
    // Another open producer may have a queue of this name on another server.
    if (producer && (producer === add.producer || producer.closing)) this.#forget(add.name);
  }

  /** @param {Add} add @param {unknown} error */
  failed(add, error) {
    this.ended(add, false);
    const streak = this.#extend(add);
    if (!streak || ++streak.count < FAILURES_MIN) return;
    if (streak.lastAt - streak.firstAt >= FAILING_MS) this.#report(streak, error);
  }

  /** Null if the add's term is over. @param {Add} add */
  #extend(add) {
    if (!this.#host.leadsBy(add.token)) return null;
    const now = this.#clock.performance.now();
    this.#expire(add.name, now);
    const streak = this.#streaks.get(add.name) ?? {
      last: add,
      hung: null,
      count: 0,
      firstAt: now,
      lastAt: now,
      isReported: false,
    };
    this.#streaks.set(add.name, Object.assign(streak, { last: add, lastAt: now }));
    this.#reviewSoon();
    return streak;
  }

  /** @param {Streak} streak @param {unknown} [error] */
  #report(streak, error) {
    if (streak.isReported) return;
    streak.isReported = true;
    this.#host.report(streak.last, error);
  }

  /** @param {string} name */
  #forget(name) {
    if (this.#streaks.get(name)?.isReported) this.#host.withdraw(name);
    this.#streaks.delete(name);
  }

  /** @param {string} name @param {number} now */
  #expire(name, now) {
    const streak = this.#streaks.get(name);
    if (!streak) return;
    if (streak.hung?.isOver === false) streak.lastAt = now;
    if (now - streak.lastAt >= FORGOTTEN_MS || !this.#host.leadsBy(streak.last.token))
      this.#forget(name);
  }

  #reviewSoon() {
    if (this.#awaitsReview || this.#streaks.size === 0) return;
    this.#awaitsReview = true;
    this.#clock.setTimeout(() => this.#review(), REVIEW_MS).unref();
  }

  #review() {
    this.#awaitsReview = false;
    for (const name of this.#streaks.keys()) this.#expire(name, this.#clock.performance.now());
    this.#reviewSoon();
  }

  /** @param {number} ms */
  #findHangsAfter(ms) {
    this.#awaitsHang = true;
    this.#clock.setTimeout(FailingAdds.#findHangsOf.bind(null, new WeakRef(this)), ms).unref();
  }

  /** The timer keeps no election alive. @param {WeakRef<FailingAdds>} weak */
  static #findHangsOf(weak) {
    const adds = weak.deref();
    if (adds) adds.#findHangs();
  }

  #findHangs() {
    for (const add of this.#pending) {
      const left = add.beganAt + FAILING_MS - this.#clock.performance.now();
      if (left > 0) return this.#findHangsAfter(left);
      this.#pending.delete(add);
      const streak = this.#extend(add);
      if (!streak) continue;
      streak.hung = add;
      this.#report(streak);
    }
    this.#awaitsHang = false;
  }
}

module.exports = { FAILING_MS, FailingAdds };
