'use strict';
// Numbers the adding calls of this process for core/fence/queue_receipt.lua, which answers a second copy of a request with the
// reply to the first.

const { randomBytes } = require('node:crypto');

const SENDER = randomBytes(8).toString('hex');
/** @type {Map<string, { count: number, free: number[] }>} The lanes of each register that has an open call. */
const open = new Map();
let latest = 0;

/** The lane and the number of one call. */
class Ticket {
  #register;
  #lanes;
  #lane;
  #number = (latest = Math.max(latest + 1, Math.floor(Date.now()) * 1000));
  #parts = 0;

  /** @param {string[]} registers */
  constructor(registers) {
    this.#register = registers[registers.length - 1];
    this.#lanes = open.getOrInsertComputed(this.#register, () => ({ count: 0, free: [] }));
    this.#lane = this.#lanes.free.pop() ?? this.#lanes.count++;
  }

  /** The last argument of the call's next script. */
  next() {
    return `${SENDER} ${this.#lane}.${this.#parts++} ${this.#number}`;
  }

  /** Call this once, when nobody waits for the reply any longer. */
  end() {
    if (this.#lanes.free.push(this.#lane) === this.#lanes.count) open.delete(this.#register);
  }
}

module.exports = { Ticket };
