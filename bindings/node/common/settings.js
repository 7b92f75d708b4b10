'use strict';
// Turns the strings that environment variables, .env files and ConfigService deliver into the values they stand for. What
// surrounds a setting is the core's to say. Anything that does not convert is returned for the caller's own check to refuse.

/** @type {{ trim(text: string, isName: boolean): string }} */
const native = require('../native/native.js');

/** @param {unknown} value @returns {value is string} */
const isText = (value) => typeof value === 'string' && !value.includes('\0');

/**
 * A URL, host, word or path without the whitespace, byte order mark and quotes around it.
 *
 * @template T @param {T} value
 */
const asText = (value) => (isText(value) ? native.trim(value, false) : value);

/**
 * A name or password without the line breaks around it.
 *
 * @template T @param {T} value
 */
const asName = (value) => (isText(value) ? native.trim(value, true) : value);

/** @template T @param {T} value */
function asNumber(value) {
  const text = asText(value);
  return isText(text) && /^-?(\d+(\.\d+)?|Infinity)$/.test(text) ? Number(text) : value;
}

/** @template T @param {T} value */
function asBoolean(value) {
  const text = asText(value);
  return isText(text) && /^(true|false)$/i.test(text) ? /^t/i.test(text) : value;
}

/**
 * A view of `options` in which each option of `readers` has been read by its reader. A copy would lose options that are
 * inherited, or getters of a class.
 *
 * @template {object} T
 * @param {T} options
 * @param {Record<string, (value: any) => unknown>} readers
 * @returns {T}
 */
function converted(options, readers) {
  // The target is a copy, because a proxy must not answer differently from a frozen target.
  return new Proxy(
    { ...options },
    {
      has: (_, name) => name in options,
      get(_, name) {
        const value = Reflect.get(options, name);
        const reader = Object.hasOwn(readers, name) ? Reflect.get(readers, name) : null;
        return reader ? reader(value) : value;
      },
    },
  );
}

module.exports = { asText, asName, asNumber, asBoolean, converted };
