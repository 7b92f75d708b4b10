'use strict';
// Waits for AbortSignals with one listener per signal, however many calls depend on one leadership. Node.js warns of a
// leak from the eleventh listener on, and takes linear time to remove one.

/** @type {WeakMap<AbortSignal, Set<() => void>>} */
const callbacksOf = new WeakMap();

/**
 * Calls back when the signal aborts, or at once if it has. Returns a function that cancels the call.
 *
 * @param {AbortSignal} signal @param {() => void} callback @returns {() => void}
 */
function onAbort(signal, callback) {
  if (signal.aborted) {
    callback();
    return () => {};
  }
  const callbacks = callbacksOf.get(signal) ?? new Set();
  if (!callbacksOf.has(signal)) {
    callbacksOf.set(signal, callbacks);
    signal.addEventListener('abort', () => callbacks.forEach((call) => call()), { once: true });
  }
  callbacks.add(callback);
  return () => void callbacks.delete(callback);
}

/** Resolves when the signal aborts or the promise settles. @param {AbortSignal} signal @param {Promise<unknown>} promise */
function abortedOr(signal, promise) {
  return new Promise((resolve, reject) => {
    const cancel = onAbort(signal, () => resolve(undefined));
    promise.then(resolve, reject).finally(cancel);
  });
}

module.exports = { abortedOr, onAbort };
