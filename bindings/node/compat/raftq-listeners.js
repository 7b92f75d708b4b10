'use strict';
// The listeners of a Raftq. As in the package raftq, each runs in a microtask of its own, never inside the call that
// announces the event.

const { configError } = require('../common/error.js');
const { shown } = require('../common/values.js');

/** @typedef {(message: any) => unknown} Listener */

const RECEIVED = [
  'voteRequestReceived',
  'voteResponseReceived',
  'dataReceived',
  'dataResponseReceived',
];
const EVENTS = [
  ...RECEIVED,
  ...['voteRequest', 'voteResponse', 'syncData', 'dataResponse', 'log', 'roleChanged'],
  ...['serviceStarted', 'serviceCrashed', 'replicateData', 'ackNode'],
];

/** A role is a number, so `({ role }) => …` would get undefined and never see a leader. @param {Listener} listener */
const destructuresRole = (listener) =>
  /^[\w$\s]*\(\s*\{[^}]*\b(role|node)\b/.test(Function.prototype.toString.call(listener));

class Listeners {
  /** @type {Map<string, Set<{ listener: Listener }>>} */
  #subscriptions = new Map(EVENTS.map((type) => [type, new Set()]));

  /** @param {string} type */
  check(type) {
    const subscriptions = this.#subscriptions.get(type);
    if (subscriptions) return subscriptions;
    throw configError(`${shown(type)} is not an event: the events are ${EVENTS.join(', ')}`);
  }

  /** @param {string} type @param {Listener} listener */
  add(type, listener) {
    const subscriptions = this.check(type);
    if (typeof listener !== 'function')
      throw configError(`the listener of ${type} is ${shown(listener)}: it must be a function`);
    if (type === 'roleChanged' && destructuresRole(listener))
      throw configError(
        'the listener of roleChanged gets a number, not an object: write (role) =>',
      );
    const subscription = { listener };
    subscriptions.add(subscription);
    return () => void subscriptions.delete(subscription);
  }

  /** @param {string[]} types */
  remove(types) {
    for (const subscriptions of types.map((type) => this.check(type))) subscriptions.clear();
  }

  /** Returns one promise for each listener. @param {string} type @param {unknown} message */
  call(type, message) {
    return [...this.check(type)].map(({ listener }) =>
      Promise.resolve().then(() => listener(message)),
    );
  }
}

module.exports = { Listeners, EVENTS, RECEIVED };
