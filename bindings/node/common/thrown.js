'use strict';
// Describes whatever was thrown in one line, for an event's message and for the job ledger. It never throws: a run has to end
// even if a getter does.

const { inspect } = require('node:util');
const { maskedParameters } = require('./masking.js');

const CAUSES_MAX = 16;
/** The ledger keeps 200 bytes, and its masking can lengthen a text. */
const SUMMARY_BYTES = 190;
const HEAD_BYTES_MIN = 60;
const CUT = '...: ';

/** The name and the message. @param {any} error @returns {[string, string]} */
function describeThrown(error) {
  try {
    if (Object(error) !== error) return ['', String(error)];
    const name = nameOf(error);
    // Nested objects are left out, because those of an HTTP client hold the request's credentials.
    if (typeof error.message !== 'string')
      return [name, inspect(error.message ?? error, { depth: 0, breakLength: Infinity })];
    // A failed connect or fetch has its reason only in an inner error.
    const inner = (error.errors?.[0] ?? error.cause?.errors?.[0] ?? error.cause)?.message;
    return [name, typeof inner === 'string' ? joined(error.message, inner) : error.message];
  } catch {
    return ['', ''];
  }
}

/** A class that sets no name inherits 'Error'. @param {any} error */
function nameOf(error) {
  const isInherited = error.name === 'Error' && !Object.hasOwn(error, 'name');
  return String((isInherited && error.constructor?.name) || (error.name ?? ''));
}

/** @param {string} outer @param {string} inner */
function joined(outer, inner) {
  if (outer.includes(inner.split('\n')[0])) return outer;
  return outer ? `${outer}: ${inner}` : inner;
}

/** The last message in the chain of causes, or ''. @param {any} error */
function innermostOf(error) {
  const seen = new Set([error]);
  let found = '';
  try {
    for (let at = error; seen.size <= CAUSES_MAX; seen.add(at)) {
      at = at.errors?.[0] ?? at.cause;
      if (!at || seen.has(at)) break;
      const message = typeof at === 'string' ? at : at.message;
      if (typeof message === 'string' && message) found = message;
    }
  } catch {
    // the chain ends here
  }
  return found;
}

/** The ledger masks whole words, and would not recognize a part of a login. @param {string} text @param {number} bytes */
function headOf(text, bytes) {
  const head = Buffer.from(text.slice(0, bytes)).toString('utf8', 0, bytes);
  return head.replace(/\uFFFD$/, '').replace(/(?<!\S)\S*[:=]\S*$/, '');
}

/** A long message is stored without its end, so this makes room for the innermost cause. @param {string} outer @param {unknown} error @param {number} bytes */
function withInnermost(outer, error, bytes) {
  // The core masks only whole URLs, and clients also name a bare path with its query.
  const inner = maskedParameters(innermostOf(error));
  const message = joined(maskedParameters(outer), inner);
  if (!inner || Buffer.byteLength(message) <= bytes) return message;
  const room = Math.max(HEAD_BYTES_MIN, bytes - CUT.length - Buffer.byteLength(inner));
  const before = message.endsWith(inner) ? message.slice(0, -inner.length) : message;
  return Buffer.byteLength(before) > room ? headOf(before, room) + CUT + inner : message;
}

/** The name and the message for the job ledger. @param {unknown} error */
function summaryOf(error) {
  const [name, outer] = describeThrown(error);
  return [name, withInnermost(outer, error, SUMMARY_BYTES)].map((text) =>
    text.replaceAll('\0', '?'),
  );
}

module.exports = { describeThrown, nameOf, summaryOf, withInnermost };
