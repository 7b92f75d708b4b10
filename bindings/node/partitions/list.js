'use strict';
// A group's partitions, numbered or named, and which of them a key belongs to. Only types are checked here: the core
// judges the values.

const { isUint8Array } = require('node:util/types');
const native = require('../native/native.js');
const { argumentError } = require('../common/arguments.js');
const { configError } = require('../common/error.js');
const { asNumber } = require('../common/settings.js');
const { shown } = require('../common/values.js');

/** @typedef {number | string} Partition */

/** Other text would not reach the core unchanged. @param {unknown} name */
const isName = (name) => typeof name === 'string' && !/[\0\p{Surrogate}]/u.test(name);

/** @param {unknown} key */
function bytesOf(key, caller = 'partitionOf') {
  if (isUint8Array(key)) return key;
  if (typeof key === 'string' || typeof key === 'bigint' || Number.isSafeInteger(key))
    return Buffer.from(String(key));
  throw argumentError(
    `${caller}() takes a string, an integer or a Uint8Array, not ${shown(key)}`,
    typeof key === 'number' ? 'ERR_INVALID_ARG_VALUE' : 'ERR_INVALID_ARG_TYPE',
  );
}

class List {
  /** @type {string[] | null} */
  names = null;
  count;
  /** @type {Map<unknown, number>} */
  #indexes = new Map();

  /** @param {unknown} option */
  constructor(option) {
    const given = asNumber(option);
    if (Array.isArray(given)) {
      const bad = given.findIndex((name) => !isName(name));
      if (bad >= 0) {
        throw configError(
          `partitions has ${shown(given[bad])} at index ${bad}: a name must be a printable string`,
          'partitions',
        );
      }
      this.names = [...given];
      this.#indexes = new Map(given.map((name, index) => [name, index]));
    } else if (!Number.isSafeInteger(given) || Number(given) < 0) {
      throw configError(
        `partitions is ${shown(given)}: it must be a positive integer or an array of names`,
        'partitions',
      );
    }
    this.count = this.names?.length ?? Number(given);
  }

  /** @param {number} index @returns {Partition} */
  at(index) {
    return this.names?.[index] ?? index;
  }

  /** @param {unknown} partition */
  indexOf(partition) {
    const index = this.names ? this.#indexes.get(partition) : partition;
    if (typeof index === 'number' && Number.isInteger(index) && index >= 0 && index < this.count)
      return index;
    const known = this.names
      ? `${this.names.slice(0, 8).map(shown).join(', ')}${this.count > 8 ? ', ...' : ''}`
      : `the numbers 0 to ${this.count - 1}`;
    throw argumentError(
      `${shown(partition)} is not a partition of this group: its partitions are ${known}`,
      'ERR_INVALID_ARG_VALUE',
    );
  }

  /** @param {unknown} key */
  partitionOf(key) {
    return this.at(this.indexOfKey(key));
  }

  /** @param {unknown} key @returns {number} */
  indexOfKey(key) {
    return native.partitionOf(bytesOf(key), this.count);
  }
}

module.exports = { List, bytesOf };
