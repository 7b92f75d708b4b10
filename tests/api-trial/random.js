'use strict';
// The trial's seeded choices.

const { createHash } = require('node:crypto');

class Random {
  #state;

  /** @param {string} seed - hashed, so that neighbouring seeds are unrelated */
  constructor(seed) {
    this.#state = createHash('sha256').update(seed).digest().readUInt32BE() || 1;
  }

  /** From 0 to below 1, by xorshift32. */
  fraction() {
    this.#state ^= this.#state << 13;
    this.#state ^= this.#state >>> 17;
    this.#state ^= this.#state << 5;
    return (this.#state >>> 0) / 2 ** 32;
  }

  below(limit) {
    return Math.floor(this.fraction() * limit);
  }

  chance(probability) {
    return this.fraction() < probability;
  }

  pick(...choices) {
    return choices[this.below(choices.length)];
  }

  /** One of the keys of `{ key: [weight, ...] }`. */
  weighted(table) {
    const entries = Object.entries(table);
    let rest = this.fraction() * entries.reduce((sum, [, [weight]]) => sum + weight, 0);
    return (entries.find(([, [weight]]) => (rest -= weight) < 0) ?? entries[0])[0];
  }

  /** A random part of the options. */
  some(options, probability = 0.4) {
    return Object.fromEntries(Object.entries(options).filter(() => this.chance(probability)));
  }
}

module.exports = { Random };
