'use strict';
// Tells the core when the application first uses its leadership; until then the member is idle. Whatever can show the
// application that it leads counts as a use, because a member that has work must never be taken for idle.

const { EventEmitter } = require('node:events');

/** The property of an election that holds its Use. @interrex/nestjs uses it too. */
const USE = Symbol.for('interrex.use');

/** Events that show who leads, or bring a leader its work. @type {unknown[]} */
const LEADER_EVENTS = ['elected', 'defeated', 'role', 'leader', 'members', 'message'];

class Use {
  #handle;
  #isNoted = false;
  #isExempt = false;

  /** @param {{ noteUse(): void }} handle */
  constructor(handle) {
    this.#handle = handle;
  }

  get isNoted() {
    return this.#isNoted;
  }

  note() {
    if (this.#isNoted || this.#isExempt) return;
    this.#isNoted = true;
    this.#handle.noteUse();
  }

  /** For Interrex's own logs and reports. `fn` must run no code of the application. @template T @param {() => T} fn */
  exempt(fn) {
    const wasExempt = this.#isExempt;
    this.#isExempt = true;
    try {
      return fn();
    } finally {
      this.#isExempt = wasExempt;
    }
  }
}

/** @typedef {Parameters<EventEmitter['on']>} Listening */

/** @param {object} emitter @param {unknown} event */
function noteListener(emitter, event) {
  if (LEADER_EVENTS.includes(event)) Reflect.get(emitter, USE).note();
}

/** once() and prependOnceListener() go through these methods. A listener for newListener could be removed. */
class NotingEmitter extends EventEmitter {
  /** @override @param {Listening} given */
  on(...given) {
    noteListener(this, given[0]);
    return super.on(...given);
  }

  /** @override @param {Listening} given */
  addListener(...given) {
    noteListener(this, given[0]);
    return super.addListener(...given);
  }

  /** @override @param {Listening} given */
  prependListener(...given) {
    noteListener(this, given[0]);
    return super.prependListener(...given);
  }
}

module.exports = { LEADER_EVENTS, NotingEmitter, USE, Use };
