'use strict';
// The options of supervised work: their defaults and their validation. A poll and the Nest module's decorators share them.

const { asNumber } = require('../common/settings.js');
const { TIMER_MAX_MS } = require('./supervisor.js');

/** @import { SupervisionOptions } from '../index.js' */
/** @import { Limits, Refuse } from './supervisor-types.js' */

const LIMIT_NAMES = [
  'restartDelay',
  'maxRestartDelay',
  'resignAfter',
  'resetAfter',
  'progressTimeout',
];

/** @param {string} name @param {unknown} given @param {Refuse} refuse */
function readTime(name, given, refuse, least = 1) {
  const value = asNumber(given);
  if (typeof value === 'number' && value >= least && value <= TIMER_MAX_MS) return value;
  return refuse(name, value, `from ${least} to ${TIMER_MAX_MS} milliseconds`);
}

/** @param {SupervisionOptions} options @param {Refuse} refuse @returns {Limits} */
function readLimits(options, refuse) {
  /** @param {keyof Limits} name @param {number} otherwise @param {number} [least] */
  const time = (name, otherwise, least) =>
    readTime(name, options[name] === undefined ? otherwise : options[name], refuse, least);
  const given = asNumber(options.resignAfter === undefined ? 5 : options.resignAfter);
  const isCount = given === Infinity || (Number.isInteger(given) && Number(given) >= 1);
  if (!isCount) refuse('resignAfter', given, 'a positive integer or Infinity');
  const restartDelay = time('restartDelay', 250);
  return {
    restartDelay,
    maxRestartDelay: time('maxRestartDelay', Math.max(10_000, restartDelay), restartDelay),
    resignAfter: Number(given),
    resetAfter: time('resetAfter', 60_000),
    progressTimeout: options.progressTimeout === undefined ? undefined : time('progressTimeout', 0),
  };
}

module.exports = { LIMIT_NAMES, readLimits, readTime };
