'use strict';
// Flags in Redis's script cache. It is the only state that all clients of a server share, whatever their prefix, database
// and key permissions, and EVAL and EVALSHA are commands that every queue needs anyway. A flag is a script that does nothing.
// Python sets and reads the same flags, so their text must never change.

const { createHash } = require('node:crypto');

/** @param {string} text */
const sha1 = (text) => createHash('sha1').update(text).digest('hex');

/** @param {string} flag */
const scriptOf = (flag) => `return 1 -- interrex ${sha1(flag)}`;

/** @typedef {(...words: string[]) => Promise<unknown>} Send */

/**
 * One function for each primary. They bypass BullMQ's adapters, which answer NOSCRIPT by loading the script.
 *
 * @param {any} client
 * @returns {Send[]} none for a client that is neither ioredis nor node-redis
 */
function primariesOf(client) {
  if (typeof client.call === 'function') {
    /** @type {any[]} */
    const nodes = client.isCluster ? client.nodes('master') : [client];
    return nodes.map((node) => node.call.bind(node));
  }
  if (client.isCluster || typeof client.raw?.sendCommand !== 'function') return [];
  return [(...words) => client.raw.sendCommand(words)];
}

/** @param {any} client @param {string} flag */
async function setFlag(client, flag) {
  await Promise.all(primariesOf(client).map((send) => send('EVAL', scriptOf(flag), '0')));
}

/** @param {any} client @param {string} flag */
async function hasFlag(client, flag) {
  for (const send of primariesOf(client)) {
    try {
      await send('EVALSHA', sha1(scriptOf(flag)), '0');
      return true;
    } catch (error) {
      if (!String(error).includes('NOSCRIPT')) throw error;
    }
  }
  return false;
}

module.exports = { setFlag, hasFlag };
