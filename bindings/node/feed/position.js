'use strict';
// A position's stored form is JSON that keeps its type: "a", 7 or {"bigint":"7"}. Python shares it, so it must never change.

const { refusal } = require('../common/arguments.js');

/** @import { FeedPosition } from './types.js' */

const BYTES_MAX = 1024;

/** @param {unknown} position */
function encode(position) {
  if (Number.isSafeInteger(position)) return String(position);
  if (typeof position !== 'string' && typeof position !== 'bigint')
    throw refusal('the position', position, 'a string, a safe integer or a bigint', 'number');
  const bytes = Buffer.byteLength(String(position));
  if (bytes > BYTES_MAX)
    throw refusal("the position's length", bytes, `at most ${BYTES_MAX} bytes`, 'number');
  return JSON.stringify(toJson(position));
}

/** @param {string} text */
const decode = (text) => (text === '' ? undefined : fromJson(JSON.parse(text)));

/** @param {FeedPosition | undefined} position */
const toJson = (position) =>
  typeof position === 'bigint' ? { bigint: String(position) } : (position ?? null);

/** @param {any} json @returns {FeedPosition | undefined} */
const fromJson = (json) =>
  /^-?\d+$/.test(json?.bigint) ? BigInt(json.bigint) : (json ?? undefined);

/** For messages. @param {FeedPosition | undefined} position */
function describe(position) {
  if (position === undefined) return 'the beginning';
  return `position ${typeof position === 'string' ? JSON.stringify(position) : position}`;
}

module.exports = { decode, describe, encode, fromJson, toJson };
