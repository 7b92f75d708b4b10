'use strict';
// Writes whatever the application's code has thrown for a log: its type, message, stack, fields and causes. It never throws.
// Unlike util.inspect(), it does not print a client's objects whole, because they hold the request's credentials.
// An object with its own `inspect.custom` may hide fields from logs on purpose, so only what that returns is printed.

const { inspect, types } = require('node:util');
const { masked } = require('./masking.js');
const { nameOf } = require('./thrown.js');

const ERRORS_MAX = 100;
const ITEMS_MAX = 100;
/** As deep as Nest's logger prints. */
const DEPTH_MAX = 5;
/** Where clients attach a request or a connection to their errors. */
const OF_CLIENT =
  /^_|config|options|^re[qs]$|request|client|connection|pool|socket|agent|command|^auth$/i;
/** All that is printed of such an object, besides the body and URL of a server's answer. */
const OUTCOME =
  /^(status(Code|Text)?|code|type|name|message|reason|details?|error\w*|response|remote(Address|Port))$/;
const OF_ANSWER = /^(data|body|url)$/;
const SECRET =
  /passw|^pass$|pwd|passphrase|(private|api|access).?key|secret|token|authorization|cookie|credential|header/i;

/** Their `inspect.custom` hides nothing, and prints the headers and the query. */
const WEB_CLASS = /^(URL|URLSearchParams|Request|Response|Headers|FormData)$/;
/** As util.inspect() and JSON write a field. */
const QUOTED_FIELD = /(?<![\w$-])([\w$-]+)(['"]?(?::| =>) ?)(['"`])(?:\\.|(?!\3)[^\\\n])*\3/g;

/** A getter or a proxy may throw. @template T @param {() => T} read @returns {T | undefined} */
function tried(read) {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** A test runner's errors are of another context, and a DOMException is not native. @param {unknown} value */
function isError(value) {
  return types.isNativeError(value) || Boolean(tried(() => value instanceof Error));
}

/** The web's classes, such as a Response, have their fields as getters of the prototype. @param {any} object */
function keysOf(object) {
  const keys = Object.keys(object);
  if (keys.length > 0 || String(object) !== `[object ${object[Symbol.toStringTag]}]`) return keys;
  return Object.keys(Object.getPrototypeOf(object)).filter(
    (key) => typeof object[key] !== 'function',
  );
}

/** @param {any} object @returns {[string, unknown][]} */
function entriesOf(object) {
  return (tried(() => keysOf(object)) ?? []).map((key) => [key, tried(() => object[key])]);
}

/** Unlike `in` or a property access, this is not misled by a proxy that has every method. @param {any} object @returns {boolean} */
function hasCustomView(object) {
  if (object === null) return false;
  if (!Object.hasOwn(object, inspect.custom)) return hasCustomView(Object.getPrototypeOf(object));
  const tag = Object.getOwnPropertyDescriptor(object, Symbol.toStringTag)?.value;
  return !WEB_CLASS.test(tag);
}

/** What the object wants printed in its place: a text, another value, or itself. @param {any} object @returns {unknown} */
function viewOf(object) {
  try {
    if (!hasCustomView(object) || typeof object[inspect.custom] !== 'function') return object;
    const options = { ...inspect.defaultOptions, colors: false, depth: 2, stylize: String };
    const view = object[inspect.custom](options.depth, options, inspect);
    if (typeof view !== 'string') return view;
    return masked(view).replace(QUOTED_FIELD, (all, key, sign) =>
      SECRET.test(key) ? `${key}${sign}***` : all,
    );
  } catch {
    return `[${tried(() => object.constructor.name) || 'Object'}]`;
  }
}

/** @typedef {{ depth: number, isOfClient: boolean, seen: Set<unknown> }} Place */

/** @param {string} key @param {unknown} value @param {Place} place */
function fieldText(key, value, place) {
  const isSecret = SECRET.test(key) && typeof value !== 'number' && typeof value !== 'boolean';
  const isOfClient = place.isOfClient ? !OF_ANSWER.test(key) : OF_CLIENT.test(key);
  const read = () => valueText(value, { ...place, isOfClient });
  return `${key}: ${isSecret ? '***' : (tried(read) ?? '?')}`;
}

/** @template T @param {T[]} all @param {(item: T) => string} print */
function listText(all, print) {
  return all.slice(0, ITEMS_MAX).map(print).join(', ') + (all.length > ITEMS_MAX ? ', ...' : '');
}

/** @param {[string, unknown][]} entries @param {Place} place */
function fieldsText(entries, place) {
  return listText(entries, ([key, value]) => fieldText(key, value, place));
}

/** @param {any} value @param {Place} place @returns {string} */
function valueText(value, { depth, isOfClient, seen }) {
  // Masked first, because inspect() cuts a long string.
  if (typeof value === 'string') return inspect(masked(value), { breakLength: Infinity });
  if (Object(value) !== value) return inspect(value);
  if (ArrayBuffer.isView(value)) return '[Object]';
  // Clients, pools and sockets emit events.
  const isClient =
    isOfClient || 'config' in value || 'headers' in value || typeof value.emit === 'function';
  const view = viewOf(value);
  if (typeof view === 'string') return isClient ? '[Object]' : view;
  if (view !== value && depth === DEPTH_MAX) return '[Object]';
  if (view !== value) return valueText(view, { depth: depth + 1, isOfClient: isClient, seen });
  if (types.isDate(value)) return inspect(new Date(value.getTime()));
  if (isError(value)) return `[${headingOf(value)}]`;
  if (typeof value === 'function') return '[Function]';
  if (depth === DEPTH_MAX) return '[Object]';
  if (seen.has(value)) return '(see above)';
  seen.add(value);
  const inner = { depth: depth + 1, isOfClient, seen };
  if (Array.isArray(value) || types.isSet(value))
    return `[ ${listText([...value], (item) => valueText(item, inner))} ]`;
  /** @type {[string, unknown][]} */
  const all = types.isMap(value)
    ? [...value].map(([key, item]) => [String(Object(key) === key ? viewOf(key) : key), item])
    : entriesOf(value);
  inner.isOfClient = isClient;
  if (!isClient) return `${kindOf(value)}{ ${fieldsText(all, inner)} }`;
  // A request has a body too, but no status.
  const isAnswer = typeof (value.status ?? value.statusCode) === 'number';
  const shown = all.filter(([key]) => OUTCOME.test(key) || (isAnswer && OF_ANSWER.test(key)));
  if (shown.length === 0) return '[Object]';
  return `{ ${fieldsText(shown, inner)}${shown.length < all.length ? ', ...' : ''} }`;
}

/** @param {any} error */
function headingOf(error) {
  const message = tried(() => String(error.message));
  return [tried(() => nameOf(error)) || 'Error', message].filter(Boolean).join(': ');
}

/** A stack begins with the name and message as they were when the error was made. @param {any} error */
function stackOf(error) {
  const heading = headingOf(error);
  const stack = tried(() => error.stack);
  if (typeof stack !== 'string') return heading;
  if (stack.includes(heading)) return stack;
  const plain = tried(() => Error.prototype.toString.call(error));
  return plain && stack.startsWith(plain)
    ? heading + stack.slice(plain.length)
    : `${heading}\n${stack}`;
}

/** The errors inside one, each with its label. @param {any} error @returns {[string, unknown][]} */
function innerOf(error) {
  // Those of a SuppressedError are not enumerable, as `cause` and `errors` are not.
  const keys = new Set([...entriesOf(error).map(([key]) => key), 'error', 'suppressed']);
  /** @type {[string, unknown][]} */
  const found = [];
  for (const key of keys) {
    const value = tried(() => error[key]);
    if (key !== 'cause' && isError(value)) found.push([key, value]);
  }
  tried(() => {
    if (Array.isArray(error.errors))
      for (const [index, it] of error.errors.entries()) found.push([`errors[${index}]`, it]);
  });
  const cause = tried(() => error.cause);
  return cause === undefined ? found : [['cause', cause], ...found];
}

/** @param {any} error @param {Set<unknown>} seen @returns {string} */
function textOf(error, seen) {
  if (Object(error) !== error) return String(error);
  if (seen.has(error)) return '(see above)';
  seen.add(error);
  const view = viewOf(error);
  if (view !== error) return seen.size > ERRORS_MAX ? '...' : textOf(view, seen);
  const inner = innerOf(error);
  const hasStack = isError(error) || typeof tried(() => error.stack) === 'string';
  const printed = new Set(inner.map(([label]) => label.replace(/\[\d+\]$/, '')));
  if (hasStack) for (const key of ['name', 'message', 'stack']) printed.add(key);
  const fields = fieldsText(
    entriesOf(error).filter(([key]) => !printed.has(key)),
    { depth: 0, isOfClient: false, seen: new Set() },
  );
  const lines = hasStack ? [stackOf(error)] : [`${kindOf(error)}{ ${fields} }`];
  if (hasStack && fields) lines.push(`  { ${fields} }`);
  for (const [index, [label, it]] of inner.entries()) {
    if (seen.size > ERRORS_MAX || index > ERRORS_MAX) {
      lines.push(`  ... and ${inner.length - index} more`);
      break;
    }
    lines.push(`  [${label}] ${textOf(it, seen).replaceAll('\n', '\n  ')}`);
  }
  return lines.join('\n');
}

/** What precedes the fields of an object that is no error: its own text, or else its class. @param {any} object */
function kindOf(object) {
  const text = tried(() => (Array.isArray(object) ? undefined : String(object)));
  const kind = text?.startsWith('[object ') === false ? text : tried(() => object.constructor.name);
  return typeof kind === 'string' && kind !== 'Object' ? `${kind} ` : '';
}

/** @param {unknown} error */
function reportOf(error) {
  return masked(tried(() => textOf(error, new Set())) ?? 'an error that cannot be printed');
}

/** A field as a logger may serialize it. An object becomes its text, which leaves credentials out. @param {string} key @param {unknown} value */
function loggedField(key, value) {
  if (typeof value === 'number' || typeof value === 'boolean' || value == null) return value;
  if (typeof value === 'string' && !SECRET.test(key)) return masked(value);
  const text = fieldText(key, value, { depth: 0, isOfClient: false, seen: new Set() });
  return masked(text.slice(`${key}: `.length));
}

/** @param {object} target @param {object} properties */
function hide(target, properties) {
  for (const key of Reflect.ownKeys(properties))
    Object.defineProperty(target, key, {
      value: Reflect.get(properties, key),
      writable: true,
      configurable: true,
    });
}

/** @param {any} error @param {Set<unknown>} seen @returns {Error & Record<string, any>} */
function copyOf(error, seen) {
  const isOpen =
    isError(error) && viewOf(error) === error && !seen.has(error) && seen.size < ERRORS_MAX;
  seen.add(error);
  /** @type {Error & Record<string, any>} */
  const copy = new Error(
    isOpen ? masked(tried(() => String(error.message)) ?? '') : reportOf(error),
  );
  if (!isOpen) return Object.assign(copy, { stack: copy.message });
  // Not its prototype, whose methods may need private fields. Loggers take the type from the constructor's name.
  const constructor = tried(() => error.constructor) ?? Error;
  hide(copy, {
    constructor,
    name: masked(tried(() => nameOf(error)) || 'Error'),
    stack: masked(stackOf(error)),
  });
  for (const [key, value] of entriesOf(error).slice(0, ITEMS_MAX))
    if (!(key in copy) && key !== 'cause' && key !== 'toJSON')
      copy[key] = isError(value) ? copyOf(value, seen) : loggedField(key, value);
  const [cause, errors] = [tried(() => error.cause), tried(() => error.errors)];
  if (cause !== undefined) hide(copy, { cause: copyOf(cause, seen) });
  if (Array.isArray(errors) && !('errors' in copy))
    hide(copy, { errors: errors.slice(0, ITEMS_MAX).map((it) => copyOf(it, seen)) });
  return copy;
}

/**
 * For a logger that takes an error apart: a copy without credentials, with the story before its message. As text, it is the report.
 *
 * @param {string} story @param {unknown} error @param {string} [advice]
 */
function loggedError(story, error, advice = '') {
  const copy = tried(() => copyOf(error, new Set())) ?? new Error(reportOf(error));
  const text = `${story}: ${reportOf(error)}${advice && `\n${advice}`}`;
  copy.message = `${story}: ${copy.message}${advice && `. ${advice}`}`;
  hide(copy, { toString: () => text, [inspect.custom]: () => text });
  return copy;
}

module.exports = { loggedError, reportOf };
