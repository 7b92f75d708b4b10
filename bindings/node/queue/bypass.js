'use strict';
// Stops a BullMQ that would add past the fence, before it sends anything. Its ways to the server are private, and a release may
// take another. So they are known by what they can do, and never by their names or by a version.

const { configError } = require('../common/error.js');

/** @param {string} why */
const unsupported = (why) =>
  configError(`this queue adds jobs in an unsupported way, so none was added: ${why}`);

/** A client, a pool, a connection or a promise of one; or a method that is tied to the original. @param {string} key @param {any} value */
function leadsToServer(key, value) {
  if (typeof value === 'function') return key.startsWith('add');
  if (typeof value !== 'object' || value === null) return false;
  if (value instanceof Promise) return key !== 'closing';
  return 'defineCommand' in value || 'loadCommands' in value || 'query' in value || 'pool' in value;
}

/** Returns the check for an overlay of one of BullMQ's private parts. @param {() => boolean} isAdding */
const guardOf =
  (isAdding) => (/** @type {string | symbol} */ key, /** @type {unknown} */ value) => {
    if (!leadsToServer(String(key), value)) return true;
    if (isAdding()) throw unsupported(`it reaches its server through ${String(key)}`);
    return false;
  };

module.exports = { guardOf, unsupported };
