'use strict';
// ask(): the core's calls as promises. Where a call goes, and whether it is sent again, is the core's to decide.

const { checkName, checkOptions, refusal, withTypedErrors } = require('../common/arguments.js');
const { decodeFailure, decodeValue, encodeValue } = require('./call-data.js');
const { asNumber } = require('../common/settings.js');
const { onAbort } = require('../common/signals.js');
const { shown } = require('../common/values.js');

/** @import { AskOptions, InterrexError } from '../index.js' */
/**
 * @typedef {{ ticket: number, data: Buffer, error: InterrexError | null }} Answered
 * @typedef {object} Handle
 * @property {(name: string, bytes: Buffer, timeoutMs: number, key: string | undefined, withinTerm: number) => number} ask
 * @property {(ticket: number) => void} cancel
 * @property {(isAwaited: boolean) => void} awaited
 */

/** A method of a group's election, or of a hidden observer of one. @interrex/nestjs uses it too. */
const ASK_OWNER = Symbol.for('interrex.askOwner');
const OPTIONS = ['timeout', 'signal'];
const TIMEOUT_MAX = 2 ** 31 - 1;

/** 0 for the core's default. @param {unknown} option */
function readTimeout(option) {
  const timeout = asNumber(option);
  if (timeout === undefined) return 0;
  if (typeof timeout === 'number' && timeout > 0) return Math.min(Math.ceil(timeout), TIMEOUT_MAX);
  throw refusal('timeout', timeout, 'a number of milliseconds above 0', 'number');
}

class Caller {
  #handle;
  /** @type {Map<number, (event: Answered | null) => void>} */
  #open = new Map();

  /** @param {Handle} handle */
  constructor(handle) {
    this.#handle = handle;
  }

  /** @param {string} name @param {unknown} payload @param {AskOptions} options @param {{ key?: string, within?: number }} where */
  async ask(name, payload, options, { key, within }) {
    checkName("the call's name", name);
    checkOptions(options, 'ask', OPTIONS);
    const { signal } = options;
    const timeout = readTimeout(options.timeout);
    const bytes = encodeValue('payload', payload);
    if (signal?.aborted) throw signal.reason;
    const ticket = withTypedErrors(() => this.#handle.ask(name, bytes, timeout, key, within ?? 0));
    // The event loop must not end under a caller, even after unref().
    if (this.#open.size === 0) this.#handle.awaited(true);
    /** @type {Promise<Answered | null>} */
    const answered = new Promise((resolve) => this.#open.set(ticket, resolve));
    const forget = signal && onAbort(signal, () => this.#cancel(ticket));
    const event = await answered;
    forget?.();
    if (event === null) throw signal?.reason;
    if (event.error?.code === 'HANDLER_FAILED') throw decodeFailure(shown(name), event.data);
    if (event.error === null) return decodeValue('the answer', event.data);
    Error.captureStackTrace(event.error); // the caller's, instead of the event loop's
    throw event.error;
  }

  /** @param {Answered} event */
  answered(event) {
    this.#end(event.ticket, event);
  }

  /** @param {number} ticket */
  #cancel(ticket) {
    this.#handle.cancel(ticket);
    this.#end(ticket, null);
  }

  /** @param {number} ticket @param {Answered | null} event */
  #end(ticket, event) {
    this.#open.get(ticket)?.(event);
    if (this.#open.delete(ticket) && this.#open.size === 0) this.#handle.awaited(false);
  }
}

module.exports = { ASK_OWNER, Caller };
