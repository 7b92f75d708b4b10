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
 * @param {(key: string | symbol, value: unknown) => void} [check] - sees each value that is read from the original itself
 * @returns {any}
 */
function overlay(original, own = {}, check = undefined) {
  /** A trap is slow, so a value or method that was read once gets an accessor in front of it. @param {string | symbol} key */
  const forward = (key) => {
    const get = () => {
      const value = original[key];
      if (check && Object.hasOwn(original, key)) check(key, value);
      return value;
    };
    const set = (/** @type {unknown} */ value) => Reflect.set(original, key, value);
    Object.defineProperty(front, key, { get, set, configurable: true });
    return get();
  };
  const shared = new Proxy(Object.create(Object.getPrototypeOf(original)), {
    get(inherited, key, receiver) {
      if (isData(original, key)) return forward(key);
      const found = Object.getOwnPropertyDescriptor(original, key);
      if (!found) return Reflect.get(inherited, key, receiver);
      if (found.get) return found.get.call(receiver);
      check?.(key, found.value);
      return found.value;
    },
    set: (_, key, value) => Reflect.set(original, key, value),
    has: (_, key) => key in original,
  });
  const front = Object.create(shared);
  return Object.create(front, Object.getOwnPropertyDescriptors(own));
}

module.exports = { overlay };
