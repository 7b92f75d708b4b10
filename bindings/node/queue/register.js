'use strict';
// Names a queue's register. Terms of different elections cannot be compared, so no two of them may share one. The names are
// stored data: Python's are the same, and they must never change.

/** @import { Store } from './gate-types.js' */

/** On an election: its option `namespace`, if that was given. */
const NAMESPACE = Symbol('interrex:namespace');
const DEFAULT_NAMESPACE = 'interrex';
const HASH_TAG = /^[^{}]*\{[^{}]+\}/;
/** A flow producer can reach any number of queues. */
const KEYS_MAX = 1000;

/**
 * Returns a function that names the register for a key of the queue: one for all queues of a prefix, or of a hash tag, as
 * Redis Cluster needs it. A job of a flow may have a prefix of its own.
 *
 * @param {Store} store @param {string} name @param {string} [namespace] @returns {(key?: string, prefix?: string) => string}
 */
function registerNames({ prefix, client }, name, namespace = DEFAULT_NAMESPACE) {
  // Encoding leaves no brace, colon or slash. A colon between the two would read as part of a longer prefix.
  const parts = namespace === DEFAULT_NAMESPACE ? [name] : [namespace, name];
  const election = parts.map(encodeURIComponent).join('/');
  /** @param {string} key @param {string} home */
  const nameOf = (key, home) => `${(client && HASH_TAG.exec(key)?.[0]) ?? home}:${election}`;
  /** @type {Map<string, string>} */
  const names = new Map();
  return (key = prefix, home = prefix) => {
    if (home !== prefix) return nameOf(key, home);
    let found = names.get(key);
    if (found === undefined) {
      if (names.size === KEYS_MAX) names.clear();
      names.set(key, (found = nameOf(key, prefix)));
    }
    return found;
  };
}

module.exports = { NAMESPACE, registerNames };
