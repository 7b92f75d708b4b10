'use strict';
// What the options say of TLS, under the core's names: the fields are those of tls.connect(), which ioredis and BullMQ take
// as well. Whether a certificate or a key will do is the core's to judge.

const { shareAuthorities } = require('./authorities.js');
const { tlsOf } = require('./connection.js');
const { configError } = require('../common/error.js');
const { checkType, refuseUnknown, shown } = require('../common/values.js');

const FIELDS = {
  ca: 'tls_ca',
  cert: 'tls_cert',
  key: 'tls_key',
  servername: 'tls_server_name',
  rejectUnauthorized: 'tls_verify',
};

const isText = (value) => typeof value === 'string' || value instanceof Uint8Array;

/** PEM text or a path; tls.connect() takes bytes as well, and several. */
function pemOf(option, value) {
  const parts = Array.isArray(value) ? value : [value];
  if (parts.length > 0 && parts.every(isText)) {
    const text = parts.map((part) =>
      typeof part === 'string' ? part : Buffer.from(part).toString(),
    );
    if (text.some((part) => part.includes('\0')))
      throw configError(
        `${option} has zero bytes, as DER and UTF-16 do: it must be PEM text`,
        option,
      );
    return text.join('\n');
  }
  throw configError(
    `${option} must be PEM text, or the path of a PEM file; it is ${typeof value === 'string' ? 'a string' : shown(value)}`,
    option,
  );
}

function textOf(name, field, value) {
  const option = `${name}.${field}`;
  if (field === 'rejectUnauthorized') checkType(option, value, 'flag');
  else if (field === 'servername') checkType(option, value, 'text');
  else return pemOf(option, value);
  return String(value);
}

/** Which options of the core `tls` and `redis.tls` are, as keys and values in turn. */
function tlsPairs(options, url) {
  const ofRedis = options.redis ? tlsOf(options.redis) : null;
  if (ofRedis && options.tls !== undefined)
    throw configError('tls and redis.tls are both given: give one of them', 'tls');
  const [name, given] = ofRedis ? ['redis.tls', ofRedis] : ['tls', options.tls ?? false];
  if (typeof given !== 'boolean' && (typeof given !== 'object' || Array.isArray(given))) {
    const fields = Object.keys(FIELDS).join(', ');
    throw configError(
      `${name} is ${shown(given)}: it must be true, or an object {${fields}}`,
      name,
    );
  }
  const fields = Object.entries(given).filter(([, value]) => value !== undefined && value !== null);
  refuseUnknown(Object.fromEntries(fields), Object.keys(FIELDS), `${name}.`);
  const pairs = fields.flatMap(([field, value]) => [FIELDS[field], textOf(name, field, value)]);
  if (given) pairs.push('tls', 'true');
  if (given.ca == null) shareAuthorities(url, Boolean(given));
  return pairs;
}

/** What the core's option of this key is called here: `tls.ca`. Undefined where it is about something else. */
function tlsName(key) {
  const field = Object.keys(FIELDS).find((name) => FIELDS[name] === key);
  return field && `tls.${field}`;
}

module.exports = { tlsPairs, tlsName };
