'use strict';
// The options of an election, as the core's table has them, under the names of this language. Here only their types are
// checked; which values will do is the core's to judge, and its refusal is told in these names.

const os = require('node:os');
const { isMainThread, threadId } = require('node:worker_threads');
const native = require('../native/native.js');
const { asTls } = require('./connection.js');
const { checkTransport, withVoters } = require('./carrier.js');
const { InterrexError, configError } = require('../common/error.js');
const { errorHookOf } = require('../supervision/error-hook.js');
const { encodeMeta } = require('../common/json.js');
const { urlOf } = require('./place.js');
const { asBoolean, asName, asNumber, asText, converted } = require('../common/settings.js');
const { tlsName, tlsPairs } = require('./tls.js');
const { checkType, refuseUnknown, shown } = require('../common/values.js');

// What is other than in the core: the silence of an event loop, and the label of a worker, one of several in a process.
const DEFAULTS = {
  stallLimit: 30_000,
  label: isMainThread ? undefined : `${os.hostname().slice(0, 64)}:${process.pid}:w${threadId}`,
};

const DRAIN_LIMIT_MS = Number(native.options.find(({ name }) => name === 'drain_limit').default);

// Every call of this binding comes from the loop that does the work.
const NOT_HERE = ['pulse_on_call'];

// stall_limit is stallLimit here; tls_ca and its like are fields of the option tls.
const TABLE = native.options
  .filter(({ key }) => !NOT_HERE.includes(key))
  .map(({ key, name, kind }) => ({
    key,
    kind,
    option: tlsName(key) ?? name.replace(/_(.)/g, (_, letter) => letter.toUpperCase()),
  }));
const OWN_VALUES = TABLE.filter(
  ({ key }) => !['meta', 'credentials'].includes(key) && !key.startsWith('tls'),
);
const OPTIONS = [
  ...['url', 'redis'],
  ...TABLE.map(({ option }) => option).filter((option) => !option.includes('.')),
  'transport',
  'voters',
  'onError',
  'handleSignals',
];

// By the core's word for what an option takes.
const READERS_BY_KIND = {
  text: asName,
  word: asText,
  flag: asBoolean,
  count: asNumber,
  milliseconds: asNumber,
  fraction: asNumber,
};
const READERS = Object.fromEntries(
  OWN_VALUES.map(({ option, kind }) => [option, READERS_BY_KIND[kind]]),
);

/**
 * The core's error as one of this language. `about` is null, or says which option it is about: {key, value, rule}. With a
 * rule it is told anew, by our name for the option.
 */
function errorOfCore(text, code, about) {
  if (about === null) return new InterrexError(text, code);
  const { option, kind } = TABLE.find(({ key }) => key === about.key) ?? { option: about.key };
  const value = ['text', 'word', 'pem'].includes(kind) ? shown(about.value) : about.value;
  const subject = about.value === '' ? option : `${option} is ${value}:`;
  const error = new InterrexError(about.rule === null ? text : `${subject} ${about.rule}`, code);
  error.option = option;
  return error;
}

// What this member says of itself goes as bytes.
function metaOf({ meta = null }) {
  try {
    return encodeMeta(meta);
  } catch (error) {
    throw configError(error.message, 'meta');
  }
}

/** The core reads the variable too, but a queue's register is named here. */
function asNamespace(given) {
  if (given !== undefined) return asName(given);
  const namespace = asName(process.env.INTERREX_NAMESPACE);
  if (asText(namespace) !== '') return namespace;
  throw configError(
    'INTERREX_NAMESPACE is set but empty: give it a value, or unset it',
    'namespace',
  );
}

/**
 * The options as {url, pairs, meta, stallLimitMs, drainLimitMs, name, namespace, privateScheme, mayLead, onError,
 * handlesSignals}: a URL or null, the core's keys and values in turn, bytes, and what the binding itself goes by.
 */
function shape(given, moreOptions = []) {
  if (given === null || typeof given !== 'object' || Array.isArray(given)) {
    throw configError(`the options are ${shown(given)}: they must be an object, at least { name }`);
  }
  refuseUnknown(given, [...OPTIONS, ...moreOptions], '');
  const options = converted(given, {
    ...READERS,
    namespace: asNamespace,
    tls: asTls,
    handleSignals: asBoolean,
  });
  const meta = metaOf(options);
  const pairs = meta.length > 0 ? ['meta', meta.toString()] : [];
  for (const { key, kind, option } of OWN_VALUES) {
    const value = options[option] === undefined ? DEFAULTS[option] : options[option];
    if (value === undefined) continue;
    checkType(option, value, kind);
    pairs.push(key, String(value));
  }
  if (options.credentials !== undefined) {
    checkType('credentials', options.credentials, 'function');
    pairs.push('credentials', 'true');
  }
  const stallLimitMs = options.stallLimit ?? DEFAULTS.stallLimit;
  const url = withVoters(options, urlOf(options));
  const place = url ?? asText(process.env.INTERREX_URL);
  checkTransport(options, place);
  pairs.push(...tlsPairs(options, place));
  const mayLead = options.candidate !== false && options.hidden !== true;
  const drainLimitMs = options.drainLimit ?? DRAIN_LIMIT_MS;
  const onError = errorHookOf(options.onError);
  const { name, namespace, handleSignals: handlesSignals = true } = options;
  checkType('handleSignals', handlesSignals, 'flag');
  return {
    url,
    pairs,
    meta,
    stallLimitMs,
    drainLimitMs,
    name,
    namespace,
    privateScheme: /^(local|memory):/i.exec(place ?? '')?.[1].toLowerCase(),
    mayLead,
    onError,
    handlesSignals,
  };
}

/** The core's election. What it refuses without the name of an option is where the election is held. */
function openHandle(Handle, options, url, pairs) {
  try {
    return new Handle(url, pairs, errorOfCore);
  } catch (error) {
    if (error.code === 'CONFIG' && error.option === undefined && url !== null)
      error.option = 'url' in options ? 'url' : 'redis';
    throw error;
  }
}

module.exports = { shape, openHandle, metaOf };
