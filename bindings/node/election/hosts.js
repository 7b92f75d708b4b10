'use strict';
// The hosts that settings of ioredis name, as a URL of ours has them: one server, the sentinels that know where the primary is,
// or the nodes of a cluster.

const { InterrexError, configError } = require('../common/error.js');
const { asNumber, asText } = require('../common/settings.js');
const { checkPresent, checkType, shown } = require('../common/values.js');

/** ioredis takes digits for a number. */
function wholeNumber(option, value, [least, most], rule) {
  const number = asNumber(value);
  if (Number.isInteger(number) && number >= least && number <= most) return number;
  throw configError(`${option} is ${shown(value)}: it must be a whole number${rule}`, option);
}

/** host:port */
function authorityOf(option, server, defaultPort) {
  if (typeof server !== 'object' || server === null)
    throw configError(`${option} is ${shown(server)}: it must be {host, port}`, option);
  const host = 'host' in server ? asText(server.host) : 'localhost';
  const { port } = server;
  checkPresent(`${option}.host`, host);
  checkType(`${option}.host`, host, 'text');
  if (/[/@,=]/.test(host)) {
    throw configError(
      `${option}.host is ${shown(host)}: it must be the name or address of a host; a URL is given as url`,
      `${option}.host`,
    );
  }
  const name = host.includes(':') ? `[${host.replace(/^\[|\]$/g, '')}]` : encodeURIComponent(host);
  return `${name}:${wholeNumber(`${option}.port`, port ?? defaultPort, [1, 65_535], ' from 1 to 65535')}`;
}

function authoritiesOf(option, servers, defaultPort) {
  if (Array.isArray(servers) && servers.length > 0)
    return servers.map((server, i) => authorityOf(`${option}[${i}]`, server, defaultPort)).join();
  throw configError(
    `${option} is ${shown(servers)}: it must be a non-empty list of {host, port}`,
    option,
  );
}

/** The sentinels, what they call the primary, and who asks them. ioredis reaches each of the two by TLS if it is told to. */
function sentinelUrl(settings, credentials, db) {
  const { sentinels, name, sentinelUsername, sentinelPassword, sentinelTLS } = settings;
  const isSealed = Boolean(settings.tls && settings.enableTLSForSentinelMode);
  if (isSealed !== Boolean(sentinelTLS)) {
    throw new InterrexError(
      'redis.sentinelTLS is for the sentinels, redis.tls with redis.enableTLSForSentinelMode for the primary: an election ' +
        'needs both, or none',
      'UNSUPPORTED',
    );
  }
  if (!name) {
    throw configError(
      'redis.name is missing: it is the name of the primary in Sentinel, such as "mymaster"',
      'redis.name',
    );
  }
  checkType('redis.name', name, 'text');
  const hosts = authoritiesOf('redis.sentinels', sentinels, 26_379);
  const own = { sentinel_username: sentinelUsername, sentinel_password: sentinelPassword };
  const said = Object.entries(own).filter(([, value]) => value);
  const query = said.map(([key, value]) => `${key}=${encodeURIComponent(value)}`).join('&');
  const scheme = isSealed ? 'rediss+sentinel' : 'redis+sentinel';
  return `${scheme}://${credentials}${hosts}/${encodeURIComponent(name)}/${db}${query && `?${query}`}`;
}

function clusterUrl({ nodes, tls }, credentials) {
  const hosts = authoritiesOf('redis.nodes', nodes, 6379);
  return `${tls ? 'rediss' : 'redis'}+cluster://${credentials}${hosts}`;
}

module.exports = { authorityOf, clusterUrl, sentinelUrl, wholeNumber };
