'use strict';
// An object that differs from another in a few properties, and shares all its other state. Methods and getters run on the
// overlay, so they see those properties.

/**
 * It reads descriptors and the prototype, because Nest may inject a proxy that binds each method to the original.
 *
 * @param {any} original
 * @param {object} [own]
 * @returns {any}
 */
function overlay(original, own = {}) {
  const shared = new Proxy(Object.create(Object.getPrototypeOf(original)), {
    get(inherited, key, receiver) {
      const found = Object.getOwnPropertyDescriptor(original, key);
      if (!found) return Reflect.get(inherited, key, receiver);
      return found.get ? found.get.call(receiver) : found.value;
    },
    set: (_, key, value) => Reflect.set(original, key, value),
    has: (_, key) => key in original,
  });
  return Object.create(shared, Object.getOwnPropertyDescriptors(own));
}

module.exports = { overlay };
