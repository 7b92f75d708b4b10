'use strict';
// Tells the errors that the end of a leadership causes from the failures of leader work, which must not go unreported.

const { inspect } = require('node:util');
const { InterrexError } = require('../common/error.js');
const { describeThrown } = require('../common/thrown.js');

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
  try {
    for (let at = error, depth = 0; at && depth < CAUSES_MAX; at = at.cause, depth++)
      if (reasons.includes(at) || at.name === 'AbortError' || CODES.includes(at.code)) return true;
  } catch {
    // an error whose getter throws is a failure
  }
  return false;
}

/** @param {string} story @param {any} cause - anything can be thrown @param {string} [code] */
function failure(story, cause, code) {
  const message = `${story}: ${typeof cause === 'string' ? inspect(cause) : describeThrown(cause)[1]}`;
  if (code === undefined) return new Error(message, { cause });
  return Object.assign(new InterrexError(message, code), { cause });
}

/** As failure(), for a logger that wants the story and the cause apart. @param {string} story @param {unknown} cause @param {string} code */
function failureWithStory(story, cause, code) {
  return Object.defineProperty(failure(story, cause, code), 'story', { value: story });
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

module.exports = { failure, failureWithStory, isEnding, isInterruption, lateFailure };
