'use strict';
// The fence of what lives in Redis: the core's Lua text, where its register is, and a way to run a script behind it.

const { configError } = require('../common/error.js');
const { shown } = require('../common/values.js');
const { withTexts } = require('./texts.js');
const { print, refusal } = require('./token.js');

/** `lua` is put before a script that writes. */
const texts = withTexts({}, { lua: 'redis' });

/** The register of a resource, on the same hash slot as the key that the resource is called by. */
function key(resource) {
  const tag = /^[^{]*\{([^}]*)\}/.exec(resource)?.[1];
  if (typeof resource === 'string' && resource !== '') {
    if (tag) return `${resource}:interrex:fence`;
    if (!resource.includes('}')) return `{${resource}}:interrex:fence`;
  }
  throw configError(
    `the resource is ${shown(resource)}: it must be a Redis key, and one with a } needs a hash tag, {…}`,
  );
}

/** A script that does nothing when the fence refuses. */
function before(script) {
  // What says how a script is to be run stays its first line.
  const [first] = /^#!.*\n/.exec(script) ?? [''];
  return `${first}${texts.lua}${script.slice(first.length)}`;
}

/** Runs a script behind the fence, by a client of ioredis or of node-redis; without one the fence is raised, no more. */
async function run(client, { resource, token, script = '', keys = [], args = [] }) {
  const allKeys = [...keys, key(resource)];
  const allArgs = [...args, print(token)].map(String);
  const text = before(script);
  try {
    if (typeof client.defineCommand === 'function') {
      return await client.eval(text, allKeys.length, ...allKeys, ...allArgs);
    }
    return await client.eval(text, { keys: allKeys, arguments: allArgs });
  } catch (error) {
    throw refusal(error);
  }
}

module.exports = withTexts({ key, before, run }, { lua: 'redis' });
