'use strict';
// The one error class. The native side makes its errors of it too, so `instanceof` and `code` always hold, between copies of
// this file as well: test runners load it anew, and in contexts of their own.

const BRAND = Symbol.for('interrex.InterrexError');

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

/** As a warning of the process, which takes no Error of another context. */
function warn({ message, name, code }) {
  process.emitWarning(message, { type: name, code });
}

/** Emits a `warning` or `error` event. Without a listener it is a process warning: an unreachable store never kills it. */
function tell(emitter, event, error) {
  if (emitter.listenerCount?.(event) > 0) emitter.emit(event, error);
  else warn(error);
}

module.exports = { InterrexError, configError, hasCode, tell, warn };
