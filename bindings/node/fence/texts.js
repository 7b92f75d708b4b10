'use strict';
// The core's fencing scripts as properties. Without an addon, reading one throws; importing its module must not.

/** @type {{ isAbsent?: boolean, fence(store: string): string }} */
const native = require('../native/native.js');

/**
 * @template {object} T
 * @template {string} Name
 * @param {T} target
 * @param {Record<Name, string>} stores - for each property, the store whose script it holds
 * @returns {T & Record<Name, string>}
 */
function withTexts(target, stores) {
  for (const [name, store] of Object.entries(stores)) {
    const get = () => native.fence(store);
    const access = native.isAbsent ? { get } : { value: get(), writable: true };
    Object.defineProperty(target, name, { ...access, enumerable: true, configurable: true });
  }
  return /** @type {T & Record<Name, string>} */ (target);
}

module.exports = { withTexts };
