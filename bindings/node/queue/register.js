'use strict';
// Names a queue's register. Terms of different elections cannot be compared, so no two of them may share one. The names are
// stored data: Python's are the same, and they must never change.

const { configError } = require('../common/error.js');
const { shown } = require('../common/values.js');

/** @import { Store } from './gate-types.js' */

/** On an election: its option `namespace`, if that was given. */
const NAMESPACE = Symbol('interrex:namespace');
/** On an election: the scheme of its URL, if that is one of a store that no other host can reach. */
const PRIVATE_SCHEME = Symbol('interrex:private scheme');
const DEFAULT_PREFIXES = ['bull', '{bull}'];
const DEFAULT_NAMESPACE = 'interrex';
const HASH_TAG = /^[^{}]*\{[^{}]+\}/;
/** A flow producer can reach any number of queues. */
const KEYS_MAX = 1000;

/**
 * A developer's election has higher terms than the servers', so one add to their queue would fence them for good.
 *
 * @param {any} election
 */
const registerSuffix = (election) =>
  election[PRIVATE_SCHEME] ? `@${election[PRIVATE_SCHEME]}` : '';

/**
 * Environments that differ only in their prefix would elect one leader between them.
 *
 * @param {string} prefix @param {any} election
 */
function checkPrefix(prefix, election) {
  const isApart = election[NAMESPACE] !== undefined || election[PRIVATE_SCHEME] === 'memory';
  if (isApart || DEFAULT_PREFIXES.includes(prefix)) return;
  throw configError(
    `the queue's prefix is ${shown(prefix)}, which does not apply to the election, so environments that share its store would ` +
      'have one leader between them. Give each its own namespace, by that option or by INTERREX_NAMESPACE. The namespace ' +
      '"interrex" keeps an existing election, and only one environment may have it',
    'namespace',
  );
}

/**
 * Returns a function that names the register for a key of the queue: one for all queues of a prefix, or of a hash tag, as
 * Redis Cluster needs it. A job of a flow may have a prefix of its own.
 *
 * @param {Store} store @param {string} name @param {any} owner - the election @returns {(key?: string, prefix?: string) => string}
 */
function registerNames({ prefix, client }, name, owner) {
  const namespace = owner[NAMESPACE] ?? DEFAULT_NAMESPACE;
  // Encoding leaves no brace, colon, slash or @. A colon between the two would read as part of a longer prefix.
  const parts = namespace === DEFAULT_NAMESPACE ? [name] : [namespace, name];
  const election = parts.map(encodeURIComponent).join('/') + registerSuffix(owner);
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

module.exports = { NAMESPACE, PRIVATE_SCHEME, checkPrefix, registerNames, registerSuffix };
