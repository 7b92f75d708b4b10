'use strict';
// lead() and tryLead(): run a function under leadership; lead() as often as leadership is lost under it, and gives
// leadership up when the function is done. The function counts as work, so that a graceful end waits for it; whether and
// when leadership ends is the core's alone.

const { types } = require('node:util');
const { argumentError, checkWaiting } = require('../common/arguments.js');
const { frameOf, mayHaveQuit, noteWatchingDrain, runIn, supervisedFrame } = require('./current.js');
const { InterrexError, tell } = require('../common/error.js');
const { halting, mustHalt } = require('./halting.js');
const { failure, isInterruption, lateFailure } = require('./interruption.js');
const { isUnstarted } = require('../election/life.js');
const { asBoolean } = require('../common/settings.js');
const { abortedOr, onAbort } = require('../common/signals.js');
const { readProgressTimeout } = require('./supervisor.js');
const { shown } = require('../common/values.js');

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
  return checkResult(await runIn(frame, fn, argument));
}

function checkResult(value) {
  if (!isLazy(value)) return value;
  throw argumentError(
    'the function returned a generator, an async iterable, a stream or an observable, whose work would run after ' +
      'leadership ends: consume it inside the function (for await, pipeline() of node:stream/promises, ' +
      'lastValueFrom()), and return the result',
    'ERR_INVALID_RETURN_VALUE',
  );
}

function lead(election, work, fn, options) {
  checkFunction(fn, 'lead');
  checkWaiting(options, 'lead');
  const { signal } = options;
  const keep = asBoolean(options.keep);
  if (keep !== undefined && typeof keep !== 'boolean')
    throw argumentError(
      `keep is ${shown(keep)}: it must be true or false`,
      'ERR_INVALID_ARG_VALUE',
    );
  const progressTimeout = readProgressTimeout(options.progressTimeout);
  const withdraw = work.declare();
  const result = progressTimeout
    ? runSupervised(election, work, fn, { signal, keep, progressTimeout })
    : run(election, work, (leadership) => outcomeOf(fn, leadership), { signal, keep });
  result.then(withdraw, withdraw);
  const promise = new Promise((resolve, reject) => {
    halting(result).then(resolve, (error) => {
      // stop() is how a lead() without end ends: no unhandled rejection where nobody looks.
      if (error instanceof InterrexError && error.code === 'STOPPED') promise.catch(() => {});
      reject(error);
      if (isUnstarted(error)) tell(election, 'warning', error);
    });
  });
  return promise;
}

// How one call ended: `hasFailed`, the value or error as `result`, and whether the function could know of a drain.
async function outcomeOf(fn, leadership, onProgress) {
  const frame = onProgress ? supervisedFrame(leadership, onProgress) : frameOf(leadership);
  try {
    return { result: await settle(fn, leadership, frame), isAware: mayHaveQuit(frame) };
  } catch (error) {
    return { result: error, hasFailed: true, isAware: isInterruption(error, leadership) };
  }
}

// `call` resolves with an outcome, or with null if there is none under that leadership.
async function run(election, work, call, { signal, keep }) {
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
    const outcome = await call(leadership);
    signal?.removeEventListener('abort', abort);
    // Before the work ends: draining is over then. A function that stops for a preemption has not finished.
    const isCutShort =
      outcome?.isAware && !election.isLeader() && !work.wasEndedByCaller(leadership);
    const lost = !leadership.check() || isCutShort;
    const warning = outcome?.hasFailed && lateFailure('lead()', outcome.result, leadership, signal);
    work.end();
    if (warning && (lost || signal?.aborted)) {
      work.onError(outcome.result, 'leader', election.toJSON().name);
      queueMicrotask(() => tell(election, 'warning', warning));
    }
    if (signal?.aborted) {
      await resigning;
      throw signal.reason;
    }
    if (outcome === null) await new Promise((resolve) => onAbort(leadership.signal, resolve));
    if (outcome === null || lost) continue; // what it gave or threw after that is void
    if (!keep && outcome.hasFailed && work.hasRunningJobs()) work.resign({ afterJobs: true });
    else if (!keep) await resign(election, leadership);
    if (outcome.hasFailed) throw outcome.result;
    return outcome.result;
  }
}

// The supervisor restarts only calls that it has aborted. Any other call's result or error is that of lead().
async function runSupervised(election, work, fn, options) {
  const { signal, progressTimeout } = options;
  let outcome = null;
  const supervisor = work.supervisor(
    { progressTimeout },
    {
      name: 'the function of lead()',
      async call(leadership, onProgress) {
        if (signal?.aborted) return;
        const ended = await outcomeOf(fn, leadership, onProgress);
        if (!leadership.signal.aborted) outcome = ended;
        else if (ended.hasFailed && ended.result !== signal?.reason) throw ended.result;
      },
      noteWorking: (isWorking) => work.noteWorking('', isWorking),
      report({ kind, error }) {
        work.onError(error, 'leader', election.toJSON().name);
        const story = 'the function of lead() was interrupted and then failed';
        tell(election, 'warning', kind === 'error' ? failure(story, error, 'NOT_LEADER') : error);
      },
    },
  );
  // A call that outlives its leadership is not awaited here: the next leadership gives up if it has still not returned.
  const call = async (leadership) => {
    outcome = null;
    await abortedOr(leadership.signal, supervisor.supervise(leadership));
    return outcome;
  };
  try {
    return await run(election, work, call, options);
  } finally {
    await supervisor.finished();
  }
}

// Resigns; where leadership is being given up already, or is gone, waits for its end.
async function resign(election, leadership) {
  if (mustHalt()) return; // resign() would never settle, and a failure of the function would go unreported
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
    noteWatchingDrain();
    return null;
  }
  try {
    return { value: await settle(fn, leadership) };
  } finally {
    work.end();
  }
}

module.exports = { lead, tryLead, checkFunction, checkResult, settle };
