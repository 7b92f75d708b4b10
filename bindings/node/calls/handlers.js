'use strict';
// handle(): runs the calls that the core has accepted. The core counts each as leader work until it is answered here.

const { checkName, withTypedErrors } = require('../common/arguments.js');
const { NOTHING, decodeValue, encodeFailure, encodeValue } = require('./call-data.js');
const { enter } = require('../supervision/current.js');
const { failure, isInterruption } = require('../supervision/interruption.js');
const { checkFunction, checkResult } = require('../supervision/lead.js');
const { NOT_STARTED } = require('../jobs/run-now.js');
const { onAbort } = require('../common/signals.js');
const { shown } = require('../common/values.js');

/** @import { ErrorHook } from '../supervision/error-hook.js' */
/** @import { Leadership, Token } from '../index.js' */
/**
 * @typedef {{ ticket: number, name: string, key: string, from: string, token: Token, isNested: boolean, data: Buffer }} Call
 * @typedef {(payload: any, context: any) => unknown} Handler
 * @typedef {object} Handle
 * @property {(name: string, isHandled: boolean) => void} handle
 * @property {(ticket: number, outcome: number, bytes: Buffer) => void} answer
 * @property {() => number} messageMax
 * @typedef {object} Work - what a call runs under
 * @property {Leadership} leadership
 * @property {object} [details] - for its context and current()
 * @property {unknown} [listedKey] - for its context, where current() has the key's text
 * @property {string | undefined} [refusal] - why it cannot start
 * @property {() => void} [end]
 * @typedef {object} Member
 * @property {(call: Call, controller: AbortController) => Work | null | Promise<Work | null>} begin - null: not here
 * @property {(warning: Error) => void} warn
 * @property {ErrorHook} onError
 */

// irx_call_outcome
const [DONE, FAILED, DECLINED, INTERRUPTED, UNAVAILABLE] = [0, 1, 2, 3, 4];
/** On a context whose key has a task. For @interrex/nestjs. */
const IS_LISTED = Symbol.for('interrex.isListed');
const FRAME_HEADER = 32;

/** Any thenable as a promise of this realm. @param {any} value */
const adopt = (value) => (typeof value?.then === 'function' ? Promise.resolve(value) : value);

/** A handler's second argument, and its current(). The signal is made on demand, since that takes a tenth of a call's time. */
class Context {
  #controller;

  /** @param {Work} work @param {string} from @param {AbortController} controller */
  constructor({ leadership, details }, from, controller) {
    Object.assign(this, details);
    this.leadership = leadership;
    this.from = from;
    this.#controller = controller;
    Object.defineProperty(this, 'signal', Context.#SIGNAL);
  }

  get signal() {
    return this.#controller.signal;
  }

  // An own property survives a spread.
  static #SIGNAL = {
    ...Object.getOwnPropertyDescriptor(this.prototype, 'signal'),
    enumerable: true,
  };
}

class Handlers {
  #handle;
  #member;
  /** @type {Map<string, { handler: Handler }>} */
  #handlers = new Map();
  /** @type {Map<number, AbortController>} */
  #running = new Map();

  /** @param {Handle} handle @param {Member} member */
  constructor(handle, member) {
    this.#handle = handle;
    this.#member = member;
  }

  /** @param {string} name @param {Handler} handler */
  add(name, handler) {
    checkName("the call's name", name);
    checkFunction(handler, 'handle');
    withTypedErrors(() => this.#handle.handle(name, true));
    const entry = { handler };
    this.#handlers.set(name, entry);
    return () => {
      if (this.#handlers.get(name) !== entry) return;
      this.#handlers.delete(name);
      this.#handle.handle(name, false);
    };
  }

  /** @param {{ ticket: number, error: Error }} event */
  abort({ ticket, error }) {
    this.#running.get(ticket)?.abort(error);
  }

  /** @param {Call} call */
  async run(call) {
    const controller = new AbortController();
    const handler = this.#handlers.get(call.name)?.handler;
    this.#running.set(call.ticket, controller);
    const begun = handler ? this.#member.begin(call, controller) : null;
    const work = begun instanceof Promise ? await begun : begun;
    const isAborted = work !== begun && controller.signal.aborted;
    const starts = handler && work?.leadership.check() && !isAborted;
    if (work?.refusal) this.#handle.answer(call.ticket, UNAVAILABLE, Buffer.from(work.refusal));
    else if (work && starts) await this.#call(handler, call, work, controller);
    else this.#handle.answer(call.ticket, DECLINED, NOTHING);
    this.#running.delete(call.ticket);
    work?.end?.();
  }

  /**
   * Answers as soon as the handler has ended, since each promise in between would add to every call's time.
   *
   * @param {Handler} handler @param {Call} call @param {Work} work @param {AbortController} controller
   */
  async #call(handler, { ticket, name, from, data }, work, controller) {
    const { leadership } = work;
    const forget = onAbort(leadership.signal, () => {
      controller.abort(leadership.signal.reason);
      this.#handle.answer(ticket, INTERRUPTED, NOTHING);
    });
    try {
      const payload = decodeValue('the payload', data);
      const context = new Context(work, from, controller);
      const { listedKey: key } = work;
      const given =
        key === undefined
          ? context
          : Object.assign(new Context(work, from, controller), { key, [IS_LISTED]: true });
      const result = enter(context, () => adopt(handler(payload, given)));
      const answer = checkResult(result instanceof Promise ? await result : result);
      this.#handle.answer(ticket, DONE, encodeValue('answer', answer));
    } catch (error) {
      if (Object(error)[NOT_STARTED]) return this.#handle.answer(ticket, DECLINED, NOTHING);
      const { signal } = controller;
      if (signal.aborted && !isInterruption(error, leadership, signal)) {
        this.#member.onError(error, 'call', name);
        this.#member.warn(failure(`the call ${shown(name)} was aborted and then failed`, error));
      }
      const limit = this.#handle.messageMax() - FRAME_HEADER;
      this.#handle.answer(ticket, FAILED, encodeFailure(error, limit));
    } finally {
      forget();
    }
  }
}

module.exports = { IS_LISTED, Handlers, INTERRUPTED };
