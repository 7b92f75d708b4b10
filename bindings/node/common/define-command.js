'use strict';
// Defines a script on an application's Redis client that is already in use.

/**
 * With `enableAutoPipelining`, ioredis's next call joins a pipeline that may be open already. That one knows only earlier
 * scripts, and a call of another would end the process.
 *
 * @param {any} client @param {string} name @param {{ lua: string, numberOfKeys?: number }} script
 */
function defineCommand(client, name, script) {
  client.defineCommand(name, script);
  for (const pipeline of client._autoPipelines?.values() ?? [])
    pipeline.defineCommand(name, script);
}

module.exports = { defineCommand };
