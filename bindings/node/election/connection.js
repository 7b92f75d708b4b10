'use strict';
// The settings of a connection as ioredis, Bull and BullMQ take them, as a URL of ours. What they say of where the server is
// and who connects is kept; the rest is about the way in which ioredis works, and no matter of an election. What would lead
// elsewhere and can't be followed is refused by its name.

const { pathToFileURL } = require('node:url');
const native = require('../native/native.js');
const { InterrexError, configError } = require('../common/error.js');
const { authorityOf, clusterUrl, sentinelUrl, wholeNumber } = require('./hosts.js');
const { asBoolean, asName, asText, converted } = require('../common/settings.js');
const { checkPresent, checkType, shown } = require('../common/values.js');

const PLACE = ['host', 'path', 'url', 'sentinels', 'nodes'];
const SETTINGS = [
  ...PLACE,
  'port',
  'username',
  'password',
  'db',
  'family',
  'tls',
  'keyPrefix',
  'name',
];

/** The option `tls` with its strings converted. The core restores PEM text and paths. */
function asTls(tls) {
  const isObject = typeof tls === 'object' && tls !== null && !Array.isArray(tls);
  return isObject ? converted(tls, { rejectUnauthorized: asBoolean }) : asBoolean(tls);
}

/** Only its truth counts, so a string that is no boolean would switch it on. */
const switchOf = (option) => (given) => {
  const value = asBoolean(given);
  if (typeof value === 'string') checkType(option, value, 'flag');
  return value;
};

// Hosts and numbers are read where they are checked.
const READERS = {
  username: asName,
  password: asName,
  sentinelUsername: asName,
  sentinelPassword: asName,
  name: asText,
  path: asText,
  role: asText,
  tls: asTls,
  sentinelTLS: switchOf('redis.sentinelTLS'),
  enableTLSForSentinelMode: switchOf('redis.enableTLSForSentinelMode'),
};

/** What a client was made with. The client itself is asked nothing, and not kept. */
function ofClient(client) {
  if (client.isCluster === true && Array.isArray(client.startupNodes)) {
    const { redisOptions, keyPrefix, natMap } = client.options;
    return ofNodes({ ...redisOptions, keyPrefix, natMap, nodes: client.startupNodes });
  }
  if (typeof client.defineCommand === 'function' && client.options) return { ...client.options };
  throw configError(
    'redis is a client, but not an ioredis client: give {host, port, username, password, db}, or a URL as url',
    'redis',
  );
}

/** What ioredis reads from a URL; it goes before what stands beside it. */
function ofUrl({ url: given, ...beside }, option = 'redis.url') {
  const url = asText(given);
  checkPresent(option, url);
  try {
    const { protocol, hostname, port, username, password, pathname, searchParams } = new URL(url);
    if (!/^rediss?:$/.test(protocol)) throw new TypeError('of another kind');
    // After a raw '/', '?' or '#' in a password, its pieces would be read as the host and the database.
    if (/\/\/[^/?#]*[/?#].*@/s.test(`${url}`.replace(/[?&]\w+=[^&]*/g, '?')))
      throw new TypeError('not encoded');
    const read = {
      host: decodeURIComponent(hostname),
      port,
      username: decodeURIComponent(username),
      password: decodeURIComponent(password),
      db: pathname.slice(1),
      tls: protocol === 'rediss:' && !asTls(beside.tls),
    };
    const said = Object.entries(read).filter(([, value]) => value);
    return { host: 'localhost', ...beside, ...Object.fromEntries([...searchParams, ...said]) };
  } catch {
    throw configError(
      `${option} (***) must be redis://[username:password@]host[:port][/db], with a percent-encoded password; a URL of another kind is given as url`,
      option,
    );
  }
}

/** ioredis takes a port or a URL for a node, too; what the first says of who connects, and how, goes before the rest. */
function ofNodes({ nodes, ...beside }) {
  if (!Array.isArray(nodes)) return { ...beside, nodes };
  const list = nodes.map(asText).map((node, i) => {
    if (typeof node === 'number') return { port: node };
    if (typeof node !== 'string') return node;
    return ofUrl({ url: node.includes('://') ? node : `redis://${node}` }, `redis.nodes[${i}]`);
  });
  const { username, password, tls } = list[0] ?? {};
  const said = Object.entries({ username, password, tls }).filter(([, value]) => value);
  return { ...beside, ...Object.fromEntries(said), nodes: list };
}

/** An unknown setting may be the misspelt name of one that counts, or say where the server is in words of its own. */
function checkNames(settings) {
  const isPlaced = PLACE.some((name) => name in settings);
  for (const name of Object.keys(settings)) {
    if (SETTINGS.includes(name)) continue;
    const meant = native.nearest(name, SETTINGS);
    if (meant !== null && !name.startsWith('sentinel'))
      throw configError(
        `redis.${name} is not an option: did you mean "redis.${meant}"?`,
        `redis.${name}`,
      );
    if (!isPlaced) {
      throw configError(
        `redis.${name} does not identify the server, and redis.host is missing: set it, even if it is 'localhost'`,
      );
    }
  }
}

function unwrapped(given) {
  checkPresent('redis', given);
  if (typeof given !== 'object' || Array.isArray(given)) {
    throw configError(
      `redis is ${shown(given)}: it must be an object {host, port, username, password, db}; a URL is given as url`,
      'redis',
    );
  }
  if (typeof given.duplicate === 'function') return ofClient(given);
  // What a queue of BullMQ or of Bull takes, BullModule.forRoot() as well.
  for (const name of ['connection', 'redis']) if (name in given) return unwrapped(given[name]);
  checkNames(given);
  if ('url' in given) return ofUrl(given);
  return given.nodes ? ofNodes(given) : given;
}

const settingsOf = (given) => converted(unwrapped(given), READERS);

/** What can't be honoured. */
function checkSupported({ sentinels, role: preferred, natMap, Connector, keyPrefix }, namespace) {
  const unsupported = [
    [sentinels && preferred === 'slave', 'role', 'elections always use the primary'],
    [natMap, 'natMap', 'Interrex connects to the address as given'],
    [Connector, 'Connector', 'Interrex opens its own connections'],
  ].find(([value]) => value !== undefined && value !== null && value !== false);
  if (unsupported) {
    const [, name, why] = unsupported;
    throw new InterrexError(`redis.${name} is not supported: ${why}`, 'UNSUPPORTED');
  }
  if (keyPrefix && namespace === undefined) {
    throw configError(
      `redis.keyPrefix is ${shown(keyPrefix)}, which does not apply to an election's keys: set their prefix with the ` +
        'option namespace, the same for all members. "interrex" is the default',
      'redis.keyPrefix',
    );
  }
}

function credentialsOf({ username, password }) {
  if (username != null) checkType('redis.username', username, 'text');
  if (password != null && (typeof password !== 'string' || password.includes('\0'))) {
    throw configError('redis.password (***) must be a string without zero bytes', 'redis.password');
  }
  if (username && !password) throw configError('redis.username is given without redis.password');
  return password ? `${encodeURIComponent(username ?? '')}:${encodeURIComponent(password)}@` : '';
}

/** What these settings say of TLS: true, or the options of tls.connect(); null where it is plain. */
function tlsOf(given) {
  const { sentinels, enableTLSForSentinelMode, tls } = settingsOf(given);
  return (!sentinels || enableTLSForSentinelMode) && tls ? tls : null;
}

/** The URL of the server that these settings lead to; `namespace` is the election's, if it was given. */
function redisUrl(given, namespace) {
  const settings = settingsOf(given);
  checkSupported(settings, namespace);
  const credentials = credentialsOf(settings);
  const db = wholeNumber('redis.db', settings.db ?? 0, [0, Infinity], ', 0 or more');
  if (settings.sentinels) return sentinelUrl(settings, credentials, db);
  if (settings.nodes) return clusterUrl(settings, credentials);
  if (settings.path) {
    checkType('redis.path', settings.path, 'text');
    const path = pathToFileURL(settings.path).pathname; // absolute, whatever it was
    return `redis+socket://${credentials}${path}?db=${db}`;
  }
  const authority = authorityOf('redis', settings, 6379);
  const family = wholeNumber('redis.family', settings.family ?? 0, [0, 6], ': 4, 6, or 0 for both');
  const scheme = settings.tls ? 'rediss' : 'redis';
  return `${scheme}://${credentials}${authority}/${db}${family ? `?family=${family}` : ''}`;
}

module.exports = { asTls, redisUrl, tlsOf };
