'use strict';
// Makes the trial's calls, judges what they throw, and knows which of them have not ended.

const fs = require('node:fs');
const { inspect } = require('node:util');
const { InterrexError } = require('interrex');
const { PlannedError } = require('./values.js');

/** V8's own complaints: the library has used a value that it should have checked. */
const ACCIDENT =
  /Cannot (read|set|destructure|convert|mix)|is not (a function|iterable)|Invalid (array|time|string)|call stack/;
/** A feed passes on the errors of its queue's client. */
const OF_THE_QUEUE = /Connection is closed|ECONN|EPIPE|retries/;

/** Unbuffered, because the process may exit or the worker be terminated at any moment. */
function say(line) {
  fs.writeSync(1, `${line.replaceAll('\n', ' | ').slice(0, 1500)}\n`);
}

function fail(text) {
  say(`FAILED ${text}`);
}

function isExpected(name, error) {
  // Callbacks also throw values that are no errors, and get them back.
  if (!(error instanceof Error) || error instanceof PlannedError) return true;
  if (error instanceof InterrexError) return Boolean(error.code);
  if (error instanceof TypeError || error instanceof RangeError)
    return !ACCIDENT.test(error.message);
  return name.startsWith('feed.') && OF_THE_QUEUE.test(error.message);
}

class Calls {
  count = 0;
  /** @type {Set<{ name: string }>} */
  #pending = new Set();

  /** Never throws or rejects. The result of a call that fails is undefined. */
  make(name, call) {
    this.count++;
    const judge = (error) => {
      if (!isExpected(name, error)) fail(`${name} threw ${inspect(error)}`);
    };
    let result;
    try {
      result = call();
    } catch (error) {
      return judge(error);
    }
    if (!(result instanceof Promise)) return result;
    const entry = { name };
    this.#pending.add(entry);
    return result.catch(judge).finally(() => this.#pending.delete(entry));
  }

  /** The names of the calls that have not ended. */
  pending() {
    return [...new Set(Array.from(this.#pending, ({ name }) => name))].sort();
  }
}

module.exports = { Calls, fail, say };
