'use strict';
// Sends several adds as one call of core/fence/queue_bulk.lua. That is as atomic as a transaction and much cheaper, and the
// client itself recovers from NOSCRIPT and READONLY.

const { withTexts } = require('../fence/texts.js');
const { refusal } = require('../fence/token.js');
const { LARGE } = require('./bulk.js');
const { commandOf } = require('./commands.js');
const { pack } = require('./pack.js');
const { Ticket } = require('./receipts.js');

/** @import { Script } from './scripts.js' */
/** @typedef {{ registers: string[], token: string }} Proof */
/** @typedef {{ name: string, args: any[], proof: Proof }} Add A call of one of the library's scripts. */

const texts = withTexts({}, { lua: 'queue_bulk' });
/** Far below the size of a request at which Redis closes the connection. */
const BYTES_MAX = 64 * 1024 * 1024;
/** @type {WeakMap<object, Map<string, string>>} The commands that are defined on each client, by their scripts' names. */
const defined = new WeakMap();

/** Named as that of ioredis, with which an add of its own would have failed. */
class ReplyError extends Error {
  /** @override */
  name = 'ReplyError';
}

/** The Lua that makes a library's scripts callable. @param {Script[]} scripts */
function addersOf(scripts) {
  const functions = scripts.map(
    (it) => `{${it.numberOfKeys}, function(KEYS, ARGV)\n${it.lua}\nend}`,
  );
  return `local ADDERS = {${functions}}\n`;
}

/** @param {any} client @param {Map<string, Script>} scripts @param {string[]} names @param {number} keyCount */
function bulkCommandOf(client, scripts, names, keyCount) {
  return defined.getOrInsert(client, new Map()).getOrInsertComputed(String(names), () => {
    const adders = addersOf(names.flatMap((name) => scripts.get(name) ?? []));
    return commandOf(client, { lua: adders + texts.lua, numberOfKeys: keyCount }, 1);
  });
}

/**
 * The keys of each script. Null if one call will not do: a flow may span queues, and Redis answers other clients with BUSY
 * during a long script.
 *
 * @param {Map<string, Script>} scripts @param {Add[]} adds
 */
function keysByScript(scripts, adds) {
  if (adds.length === 0 || adds.length > LARGE) return null;
  const { registers, token } = adds[0].proof;
  /** @type {Map<string, unknown[]>} */
  const found = new Map();
  let bytes = 0;
  for (const { name, args, proof } of adds) {
    const keys = found.get(name);
    if (!keys) found.set(name, args.slice(0, scripts.get(name)?.numberOfKeys));
    else if (keys.some((key, index) => key !== args[index])) return null;
    for (const argument of args) bytes += argument?.length ?? 0;
    const isSame = proof.registers.length === 1 && proof.registers[0] === registers[0];
    if (!isSame || proof.token !== token || bytes > BYTES_MAX) return null;
  }
  return found;
}

/**
 * Resolves with each add's error and reply, as a transaction does. Null if one call will not do.
 *
 * @param {any} client @param {Map<string, Script>} scripts @param {Add[]} adds
 * @returns {Promise<[Error | null, unknown][]> | null}
 */
function sendAsOne(client, scripts, adds) {
  const keys = keysByScript(scripts, adds);
  if (!keys) return null;
  const names = [...keys.keys()].sort(); // Redis keeps each text for good
  const words = names.flatMap((name) => keys.get(name));
  const keyCount = words.length;
  const lists = adds.map(({ name, args }) => [
    ...args.slice(keys.get(name)?.length),
    names.indexOf(name) + 1,
  ]);
  const { proof } = adds[0];
  return resultsOf(new Ticket(proof), (receipt) => {
    const command = bulkCommandOf(client, scripts, names, keyCount);
    words.push(proof.registers[0], pack(lists), receipt);
    return client.runCommand ? client.runCommand(command, words) : client[command](words);
  });
}

/** @param {Ticket} ticket @param {(receipt: string) => Promise<[unknown[], number[]]>} send */
async function resultsOf(ticket, send) {
  try {
    const [replies, failed] = await send(ticket.word());
    /** @type {[Error | null, unknown][]} */
    const results = replies.map((reply) => [null, reply]);
    for (const job of failed) results[job - 1] = [new ReplyError(String(replies[job - 1])), null];
    return results;
  } catch (error) {
    // ioredis attaches the command, and a log would then show the data of every job.
    Reflect.deleteProperty(Object(error), 'command');
    throw refusal(error);
  } finally {
    ticket.end();
  }
}

module.exports = { addersOf, sendAsOne };
