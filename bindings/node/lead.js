'use strict';
// lead() and tryLead(): run a function under leadership; lead() as often as leadership is lost under it, and gives
// leadership up when the function is done. The function counts as work, so that a graceful end waits for it; whether and
// when leadership ends is the core's alone.

const { types } = require('node:util');
const { argumentError, checkWaiting } = require('./arguments.js');
const { frameOf, noteAwareness, runIn } = require('./current.js');
const { InterrexError, tell } = require('./error.js');
const { lateFailure } = require('./interruption.js');
const { isUnstarted } = require('./life.js');
const { asSwitch } = require('./settings.js');
const { shown } = require('./values.js');

function checkFunction(fn, caller) {
  if (typeof fn !== 'function') throw argumentError(`${caller}() takes a function`);
  if (types.isGeneratorFunction(fn)) {
    throw argumentError(
      `${caller}() cannot take a generator function, whose work starts after the call: iterate over it with ` +
        'for await inside an async function',
    );
  }
}

// Whether its work begins, or goes on, when somebody takes it: a generator, an async iterable, a stream, an observable.
function isLazy(value) {
  if (value === null || typeof value !== 'object') return false;
  return (
    types.isGeneratorObject(value) ||
    typeof value[Symbol.asyncIterator] === 'function' ||
    typeof value.pipe === 'function'
  );
}

async function settle(fn, argument, frame = frameOf(argument)) {
  const value = await runIn(frame, () => fn(argument));
  if (!isLazy(value)) return value;
  throw argumentError(
    'the function returned a generator, an async iterable, a stream or an observable, whose work would run after ' +
      'leadership ends: consume it inside the function (for await, pipeline() of node:stream/promises, ' +
      'lastValueFrom()), and return the result',
    'ERR_INVALID_RETURN_VALUE',
  );
}

/** `begin` begins a piece of leader work: its leadership, or null; `end` ends one. */
function lead(election, work, fn, options) {
  checkFunction(fn, 'lead');
  checkWaiting(options, 'lead');
  const { signal } = options;
  const keep = asSwitch(options.keep);
  if (typeof keep === 'string')
    throw argumentError(
      `keep is ${shown(keep)}: it must be true or false`,
      'ERR_INVALID_ARG_VALUE',
    );
  const result = run(election, work, fn, signal, keep);
  const promise = new Promise((resolve, reject) => {
    result.then(resolve, (error) => {
      // stop() is how a lead() without end ends: no unhandled rejection where nobody looks.
      if (error instanceof InterrexError && error.code === 'STOPPED') promise.catch(() => {});
      reject(error);
      if (isUnstarted(error)) tell(election, 'warning', error);
    });
  });
  return promise;
}

async function run(election, work, fn, signal, keep) {
  for (;;) {
    await election.whenLeader({ signal });
    if (signal?.aborted) throw signal.reason; // on the way here, where it told nobody
    const leadership = work.begin();
    if (leadership === null) continue; // over already
    let resigning;
    const abort = () => {
      if (!keep) resigning = resign(election, leadership);
    };
    signal?.addEventListener('abort', abort, { once: true });
    let settled;
    let lost;
    let warning = null; // in case the caller does not get the error
    try {
      const value = await settle(fn, leadership);
      settled = () => value;
    } catch (error) {
      warning = lateFailure('lead()', error, leadership, signal);
      settled = () => {
        throw error;
      };
    } finally {
      signal?.removeEventListener('abort', abort);
      lost = !leadership.check(); // before the work ends: draining is over then
      work.end();
    }
    if (warning && (lost || signal?.aborted))
      queueMicrotask(() => tell(election, 'warning', warning));
    if (signal?.aborted) {
      await resigning;
      throw signal.reason;
    }
    if (lost) continue; // what it gave or threw after that is void
    if (!keep) await resign(election, leadership);
    return settled();
  }
}

// Resigns; where leadership is being given up already, or is gone, waits for its end.
async function resign(election, leadership) {
  try {
    await election.resign();
  } catch (error) {
    if (!(error instanceof InterrexError)) throw error;
    if (leadership.signal.aborted) return;
    await new Promise((resolve) =>
      leadership.signal.addEventListener('abort', resolve, { once: true }),
    );
  }
}

function tryLead(work, fn) {
  checkFunction(fn, 'tryLead');
  return attempt(work, fn);
}

async function attempt(work, fn) {
  const leadership = work.begin();
  if (leadership === null) {
    noteAwareness();
    return null;
  }
  try {
    return { value: await settle(fn, leadership) };
  } finally {
    work.end();
  }
}

module.exports = { lead, tryLead, checkFunction, settle };
