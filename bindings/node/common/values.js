'use strict';
// The types of option values, and the names of options: what JavaScript has to check before the core can judge a value.

const native = require('../native/native.js');
const { configError } = require('./error.js');
const { asName } = require('./settings.js');

// By the core's word for what an option takes.
const TYPES = {
  text: ['string', 'a string without zero bytes'],
  word: ['string', 'a string without zero bytes'],
  flag: ['boolean', 'true or false'],
  count: ['number', 'a number'],
  milliseconds: ['number', 'a number of milliseconds'],
  fraction: ['number', 'a number'],
  function: ['function', 'a function'],
};

/** A value as it may stand in an error: a URL, wherever it was given, without what may be a password. */
function shown(value) {
  if (typeof value === 'string' && value.includes('://'))
    return `"${/^[\w+.-]+:\/\//.exec(value)?.[0] ?? ''}***"`;
  if (typeof value === 'string' && /@|(password|pwd|secret) *=/i.test(value)) return '"***"';
  if (typeof value === 'string')
    return /-----BEGIN |LS0tLS1CRUdJTi/.test(value)
      ? 'PEM text'
      : JSON.stringify(value.length > 60 ? `${value.slice(0, 57)}...` : value);
  if (value === null || ['number', 'boolean', 'undefined'].includes(typeof value))
    return String(value);
  if (typeof value === 'bigint') return `${value}n`;
  return Array.isArray(value) ? 'an array' : `a value of type ${typeof value}`;
}

function checkPresent(option, value) {
  if (value !== undefined && value !== null && value !== '') return;
  throw configError(
    `${option} is ${value === '' ? 'empty' : value}: leave it out to use the default, or give it a value ` +
      '(is an environment variable missing?)',
    option,
  );
}

function checkType(option, value, kind) {
  const [type, rule] = TYPES[kind];
  if (typeof value === type && !(type === 'string' && value.includes('\0'))) return;
  const given = option === 'credentials' ? `a value of type ${typeof value}` : shown(value);
  throw configError(`${option} is ${given}: it must be ${rule}`, option);
}

function refuseUnknown(object, known, prefix) {
  for (const key of Object.keys(object)) {
    if (known.includes(key)) continue;
    const meant = native.nearest(key, known);
    const hint =
      meant === null ? `the options are ${known.join(', ')}` : `did you mean "${prefix}${meant}"?`;
    throw configError(`${prefix}${key} is not an option: ${hint}`, `${prefix}${key}`);
  }
}

/** Those of `known` that an object has, each a text; what is undefined is not there. */
function textsOf(object, known) {
  if (object === null || typeof object !== 'object' || Array.isArray(object)) {
    throw configError(`the options are ${shown(object)}: they must be an object`);
  }
  refuseUnknown(object, known, '');
  const given = known.filter((option) => object[option] !== undefined);
  for (const option of given) checkType(option, object[option], 'text');
  return Object.fromEntries(given.map((option) => [option, asName(object[option])]));
}

module.exports = { shown, checkPresent, checkType, refuseUnknown, textsOf };
