'use strict';
// Checks the arguments of calls. A mistake in one is the program's: a TypeError with a code that begins with ERR_INVALID, as
// Node's own calls throw it. What options of an election may be is not decided here.

const { InterrexError } = require('./error.js');
const { shown } = require('./values.js');

/** `code` is ERR_INVALID_ARG_TYPE, ERR_INVALID_ARG_VALUE (of the right type) or ERR_INVALID_RETURN_VALUE. */
function argumentError(message, code = 'ERR_INVALID_ARG_TYPE') {
  return Object.assign(new TypeError(message), { code });
}

/** Milliseconds that something still needs; a mistake here must not become a yes. */
function checkNeed(needMs) {
  if (typeof needMs === 'number' && needMs >= 0) return;
  throw argumentError(
    `needMs must be a number of milliseconds, 0 or more, not ${String(needMs)}`,
    typeof needMs === 'number' ? 'ERR_INVALID_ARG_VALUE' : 'ERR_INVALID_ARG_TYPE',
  );
}

/** Options that may have an AbortSignal. */
function checkWaiting(options, caller) {
  if (options === null || typeof options !== 'object')
    throw argumentError(`the options of ${caller}() must be an object`);
  const { signal } = options;
  if (signal === undefined || typeof signal?.addEventListener === 'function') return;
  throw argumentError(
    `the signal of ${caller}() must be an AbortSignal: the \`signal\` of an AbortController`,
  );
}

/** @param {any} options @param {string} caller @param {string[]} known */
function checkOptions(options, caller, known) {
  checkWaiting(options, caller);
  const unknown = Object.keys(options).find((key) => !known.includes(key));
  if (unknown === undefined) return;
  const message = `${caller}() has no option ${shown(unknown)}: its options are ${known.join(', ')}`;
  throw argumentError(message, 'ERR_INVALID_ARG_VALUE');
}

/** @param {string} name @param {unknown} value @param {string} rule @param {string} type */
function refusal(name, value, rule, type) {
  const code = typeof value === type ? 'ERR_INVALID_ARG_VALUE' : 'ERR_INVALID_ARG_TYPE';
  return argumentError(`${name} is ${shown(value)}: it must be ${rule}`, code);
}

/** A job's name or a lock's key. @param {string} name @param {unknown} text */
function checkName(name, text) {
  // Neither would reach the core as it is.
  if (typeof text !== 'string' || /[\0\p{Surrogate}]/u.test(text))
    throw refusal(name, text, 'a string without control characters', 'string');
}

/** For a call whose arguments the core checks. @template T @param {() => T} call */
function withTypedErrors(call) {
  try {
    return call();
  } catch (error) {
    if (!(error instanceof InterrexError) || error.code !== 'CONFIG') throw error;
    throw argumentError(error.message, 'ERR_INVALID_ARG_VALUE');
  }
}

module.exports = {
  argumentError,
  checkName,
  checkNeed,
  checkOptions,
  checkWaiting,
  refusal,
  withTypedErrors,
};
