'use strict';
// The one error class. The native side makes its errors of it too, so `instanceof` and `code` always hold, between copies of
// this file as well: test runners load it anew, and in contexts of their own.

const { reportOf } = require('./error-report.js');
const { masked } = require('./masking.js');

/** @typedef {Error & { code?: string, feed?: string }} Problem */

const BRAND = Symbol.for('interrex.InterrexError');
/** The private event for a failed attempt that is repeated. No public event has its error. */
const FAILED_ATTEMPT = Symbol.for('interrex.failedAttempt');

/** Code is one of a closed list of words: 'CONFIG', 'STOPPED', 'NOT_LEADER', … */
class InterrexError extends Error {
  constructor(message, code) {
    super(message);
    this.code = code;
  }

  static [Symbol.hasInstance](value) {
    if (this !== InterrexError) return super[Symbol.hasInstance](value); // of a class derived from it
    return value !== null && typeof value === 'object' && BRAND in value;
  }
}
Object.defineProperty(InterrexError.prototype, 'name', {
  value: 'InterrexError',
  configurable: true,
  writable: true,
});
Object.defineProperty(InterrexError.prototype, BRAND, { value: true });

/** An error of the code CONFIG: an option or URL is missing, unknown or unsafe. `option` is the one, if it is one. */
function configError(message, option) {
  const error = new InterrexError(message, 'CONFIG');
  return option === undefined ? error : Object.assign(error, { option });
}

/** @param {unknown} error @param {string[]} codes */
function hasCode(error, ...codes) {
  return error instanceof InterrexError && codes.includes(error.code);
}

/** What a log adds to an event's message: the error behind it, if that says more. @param {Problem} error */
function detailOf({ cause, code, feed }) {
  if (cause === undefined) return undefined;
  // Our own errors that are only passed on, as in an outage, say everything in their message.
  const isPassedOn =
    feed !== undefined || (code !== 'HANDLER_FAILED' && hasCode(cause, code ?? ''));
  return isPassedOn && cause instanceof InterrexError ? undefined : reportOf(cause);
}

/** An event's error for a logger. @param {Problem} error */
function logTextOf(error) {
  const detail = detailOf(error);
  return detail === undefined ? error.message : `${masked(error.message)}\n${detail}`;
}

/** Whether this is the core's short warning of a failed attempt, which FAILED_ATTEMPT has logged in full. @param {Problem} warning */
function isLoggedAttempt(warning) {
  return warning.code === 'HANDLER_FAILED' && !('cause' in warning);
}

/** As a warning of the process, which takes no Error of another context. @param {Problem} error */
function warn(error) {
  const { message, name, code } = error;
  const detail = detailOf(error);
  process.emitWarning(detail ? masked(message) : message, { type: name, code, detail });
}

/** Emits a `warning` or `error` event. Without a listener it is a process warning: an unreachable store never kills it. */
function tell(emitter, event, error) {
  if (emitter.listenerCount?.(event) > 0) emitter.emit(event, error);
  else if (event !== 'warning' || !isLoggedAttempt(error)) warn(error);
}

/**
 * An application that listens for warnings keeps its own log, where it gets the core's warning of this attempt.
 *
 * @param {import('node:events').EventEmitter} emitter @param {Problem} error
 */
function tellOfAttempt(emitter, error) {
  if (emitter.listenerCount(FAILED_ATTEMPT) > 0 || emitter.listenerCount('warning') === 0)
    tell(emitter, FAILED_ATTEMPT, error);
}

module.exports = {
  FAILED_ATTEMPT,
  InterrexError,
  configError,
  hasCode,
  isLoggedAttempt,
  logTextOf,
  tell,
  tellOfAttempt,
  warn,
};
