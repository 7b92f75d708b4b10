'use strict';
// Stands in for the core's calls between a test election and its rival: a call waits for a leader, and runs there.

const { clearTimeout, setTimeout } = require('node:timers'); // taken now, before a test fakes them
const { InterrexError } = require('../common/error.js');
const { RUN_NOW } = require('../jobs/run-now.js');

/** @import { Token } from '../index.js' */
/**
 * @typedef {object} Member
 * @property {() => string | null} id - null while it is stopped or stopping
 * @property {() => { calls: Calls, token: Token } | null} leader - unless it is draining
 * @property {(event: object) => void} tell
 * @property {() => void} onEnd - a handler has returned
 * @typedef {{ ticket: number, name: string, key: string | undefined, isNested: boolean, data: Buffer, from: string, caller: Calls, timer: NodeJS.Timeout, callee?: Calls }} Call
 */

const [CALL_MAX, CALLS_MAX, DEFAULT_MS] = [65_504, 1024, 30_000];
const [DONE, FAILED, DECLINED, UNAVAILABLE] = [0, 1, 2, 4];
const NOTHING = Buffer.alloc(0);
let tickets = 0;

class Calls {
  #member;
  #names = new Set();
  /** @type {Map<number, Call>} */
  #asked = new Map();
  /** @type {Map<number, Call>} */
  #running = new Map();

  /** @param {Member} member */
  constructor(member) {
    this.#member = member;
  }

  get isBusy() {
    return this.#running.size > 0;
  }

  /** @param {string} name @param {boolean} isHandled */
  handle(name, isHandled) {
    if (isHandled && this.#names.has(name))
      throw new InterrexError(`the call "${name}" already has a handler`, 'STATE');
    this.#names[isHandled ? 'add' : 'delete'](name);
  }

  /** @param {string} name @param {Buffer} data @param {number} timeoutMs @param {string} [key] @param {number} [withinTerm] */
  ask(name, data, timeoutMs, key, withinTerm) {
    const from = this.#member.id();
    if (from === null) throw new InterrexError('this member is stopped', 'STOPPED');
    if (data.length + Buffer.byteLength(name) > CALL_MAX)
      throw new InterrexError(`the payload is too large: the limit is ${CALL_MAX}`, 'TOO_LARGE');
    if (this.#asked.size === CALLS_MAX)
      throw new InterrexError(`this member is at its limit of ${CALLS_MAX} open calls`, 'FULL');
    const ticket = ++tickets;
    const timer = setTimeout(() => this.cancel(ticket, 'TIMEOUT'), timeoutMs || DEFAULT_MS);
    this.#asked.set(ticket, {
      ticket,
      name,
      key,
      isNested: !!withinTerm,
      data,
      from,
      caller: this,
      timer,
    });
    this.advance();
    return ticket;
  }

  /** @param {number} ticket @param {string} [code] */
  cancel(ticket, code = 'CANCELLED') {
    const callee = this.#asked.get(ticket)?.callee;
    const error = new InterrexError('the caller has stopped waiting', code);
    if (callee) callee.#member.tell({ kind: 'aborted', ticket, error });
    this.#end(ticket, code, 'got no answer');
  }

  /** @param {number} ticket @param {number} outcome @param {Buffer} data */
  answer(ticket, outcome, data) {
    const call = this.#running.get(ticket);
    if (!call) return;
    this.#running.delete(ticket);
    delete call.callee;
    const { caller } = call;
    // Nothing here tells when a key's partition is assigned.
    if (outcome === DECLINED && call.key !== undefined) setTimeout(() => caller.advance(), 5);
    else if (outcome === DECLINED) caller.advance();
    else if (outcome === FAILED) caller.#end(ticket, 'HANDLER_FAILED', 'failed', data);
    else if (outcome === UNAVAILABLE)
      caller.#end(ticket, 'UNREACHABLE', `was refused, because ${data}`);
    else if (outcome !== DONE) caller.#end(ticket, 'OUTCOME_UNKNOWN', 'lost its leader');
    else if (data.length > CALL_MAX) caller.#end(ticket, 'TOO_LARGE', 'has too large an answer');
    else caller.#end(ticket, null, '', data);
    this.#member.onEnd();
  }

  /** The leader has changed, or this member has stopped. */
  advance() {
    const leader = this.#member.leader();
    for (const call of this.#asked.values()) {
      const { ticket, name, key, isNested, data, from } = call;
      if (call.callee) continue;
      if (this.#member.id() === null) this.#end(ticket, 'STOPPED', 'was not started');
      else if (leader === null) return;
      else if (!leader.calls.#names.has(name))
        this.#end(ticket, 'NO_HANDLER', 'has no handler on the leader');
      else {
        call.callee = leader.calls;
        leader.calls.#running.set(ticket, call);
        leader.calls.#member.tell({
          kind: 'call',
          ticket,
          name,
          key,
          isNested,
          from,
          data,
          token: leader.token,
        });
      }
    }
  }

  /** @param {number} ticket @param {string | null} code @param {string} why @param {Buffer} data */
  #end(ticket, code, why, data = NOTHING) {
    const call = this.#asked.get(ticket);
    if (!call) return;
    clearTimeout(call.timer);
    this.#asked.delete(ticket);
    const refusal = call.name === RUN_NOW && code === 'HANDLER_FAILED' && JSON.parse(String(data));
    const error = refusal?.details?.code
      ? new InterrexError(refusal.message, refusal.details.code)
      : code && new InterrexError(`the call "${call.name}" ${why}`, code);
    this.#member.tell({ kind: 'answered', ticket, data, error });
  }
}

module.exports = { Calls };
