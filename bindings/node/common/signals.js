'use strict';
// Waits for AbortSignals with one listener per signal, however many calls depend on one leadership. Node.js warns of a
// leak from the eleventh listener on, and takes linear time to remove one.

/** @type {WeakMap<AbortSignal, Set<() => void>>} */
const callbacksOf = new WeakMap();

/** @this {AbortSignal} */
function callAll() {
  callbacksOf.get(this)?.forEach((call) => call());
}

/**
 * Stands for an AbortController and its signal where there may be 100,000: those take kilobytes, and are made only when
 * `signal` is read. onAbort() takes it in place of a signal.
 */
class Flag {
  aborted = false;
  /** @type {any} */
  reason;
  /** @type {(() => void)[] | null} Never more than a few. */
  #callbacks = null;
  /** @type {AbortController | null} */
  #controller = null;

  get signal() {
    this.#controller ??= new AbortController();
    if (this.aborted) this.#controller.abort(this.reason);
    return this.#controller.signal;
  }

  /** @param {unknown} reason */
  abort(reason) {
    if (this.aborted) return;
    [this.aborted, this.reason] = [true, reason];
    this.#controller?.abort(reason);
    this.#callbacks?.forEach((call) => call());
    this.#callbacks = null;
  }

  /** @param {() => void} callback */
  add(callback) {
    this.#callbacks = (this.#callbacks ?? []).concat(callback);
    return () => void (this.#callbacks &&= this.#callbacks.filter((it) => it !== callback));
  }
}

/** An AbortController that makes its signal, and the reason of an abort, only when `signal` is read. */
class LazyController {
  /** @type {AbortController | null} */
  #controller = null;
  /** @type {(() => unknown) | null} */
  #makeReason = null;

  get signal() {
    if (!this.#controller) {
      this.#controller = new AbortController();
      if (this.#makeReason) this.#controller.abort(this.#makeReason());
    }
    return this.#controller.signal;
  }

  /** @param {() => unknown} makeReason */
  abort(makeReason) {
    if (this.#makeReason) return;
    this.#makeReason = makeReason;
    this.#controller?.abort(makeReason());
  }
}

/**
 * Calls back when the signal aborts, or at once if it has. Returns a function that cancels the call.
 *
 * @param {AbortSignal | Flag} signal @param {() => void} callback @returns {() => void}
 */
function onAbort(signal, callback) {
  if (signal.aborted) {
    callback();
    return () => {};
  }
  if ('add' in signal) return signal.add(callback); // a Flag, perhaps of another copy of this package
  const callbacks = callbacksOf.get(signal) ?? new Set();
  if (callbacks.size === 0) {
    callbacksOf.set(signal, callbacks);
    signal.addEventListener('abort', callAll, { once: true });
  }
  callbacks.add(callback);
  return () => {
    // A listener keeps a signal of any() or timeout() from being collected.
    if (callbacks.delete(callback) && callbacks.size === 0)
      signal.removeEventListener('abort', callAll);
  };
}

/** Resolves when the signal aborts or the promise settles. @param {AbortSignal} signal @param {Promise<unknown>} promise */
function abortedOr(signal, promise) {
  return new Promise((resolve, reject) => {
    const cancel = onAbort(signal, () => resolve(undefined));
    promise.then(resolve, reject).finally(cancel);
  });
}

module.exports = { Flag, LazyController, abortedOr, onAbort };
