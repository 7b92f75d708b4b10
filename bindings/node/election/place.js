'use strict';
// Where an election is held: `url`, or `redis: {…}` as a URL. It decides nothing about URLs, which are the core's to
// read; it sees to it that a missing variable never becomes a place of its own.

const { redisUrl } = require('./connection.js');
const { configError } = require('../common/error.js');
const { asText } = require('../common/settings.js');
const { checkPresent } = require('../common/values.js');

/** The URL that the options name; null where they name none. */
function urlOf(options) {
  const hasUrl = 'url' in options;
  if (hasUrl && 'redis' in options)
    throw configError('url and redis are both given: give one of them', 'url');
  if ('redis' in options) return redisUrl(options.redis, options.namespace);
  if (!hasUrl) return null;
  const url = asText(options.url);
  checkPresent('url', url);
  if (url instanceof URL) return url.href;
  if (typeof url !== 'string' || url.includes('\0')) {
    throw configError('url must be a string without zero bytes, or a URL', 'url');
  }
  return url;
}

module.exports = { urlOf };
