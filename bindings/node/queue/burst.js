'use strict';
// Merges the single adds that an application makes at once, as with Promise.all, into few calls. Each keeps its own result,
// and their order is kept. The first never waits, and the others wait only for the microtasks that are already queued.

/** @import { Add } from './one-script.js' */
/** @typedef {Add & { resolve(reply: unknown): void, reject(error: unknown): void }} Waiting */
/** @typedef {(add: Add) => Promise<unknown>} Send */
/** @typedef {(adds: Add[]) => Promise<[Error | null, unknown][]> | null} SendAsOne */
/** @typedef {{ holder: Bursts | null }} Line Of one client: whose adds wait. */

/** Redis works on one call while the next is being built. */
const ADDS_MAX = 20;
/** A test's fake timers may replace queueMicrotask. */
const NOW = Promise.resolve();

/** @type {WeakMap<object, Line>} */
const lines = new WeakMap();

/** Has the adds that wait sent before any other command, since the plain queue uses the client too. @param {any} client */
function lineOf(client) {
  const line = lines.get(client) ?? { holder: null };
  if (lines.has(client)) return line;
  lines.set(client, line);
  for (const name of ['sendCommand', 'disconnect']) {
    const own = Object.getOwnPropertyDescriptor(client, name)?.value;
    const prototype = Object.getPrototypeOf(client); // tracing may patch it later
    client[name] = function (/** @type {unknown[]} */ ...args) {
      line.holder?.flush();
      return (own ?? prototype[name]).apply(this, args);
    };
  }
  return line;
}

class Bursts {
  /** @type {Waiting[] | null} Null between bursts. */
  #waiting = null;
  #line;
  #sendAlone;
  #sendAsOne;

  /** @param {Line} line @param {Send} sendAlone @param {SendAsOne} sendAsOne */
  constructor(line, sendAlone, sendAsOne) {
    this.#line = line;
    this.#sendAlone = sendAlone;
    this.#sendAsOne = sendAsOne;
  }

  /** @param {Add} add */
  send(add) {
    const waiting = this.#waiting;
    if (waiting === null) {
      this.#waiting = [];
      void NOW.then(this.#end);
      return this.#sendAlone(add);
    }
    if (this.#line.holder !== this) this.#line.holder?.flush();
    this.#line.holder = this;
    return new Promise((resolve, reject) => {
      const { name, args, proof } = add; // a spread is much slower
      if (waiting.push({ name, args, proof, resolve, reject }) === ADDS_MAX) this.flush();
    });
  }

  /** Sends what waits, so that no other command overtakes it. */
  flush() {
    if (!this.#waiting?.length) return;
    const adds = this.#waiting.splice(0);
    const sent = adds.length > 1 && this.#sendAsOne(adds);
    if (!sent) return adds.forEach((add) => add.resolve(this.#sendAlone(add)));
    sent.then(
      (results) =>
        results.forEach(([error, reply], at) =>
          error ? adds[at].reject(error) : adds[at].resolve(reply),
        ),
      (error) => adds.forEach((add) => add.reject(error)),
    );
  }

  #end = () => {
    this.flush();
    this.#waiting = null;
    if (this.#line.holder === this) this.#line.holder = null;
  };
}

/**
 * Returns the function that sends an add. It merges only where nothing can overtake the adds that wait: with ioredis, unless
 * that collects commands itself.
 *
 * @param {any} client @param {Send} sendAlone @param {SendAsOne} sendAsOne - neither may throw
 * @returns {Send}
 */
function merging(client, sendAlone, sendAsOne) {
  if (!client.scriptsSet || client.options?.enableAutoPipelining) return sendAlone;
  const bursts = new Bursts(lineOf(client), sendAlone, sendAsOne);
  return (add) => bursts.send(add);
}

module.exports = { merging };
