'use strict';
// Lets a limited number of tasks start at a time, in the order of asking.

/** @import { Slices } from './slices.js' */
/** @typedef {{ wake(): void }} Starter */

/** A Set that is emptied from the front. A new iterator would first skip all that was deleted. */
class Queue {
  /** @type {Set<Starter>} */
  items = new Set();
  #front = this.items.values();

  shift() {
    if (this.items.size === 0) return undefined;
    const { value } = this.#front.next();
    this.items.delete(/** @type {Starter} */ (value));
    return value;
  }
}

class Pacer {
  #limit;
  #slices;
  /** @type {Set<Starter>} */
  #starting = new Set();
  #waiting = new Queue();
  #urgent = new Queue();
  #isAdmitting = false;

  /** @param {number} limit @param {Slices} slices */
  constructor(limit, slices) {
    this.#limit = limit;
    this.#slices = slices;
  }

  /** True if it may start now. Otherwise it is woken when it may. @param {Starter} starter @param {boolean} isUrgent */
  enter(starter, isUrgent) {
    if (this.#limit === Infinity || this.#starting.has(starter)) return true;
    const isFirst = this.#waiting.items.size + this.#urgent.items.size === 0;
    if (isFirst && this.#starting.size < this.#limit) return Boolean(this.#starting.add(starter));
    (isUrgent ? this.#urgent : this.#waiting).items.add(starter);
    return false;
  }

  /** If it is waiting, it goes before the others. @param {Starter} starter */
  hurry(starter) {
    if (this.#waiting.items.delete(starter)) this.#urgent.items.add(starter);
  }

  /** It has started, failed or been stopped. @param {Starter} starter */
  leave(starter) {
    this.#waiting.items.delete(starter);
    this.#urgent.items.delete(starter);
    if (!this.#starting.delete(starter) || this.#isAdmitting) return;
    this.#isAdmitting = true;
    void this.#slices.run(this.#admit());
  }

  *#admit() {
    while (this.#starting.size < this.#limit) {
      const next = this.#urgent.shift() ?? this.#waiting.shift();
      if (!next) break;
      this.#starting.add(next);
      yield next.wake();
    }
    this.#isAdmitting = false;
  }
}

module.exports = { Pacer };
