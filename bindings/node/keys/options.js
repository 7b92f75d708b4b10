'use strict';
// Checks the arguments of runKeys(), and makes the handler that reports by the group's events.

const { argumentError, checkOptions, refusal } = require('../common/arguments.js');
const { failure } = require('../supervision/interruption.js');
const { asNumber } = require('../common/settings.js');
const { DEFAULTS, readProgressTimeout } = require('../supervision/supervisor.js');
const { shown } = require('../common/values.js');

/** @import { Reports } from '../partitions/reports.js' */
/** @import { Policy } from '../supervision/supervisor-types.js' */
/** @import { Key, KeyHandler, KeySettings } from './key-types.js' */

const OPTIONS = ['keys', 'refresh', 'concurrency', 'startLimit', 'progressTimeout'];
const TIMER_MAX_MS = 2 ** 31 - 1;

/** @param {string} name @param {unknown} option @param {number} otherwise */
function readTime(name, option, otherwise) {
  const ms = asNumber(option) ?? otherwise;
  if (typeof ms === 'number' && ms >= 1) return Math.min(ms, TIMER_MAX_MS);
  throw refusal(name, ms, 'a number of milliseconds, 1 or more', 'number');
}

/** @param {unknown} option */
function readConcurrency(option) {
  const count = asNumber(option) ?? Infinity;
  if (count === Infinity || (Number.isInteger(count) && Number(count) >= 1)) return Number(count);
  throw refusal('concurrency', count, 'a positive integer or Infinity', 'number');
}

/** @param {any} options @param {number} drainLimit @param {Partial<Policy>} policy @returns {KeySettings} */
function readSettings(options, drainLimit, policy) {
  checkOptions(options, 'runKeys', OPTIONS);
  if (typeof options.keys !== 'function')
    throw argumentError(
      `keys is ${shown(options.keys)}: it must be a function that lists the keys`,
    );
  return {
    keys: options.keys,
    refresh: readTime('refresh', options.refresh, 10_000),
    concurrency: readConcurrency(options.concurrency),
    startLimit: readTime('startLimit', options.startLimit, 5000),
    policy: {
      ...{ ...DEFAULTS, progressTimeout: readProgressTimeout(options.progressTimeout), ...policy },
      ...{ drainLimit, patience: Math.max(drainLimit, DEFAULTS.patience) },
      ...{ isScoped: true, failingAfter: 1, keepsDelay: false, isOverdueFailure: false },
      movesOnFailure: false,
    },
  };
}

/** @param {KeyHandler['call']} call @param {Reports} reports @param {(key: Key) => number | string} partitionOf @returns {KeyHandler} */
function keyHandlerOf(call, reports, partitionOf) {
  const name = (/** @type {Key} */ key) => `the task of key ${shown(key)}`;
  /** @param {'error' | 'warning'} kind @param {Key} key @param {unknown} error */
  const tell = (kind, key, error) =>
    reports.tell(
      kind,
      Object.assign(/** @type {Error} */ (error), { key, partition: partitionOf(key) }),
    );
  return {
    name,
    call,
    report: (key, { kind, error }) =>
      tell('error', key, kind === 'error' ? failure(`${name(key)} failed`, error) : error),
    warn: (key, warning) => tell('warning', key, warning),
    reportListing: (error) => reports.tell('error', error),
  };
}

module.exports = { keyHandlerOf, readSettings };
