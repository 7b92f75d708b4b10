'use strict';
// The payloads, answers and failures of calls as bytes. interrex.h has the format, which all languages share.

const { InterrexError } = require('../common/error.js');
const { decode, encode } = require('../common/json.js');

const NOTHING = Buffer.alloc(0);
/**
 * What else an error's caller is to get, such as an HttpException's status. It is no property, because an error can be frozen.
 * All copies of this package share it.
 * @type {WeakMap<object, object>}
 */
const DETAILS = (Object(globalThis)[Symbol.for('interrex.details')] ??= new WeakMap());
const TEXT_MAX = 700; // characters, which fit every backend at six bytes each

/** The core knows the limit. @param {string} what @param {unknown} value */
const encodeValue = (what, value) =>
  value === undefined ? NOTHING : encode(what, value, Infinity);

/** @param {string} what @param {Buffer} bytes */
function decodeValue(what, bytes) {
  try {
    return bytes.length === 0 ? undefined : decode(bytes);
  } catch (error) {
    const why = /** @type {Error} */ (error).message;
    throw new InterrexError(`${what} is not valid JSON (${bytes.length} bytes: ${why})`, 'FOREIGN');
  }
}

/** Only scalars, since the objects on an error often hold credentials. @param {any} error @param {string[]} [types] - only these */
function detailsOf(error, types) {
  const scalars = Object.entries(error).filter(
    ([key, value]) =>
      ['string', 'number', 'boolean'].includes(typeof value) &&
      !['name', 'message', 'stack'].includes(key),
  );
  const all = Object.entries({ ...Object.fromEntries(scalars), ...DETAILS.get(error) });
  return Object.fromEntries(all.filter(([, value]) => types?.includes(typeof value) ?? true));
}

/** Leaves out what does not fit. @param {any} error - anything can be thrown @param {number} limit */
function encodeFailure(error, limit) {
  const isObject = Object(error) === error;
  const name = typeof error?.name === 'string' ? error.name.slice(0, 100) : 'Error';
  const told = isObject ? error.message : String(error);
  const message = typeof told === 'string' ? told : 'an object without a message was thrown';
  const short = { name, message: message.slice(0, TEXT_MAX) };
  const versions = [
    () => ({ name, message, stack: error.stack, details: detailsOf(error) }),
    () => ({ ...short, details: detailsOf(error) }),
    () => ({ ...short, details: detailsOf(error, ['number', 'boolean']) }),
  ];
  for (const version of isObject ? versions : []) {
    try {
      return encode('failure', version(), limit);
    } catch {
      // the next one has less
    }
  }
  return encode('failure', short, Infinity);
}

/** The error of a call whose handler failed; its cause is a copy of that failure. @param {string} call @param {Buffer} bytes */
function decodeFailure(call, bytes) {
  let failure;
  try {
    failure = decode(bytes);
  } catch {
    // A handler in C may say nothing, or plain text.
  }
  const {
    name,
    message = bytes.toString() || 'no reason was given',
    stack,
    details,
  } = failure ?? {};
  const cause = new Error(String(message));
  for (const [key, value] of Object.entries({ ...details, name: name ?? 'Error' }))
    Object.defineProperty(cause, key, {
      ...{ value, writable: true, configurable: true, enumerable: key !== 'name' },
    });
  cause.stack = typeof stack === 'string' ? stack : `${cause.name}: ${cause.message}`;
  const type = cause.name === 'Error' ? '' : `${cause.name}: `;
  const story = `the handler of the call ${call} failed: ${type}${cause.message}`;
  return Object.assign(new InterrexError(story, 'HANDLER_FAILED'), { cause });
}

module.exports = { DETAILS, NOTHING, decodeFailure, decodeValue, encodeFailure, encodeValue };
