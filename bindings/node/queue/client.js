'use strict';
// A queue's Redis client whose adding scripts stand behind the fence: each is sent under another name, with the register
// and the leader's token beside its own keys and arguments. Everything else goes through as it is. It knows no queue:
// which scripts add, `fence` is told.

const { configError } = require('../common/error.js');
const { bindSocketTimeout } = require('../common/socket-timeout.js');
const fences = require('../fence/redis.js');
const { refusal } = require('../fence/token.js');
const { merging } = require('./burst.js');
const { commandOf } = require('./commands.js');
const { counted, telling } = require('./duplicates.js');
const { execute } = require('./execute.js');
const { sendAsOne } = require('./one-script.js');
const { Ticket } = require('./receipts.js');
const { scriptOf, scriptsIn } = require('./scripts.js');

/** Each register repeats the fence's text in a script, and its check for each job. */
const REGISTERS_MAX = 64;

/** The registers that an add has to pass. @param {string} resource @param {string[]} others */
function registersOf(resource, others) {
  const resources = new Set([resource, ...others]);
  if (resources.size > REGISTERS_MAX)
    throw configError(
      `these flows span ${resources.size} hash tags or prefixes, and one call can be fenced for ${REGISTERS_MAX}. Add them in several calls`,
    );
  return [...resources].map(fences.key);
}

/**
 * The client behind the fence. `given`: name -> { lua, numberOfKeys } of those that add. `stands(key)` gives the
 * resources and the token, as text, under which something is added whose first key that is, and the jobs of its call; or it throws.
 */
function fence(client, given, stands) {
  const scripts = new Map(
    [...given].map(([name, it]) => [name, { ...it, lua: telling(name, it.lua) }]),
  );
  bindSocketTimeout(client);
  const commands = []; // by the number of registers, and by name
  // All at once, because a transaction knows only the commands that were defined before it began.
  const define = (count) => {
    commands[count] = new Map();
    for (const [name, script] of scripts)
      commands[count].set(name, commandOf(client, script, count));
  };
  define(1);

  let last = {};
  const addOf = (name, args, home = args[0]) => {
    const { resource, token, others, jobs } = stands(home);
    if (resource !== last.resource || token !== last.token || others !== last.others) {
      last = { resource, token, others, registers: registersOf(resource, others ?? []) };
      if (!commands[last.registers.length]) define(last.registers.length);
    }
    return { name, args, proof: last, jobs };
  };
  // The command and its words.
  const behind = ({ name, args, proof: { registers } }, word) => {
    const words = args.toSpliced(scripts.get(name).numberOfKeys, 0, ...registers);
    words.push(word);
    return [commands[registers.length].get(name), words];
  };
  const sendAlone = async (add) => {
    const ticket = new Ticket(add.proof);
    try {
      const [command, words] = behind(add, ticket.word());
      return await (client.runCommand ? client.runCommand(command, words) : client[command](words));
    } catch (error) {
      throw refusal(error);
    } finally {
      ticket.end();
    }
  };
  const asOne = (adds) => sendAsOne(client, scripts, adds);
  const sendAdd = merging(client, sendAlone, asOne);
  const send = (name, args) => {
    try {
      const add = addOf(name, args);
      return sendAdd(add).then((reply) => counted(reply, add.jobs));
    } catch (error) {
      return Promise.reject(error);
    }
  };
  const parts = { scripts, addOf, behind, asOne };
  const own = {
    runCommand: (name, args) =>
      scripts.has(name) ? send(name, args) : client.runCommand(name, args),
    multi: (...args) => transaction(client, 'multi', args, parts),
    pipeline: (...args) => transaction(client, 'pipeline', args, parts),
  };
  return stand(client, (key) => {
    if (scripts.has(key)) return (...args) => send(key, args.flat());
    return Object.hasOwn(own, key) && key in client ? own[key] : undefined;
  });
}

/**
 * A transaction that is refused as a whole: all that it adds stands under the same registers. While it has nothing but adds, it
 * only collects them, so that they can go as one script. A pipeline that begins with an add becomes a transaction too.
 */
function transaction(client, kind, given, { scripts, addOf, behind, asOne }) {
  const adds = [];
  const calls = [];
  let commands, queue, failure, ticket;
  const run = (name, args) => {
    open();
    calls.push([name, args]);
    queue(name, args);
    return it;
  };
  // Its adds share a lane, so that a late copy is refused as a whole.
  const runAdd = (add) => run(...behind(add, (ticket ??= new Ticket(add.proof)).nextWord()));
  const open = () => {
    if (commands) return commands;
    commands = client[adds.length > 0 ? 'multi' : kind](...given);
    queue = scriptsIn(client, commands);
    for (const add of adds) runAdd(add);
    return commands;
  };
  // Not every queue waits for each of its commands: what is wrong with one is told at the end, and nothing is sent.
  const add = (name, args) => {
    try {
      const next = addOf(name, args, adds[0]?.args[0]);
      adds.push(next);
      if (commands) runAdd(next);
    } catch (error) {
      failure ??= error;
    }
    return it;
  };
  const send = async (args) => {
    if (failure) throw failure;
    if (adds.length === 0) return open().exec(...args);
    const sent = !commands && args.length === 0 && asOne(adds);
    const results = await (sent || execute(client, open(), calls, args));
    for (const result of results ?? []) {
      if (result[0]) throw result[0]; // not every queue looks at them
      result[1] = counted(result[1], adds[0].jobs);
    }
    return results;
  };
  const exec = (...args) =>
    send(args).finally(() => {
      ticket?.end();
      ticket = undefined;
    });
  // BullMQ awaits what each add returns, and compares it with 0.
  const own = { exec, then: undefined };
  if (client.runCommand)
    own.runCommand = (name, args) => (scripts.has(name) ? add : run)(name, args);
  const it = new Proxy(own, {
    get(_, key) {
      if (key in own || typeof key === 'symbol') return own[key];
      if (scripts.has(key)) return (...args) => add(key, args.flat());
      // A flow also calls scripts that add nothing, and Redis forgets those as well.
      if (scriptOf(client, key)) return (...args) => run(key, args.flat());
      const value = open()[key];
      if (typeof value !== 'function') return value;
      return (...args) => {
        const result = value.apply(commands, args);
        return result === commands ? it : result;
      };
    },
  });
  if (given.length > 0) open();
  return it;
}

/** Stands in for an object: `own(key)` or, where that is undefined, the object's, its methods called on itself. */
function stand(target, own) {
  const methods = new Map();
  const it = new Proxy(target, {
    get(_, key) {
      const mine = own(key);
      if (mine !== undefined) return mine;
      const value = Reflect.get(target, key, target);
      if (typeof value !== 'function' || key === 'constructor') return value;
      if (methods.get(key)?.of !== value) {
        const method = (...args) => {
          const result = value.apply(target, args);
          return result === target ? it : result;
        };
        methods.set(key, { of: value, method });
      }
      return methods.get(key).method;
    },
    set: (_, key, value) => Reflect.set(target, key, value, target),
  });
  return it;
}

module.exports = { fence };
