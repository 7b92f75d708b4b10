'use strict';
// Keeps the stop that follows SIGTERM from the application's own code. That code was written for a signal that ends the
// process, and would take a return for success or crash on an error. Leader work and the functions of locks are never
// halted, because the drain waits for them.

const { isMainThread } = require('node:worker_threads');
const native = require('../native/native.js');
const { InterrexError } = require('../common/error.js');
const { describeThrown } = require('../common/thrown.js');
const { hasRunningWork, openFrames } = require('./current.js');

/** @import { Frame } from './current.js' */

/** @param {Frame[]} [frames] - the caller's, if it is not running now */
function mustHalt(frames) {
  if (!isMainThread || !native.termination.hasBegun()) return false;
  return !(frames ?? openFrames()).some(({ isOpen }) => isOpen);
}

/** @returns {Promise<never>} */
const halt = () => new Promise(() => {});

/** @param {any} error @returns {Promise<never>} */
function haltOrThrow(error) {
  if (!mustHalt()) throw error;
  if (!(error instanceof InterrexError) && error?.name !== 'AbortError')
    process.emitWarning(`work failed after SIGTERM: ${describeThrown(error)[1]}`);
  return halt();
}

/** For a call that runs work, which may return early because of the stop. @template T @param {Promise<T>} call */
const halting = (call) => call.then((value) => (mustHalt() ? halt() : value), haltOrThrow);

/**
 * For a call that can be a step of other work, which no context need show: a held `lock()`, or a queue in the process. Its
 * result is withheld only if no work is left that could be waiting for it.
 *
 * @template T @param {Promise<T>} call
 */
const haltingLast = (call) =>
  call.then((value) => (mustHalt() && !hasRunningWork() ? halt() : value), haltOrThrow);

/** For a call that the stop can only fail. @template T @param {Promise<T>} call */
const haltingOnError = (call) => call.catch(haltOrThrow);

/**
 * As `haltingOnError(new Promise(executor))`, but it settles in the same turn.
 *
 * @template T @param {(resolve: (value: T) => void, reject: (error: unknown) => void) => void} executor
 * @returns {Promise<T>}
 */
function haltingPromise(executor) {
  const frames = openFrames();
  return new Promise((resolve, reject) => {
    /** @param {unknown} error */
    const fail = (error) => void (mustHalt(frames) || reject(error));
    try {
      executor(resolve, fail);
    } catch (error) {
      fail(error);
    }
  });
}

module.exports = { halt, halting, haltingLast, haltingOnError, haltingPromise, mustHalt };
