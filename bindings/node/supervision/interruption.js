'use strict';
// Tells the errors that the end of a leadership causes from the failures of leader work, which must not go unreported.

const { inspect } = require('node:util');
const { InterrexError } = require('../common/error.js');

/** @import { Leadership } from '../index.js' */

const CODES = ['NOT_LEADER', 'FENCED', 'STOPPED'];
const CAUSES_MAX = 5;

/** @param {Leadership} leadership */
function isEnding(leadership) {
  return leadership.draining.aborted || !leadership.check();
}

/**
 * Whether the error, or one of its causes, only says that this leadership is ending, or that the caller's signal aborted.
 *
 * @param {any} error
 * @param {Leadership} leadership
 * @param {AbortSignal} [signal]
 */
function isInterruption(error, leadership, signal) {
  if (!isEnding(leadership) && !signal?.aborted) return false;
  const reasons = [signal?.reason, leadership.draining.reason, leadership.signal.reason];
  for (let at = error, depth = 0; at && depth < CAUSES_MAX; at = at.cause, depth++)
    if (reasons.includes(at) || at.name === 'AbortError' || CODES.includes(at.code)) return true;
  return false;
}

/** The name and the message of whatever was thrown. @param {any} error @returns {[string, string]} */
function describeThrown(error) {
  try {
    if (Object(error) !== error) return ['', String(error)];
    const name = String((error.name === 'Error' && subclassOf(error)) || (error.name ?? ''));
    // Nested objects are left out, because those of an HTTP client hold the request's credentials.
    if (typeof error.message !== 'string')
      return [name, inspect(error.message ?? error, { depth: 0, breakLength: Infinity })];
    // A failed connect or fetch has its reason only in an inner error.
    const inner = (error.errors?.[0] ?? error.cause?.errors?.[0] ?? error.cause)?.message;
    if (typeof inner !== 'string' || error.message.includes(inner.split('\n')[0]))
      return [name, error.message];
    return [name, error.message ? `${error.message}: ${inner}` : inner];
  } catch {
    return ['', '']; // a run has to end even if a getter throws
  }
}

/** @param {object} error */
function subclassOf(error) {
  return Object.hasOwn(error, 'name') ? undefined : error.constructor?.name;
}

/** @param {string} story @param {any} cause - anything can be thrown @param {string} [code] */
function failure(story, cause, code) {
  const message = `${story}: ${typeof cause === 'string' ? inspect(cause) : describeThrown(cause)[1]}`;
  if (code === undefined) return new Error(message, { cause });
  return Object.assign(new InterrexError(message, code), { cause });
}

/**
 * The warning for an error that no caller will receive; null for an interruption.
 *
 * @param {string} caller
 * @param {unknown} error
 * @param {Leadership} leadership
 * @param {AbortSignal} [signal]
 */
function lateFailure(caller, error, leadership, signal) {
  if (isInterruption(error, leadership, signal)) return null;
  return failure(`the function of ${caller} was interrupted and then failed`, error, 'NOT_LEADER');
}

module.exports = { describeThrown, failure, isEnding, isInterruption, lateFailure };
