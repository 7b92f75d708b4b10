'use strict';
// Numbers the adding calls of this process for core/fence/queue_receipt.lua, which answers a second copy of a request with the
// reply to the first.

const { randomBytes } = require('node:crypto');

/** @import { Proof } from './one-script.js' */

const SENDER = randomBytes(8).toString('hex');
/** @type {Map<string, { count: number, free: number[] }>} The lanes of each register. */
const lanesOf = new Map();
/** Beyond this, those without an open call are forgotten. */
const KEPT_MAX = 100;
let latest = 0;

/** The lane and the number of one call. */
class Ticket {
  #token;
  #register;
  #lanes;
  #lane;
  #number = (latest = Math.max(latest + 1, Math.floor(performance.now() * 1000)));
  #parts = 0;

  /** @param {Proof} proof */
  constructor({ registers, token }) {
    this.#token = token;
    this.#register = registers[registers.length - 1];
    this.#lanes = lanesOf.getOrInsertComputed(this.#register, () => ({ count: 0, free: [] }));
    this.#lane = this.#lanes.free.pop() ?? this.#lanes.count++;
  }

  /** The last argument of a call that is one script. */
  word(part = '') {
    return `${String(this.#number).padStart(16, '0')}${SENDER}${this.#lane}${part} ${this.#token}`;
  }

  /** That of a transaction's next script. */
  nextWord() {
    return this.word(`.${this.#parts++}`);
  }

  /** Call this once, when nobody waits for the reply any longer. */
  end() {
    const isIdle = this.#lanes.free.push(this.#lane) === this.#lanes.count;
    if (isIdle && lanesOf.size > KEPT_MAX) lanesOf.delete(this.#register);
  }
}

module.exports = { Ticket };
