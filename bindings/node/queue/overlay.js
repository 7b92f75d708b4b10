'use strict';
// An object that differs from another in a few properties, and shares all its other state. Methods and getters run on the
// overlay, so they see those properties.

const { isProxy } = require('node:util').types;

/** Whether reading it runs no code, which would have to see the overlay. @param {object | null} object @param {string | symbol} key @returns {boolean} */
function isData(object, key) {
  if (object === null || isProxy(object)) return false;
  const found = Object.getOwnPropertyDescriptor(object, key);
  return found ? 'value' in found : isData(Object.getPrototypeOf(object), key);
}

/**
 * It reads descriptors and the prototype, because Nest may inject a proxy that binds each method to the original.
 *
 * @param {any} original
 * @param {object} [own]
 * @param {(key: string | symbol, value: unknown) => boolean} [check] - sees each value that is read from the original itself, until it
 *   returns true for it
 * @returns {any}
 */
function overlay(original, own = {}, check = undefined) {
  const inherited = Object.create(Object.getPrototypeOf(original));
  /** @param {string | symbol} key */
  const readerOfData = (key) => {
    /** @type {unknown} */
    let harmless;
    return () => {
      const value = original[key];
      if (value === harmless || !check) return value;
      if (!Object.hasOwn(original, key) || check(key, value)) harmless = value;
      return value;
    };
  };
  /** @param {string | symbol} key */
  const readerOf = (key) =>
    /** @this {object} */
    function () {
      const found = Object.getOwnPropertyDescriptor(original, key);
      if (!found) return Reflect.get(inherited, key, this);
      if (found.get) return found.get.call(this);
      check?.(key, found.value);
      return found.value;
    };
  const shared = new Proxy(inherited, {
    get(_, key, receiver) {
      const get = isData(original, key) ? readerOfData(key) : readerOf(key);
      const set = (/** @type {unknown} */ value) => Reflect.set(original, key, value);
      // A trap is slow, so what was read once gets an accessor in front of it.
      if (key in original) Object.defineProperty(front, key, { get, set, configurable: true });
      return get.call(receiver);
    },
    set: (_, key, value) => Reflect.set(original, key, value),
    has: (_, key) => key in original,
  });
  const front = Object.create(shared);
  return Object.create(front, Object.getOwnPropertyDescriptors(own));
}

module.exports = { overlay };
