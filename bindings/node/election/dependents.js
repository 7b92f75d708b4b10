'use strict';
// Elections that the library opens beside one of the application's, as for a feed. Each has its own members and leader, but
// takes its settings from the parent, and starts and stops with it.

const { configError } = require('../common/error.js');
const { failure } = require('../supervision/interruption.js');
const { USE } = require('./use.js');

/** @import { Election } from '../index.js' */
/** @typedef {(election: Election) => unknown} Step */

/** The property of an election that holds its Dependents. */
const DEPENDENTS = Symbol.for('interrex.dependents');

class Dependents {
  /** A TestElection's dependents may use mocks. */
  isForTests = false;
  /** @type {Map<string, Election>} */
  #open = new Map();
  /** @type {Map<string, Step>} The last step of each kind, for those that are opened later. */
  #steps = new Map();
  /** @type {Set<Promise<void>>} */
  #closing = new Set();
  /** @type {(error: unknown) => void} Called when the election that has these dependents ends on an error. */
  onFailure = () => {};

  /** @param {any} options - the parent's @param {(options: any) => Election} make */
  constructor(options, make) {
    this.options = { ...options };
    this.make = make;
  }

  /** @param {string} title - for errors @param {string} name @param {object} own - options that replace the parent's */
  open(title, name, own) {
    if (this.#open.has(name)) throw configError(`${title} exists already in this election`);
    if (this.options.transport)
      throw configError(`${title} needs an election of its own, which a transport cannot carry`);
    let election;
    try {
      // The parent's start may give up, but nobody would start this one again.
      election = this.make({ ...this.options, ...own, name, startTimeout: undefined });
    } catch (error) {
      throw failure(`${title} cannot open its election`, error, 'CONFIG');
    }
    Reflect.get(election, USE).note();
    this.#open.set(name, election);
    // An election emits the error that ends its start.
    for (const step of this.#steps.values()) Promise.resolve(step(election)).catch(() => {});
    return election;
  }

  /** Starts one that has ended on an error, unless it was closed or the parent has stopped. @param {string} name @param {Election} election */
  restart(name, election) {
    if (this.#open.get(name) !== election) return;
    Promise.resolve(this.#steps.get('life')?.(election)).catch(() => {});
  }

  /** @param {string} name @param {Election} election */
  close(name, election) {
    if (this.#open.get(name) === election) this.#open.delete(name);
    const stopped = election.stop().finally(() => this.#closing.delete(stopped));
    this.#closing.add(stopped);
    return stopped;
  }

  /**
   * Takes a step of the parent's on each of them. The result is `own`, once theirs have settled too.
   *
   * @param {string} kind @param {Step} step @param {Promise<void>} own
   */
  follow(kind, step, own = Promise.resolve()) {
    this.#steps.delete(kind); // they are repeated in the order in which they were taken
    this.#steps.set(kind, step);
    const theirs = [...[...this.#open.values()].map(step), ...this.#closing];
    if (theirs.length === 0) return own;
    const result = Promise.allSettled([own, ...theirs]).then(() => own);
    // As for the parent alone, only a programming error may become an unhandled rejection.
    own.catch((error) => {
      if (!(error instanceof TypeError)) result.catch(() => {});
    });
    return result;
  }
}

module.exports = { DEPENDENTS, Dependents };
