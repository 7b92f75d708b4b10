'use strict';
// Values of the application as bytes and back: JSON in UTF-8, in every language of this library. Decides what can be
// carried and how much of it; never what it means, and never repairs anything.

const { argumentError } = require('./arguments.js');
const { InterrexError } = require('./error.js');
const { limits } = require('../native/native.js');

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

// Python reads no deeper, and JSON.stringify() runs out of stack not far beyond.
const DEPTH_MAX = 1000;
const TOO_DEEP = `it is nested too deeply, and the limit is ${DEPTH_MAX} levels`;

function unfit(what, why) {
  const story = `the ${what} cannot be serialized as JSON: ${why}`;
  return argumentError(story, 'ERR_INVALID_ARG_VALUE');
}

function kindOf(value) {
  return value === undefined ? 'undefined' : `a ${typeof value}`;
}

function isTooDeep(text) {
  if (text.length <= 2 * DEPTH_MAX) return false;
  let depth = 0;
  let isInString = false;
  for (let i = 0; i < text.length && depth <= DEPTH_MAX; i++) {
    const character = text[i];
    if (character === '\\') i++;
    else if (character === '"') isInString = !isInString;
    else if (isInString) continue;
    else if (character === '[' || character === '{') depth++;
    else if (character === ']' || character === '}') depth--;
  }
  return depth > DEPTH_MAX;
}

/**
 * The value as bytes. `what` is 'meta', 'message' or 'value': whose limit holds, unless another `limit` does. What JSON
 * can't carry is a TypeError; what is too large has the code TOO_LARGE.
 */
function encode(what, value, limit = limits[what]) {
  let text;
  try {
    text = JSON.stringify(value);
  } catch (error) {
    if (error?.name === 'RangeError' && /call stack/.test(error.message))
      throw Object.assign(unfit(what, TOO_DEEP), { cause: error });
    if (!(error instanceof TypeError)) throw error; // a toJSON of the application's
    const [first] = error.message.split('\n');
    throw Object.assign(unfit(what, first), { cause: error });
  }
  if (text === undefined) {
    throw unfit(what, `it is ${kindOf(value)}`);
  }
  if (isTooDeep(text)) throw unfit(what, TOO_DEEP);
  const bytes = Buffer.from(text);
  if (bytes.length > limit) {
    throw new InterrexError(
      `the ${what} is too large: ${bytes.length} bytes as JSON, and the limit is ${limit}`,
      'TOO_LARGE',
    );
  }
  return bytes;
}

/** As encode; null becomes no bytes at all: that is how a meta is empty. */
function encodeMeta(value) {
  return value === null ? Buffer.alloc(0) : encode('meta', value);
}

/** The value of these bytes; throws a SyntaxError or TypeError where they are no JSON in UTF-8. */
function decode(bytes) {
  return JSON.parse(decoder.decode(bytes));
}

module.exports = { encode, encodeMeta, decode };
