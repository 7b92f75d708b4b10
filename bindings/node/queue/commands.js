'use strict';
// Defines an adding script on a client, behind its receipt and its fences. A client that has the command keeps it, because ioredis
// sends a script's whole text after each definition, and an application may open a queue on that client for each job.

const { hash } = require('node:crypto');
const { defineCommand } = require('../common/define-command.js');
const fences = require('../fence/redis.js');
const { withTexts } = require('../fence/texts.js');

/** @import { Script } from './scripts.js' */

const texts = withTexts({}, { lua: 'queue_receipt' });
/** @type {Map<string, (Script & { name: string })[]>} By the script's text, and by the number of registers. */
const built = new Map();

/** @param {Script} script @param {number} registers */
function build({ lua: text, numberOfKeys }, registers) {
  for (let left = registers; left > 0; left--) text = fences.before(text);
  const lua = texts.lua.replace('{registers}', String(registers)).replace('{script}', () => text);
  return { name: `interrex:${hash('sha1', lua)}`, lua, numberOfKeys: numberOfKeys + registers };
}

/**
 * Returns the command's name. It takes the script's keys, the registers, the script's arguments, and a word of the call's ticket.
 *
 * @param {any} client @param {Script} script @param {number} registers
 */
function commandOf(client, script, registers) {
  const byCount = built.getOrInsert(script.lua, []);
  const { name, lua, numberOfKeys } = (byCount[registers] ??= build(script, registers));
  if (!client[name]) defineCommand(client, name, { lua, numberOfKeys });
  return name;
}

module.exports = { commandOf };
