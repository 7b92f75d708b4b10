'use strict';
// A queue's Redis client whose adding scripts stand behind the fence: each is sent under another name, with the register
// and the leader's token beside its own keys and arguments. Everything else goes through as it is. It knows no queue:
// which scripts add, `fence` is told.

const { bindSocketTimeout } = require('../common/socket-timeout.js');
const fences = require('../fence/redis.js');
const { refusal } = require('../fence/token.js');
const { execute } = require('./execute.js');
const { scriptOf, scriptsIn } = require('./scripts.js');

/** What a fenced client sends in place of an adding script. */
const SUFFIX = ':fenced';

/**
 * The client behind the fence. `scripts`: name -> { lua, numberOfKeys } of those that add. `stands(key)` gives the
 * resource and the token, as text, under which something is added whose first key that is; or it throws.
 */
function fence(client, scripts, stands) {
  bindSocketTimeout(client);
  for (const [name, { lua, numberOfKeys }] of scripts) {
    client.defineCommand(name + SUFFIX, {
      lua: fences.before(lua),
      numberOfKeys: numberOfKeys + 1,
    });
  }

  // The keys, the register, the arguments, the token.
  const behind = (name, args, home = args[0]) => {
    const { numberOfKeys } = scripts.get(name);
    const { resource, token } = stands(home);
    const keys = args.slice(0, numberOfKeys);
    return [...keys, fences.key(resource), ...args.slice(numberOfKeys), token];
  };

  const call = async (name, run) => {
    try {
      return await run(name + SUFFIX);
    } catch (error) {
      throw refusal(error);
    }
  };
  const own = {
    runCommand: (name, args) =>
      scripts.has(name)
        ? call(name, (fenced) => client.runCommand(fenced, behind(name, args)))
        : client.runCommand(name, args),
    multi: (...args) => transaction(client, client.multi(...args), scripts, behind),
    // All or nothing: of many jobs none is added once a later leader has written.
    pipeline: (...args) => transaction(client, client.multi(...args), scripts, behind),
  };
  return stand(client, (key) => {
    if (scripts.has(key)) {
      return (...args) => call(key, (fenced) => client[fenced](behind(key, args.flat())));
    }
    return key in client ? own[key] : undefined;
  });
}

/** A transaction that is refused as a whole: all that it adds stands under one register. */
function transaction(client, commands, scripts, behind) {
  const send = scriptsIn(client, commands);
  const calls = [];
  let home;
  let adds = false;
  let failure;
  const run = (name, args) => {
    calls.push([name, args]);
    send(name, args);
    return it;
  };
  // Not every queue waits for each of its commands: what is wrong with one is told at the end, and nothing is sent.
  const add = (name, args) => {
    adds = true;
    home ??= args[0];
    try {
      run(name + SUFFIX, behind(name, args, home));
    } catch (error) {
      failure ??= error;
    }
    return it;
  };
  const it = stand(commands, (key) => {
    if (scripts.has(key)) return (...args) => add(key, args.flat());
    // A flow also calls scripts that add nothing, and Redis forgets those as well.
    if (scriptOf(client, key)) return (...args) => run(key, args.flat());
    if (key === 'runCommand' && key in commands)
      return (name, args) => (scripts.has(name) ? add(name, args) : run(name, args));
    if (key === 'exec') {
      return async (...args) => {
        if (failure) throw failure;
        return adds ? execute(client, commands, calls, args) : commands.exec(...args);
      };
    }
    return undefined;
  });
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
