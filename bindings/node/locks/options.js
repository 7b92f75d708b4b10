'use strict';
// The one definition of a lock's options. Their types are in lock-types.d.ts.

const { checkOptions, refusal } = require('../common/arguments.js');
const { asNumber } = require('../common/settings.js');

/** @import { WithLockOptions } from '../index.js' */

const OPTIONS = ['wait', 'signal', 'lease', 'takeover'];

/** Checks them, and returns what the addon takes. @param {WithLockOptions} options @param {string} caller */
function readLockOptions(options, caller) {
  checkOptions(options, caller, OPTIONS);
  const { takeover } = options;
  const wait = asNumber(options.wait) ?? 0;
  const lease = asNumber(options.lease);
  if (!(typeof wait === 'number' && wait >= 0))
    throw refusal('wait', wait, 'a number of milliseconds, 0 or more, or Infinity', 'number');
  if (lease !== undefined && !(typeof lease === 'number' && lease > 0 && lease < Infinity))
    throw refusal('lease', lease, 'a positive number of milliseconds', 'number');
  if (takeover !== undefined && takeover !== 'fast')
    throw refusal('takeover', takeover, "'fast', or left out", 'string');
  const waitMs = wait > Number.MAX_SAFE_INTEGER ? -1 : Math.ceil(wait);
  return { waitMs, leaseMs: Math.ceil(lease ?? 0), isFast: takeover === 'fast' };
}

module.exports = { readLockOptions };
