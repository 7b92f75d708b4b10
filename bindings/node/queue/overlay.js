'use strict';
// An object that differs from another in a few properties, and shares all its other state. Methods and getters run on the
// overlay, so they see those properties.

/**
 * It reads descriptors and the prototype, because Nest may inject a proxy that binds each method to the original.
 *
 * @param {any} original
 * @param {object} [own]
 * @param {(key: string | symbol, value: unknown) => void} [check] - sees each value that is read from the original itself
 * @returns {any}
 */
function overlay(original, own = {}, check = undefined) {
  const shared = new Proxy(Object.create(Object.getPrototypeOf(original)), {
    get(inherited, key, receiver) {
      const found = Object.getOwnPropertyDescriptor(original, key);
      if (!found) return Reflect.get(inherited, key, receiver);
      if (found.get) return found.get.call(receiver);
      check?.(key, found.value);
      return found.value;
    },
    set: (_, key, value) => Reflect.set(original, key, value),
    has: (_, key) => key in original,
  });
  return Object.create(shared, Object.getOwnPropertyDescriptors(own));
}

module.exports = { overlay };
