'use strict';
// What all sources share: a bounded wait, and the call of the application's `toJobs`. Nothing here retries, because the feed does.

const { clearTimeout, setTimeout } = require('node:timers'); // taken now, before a test fakes them
const { refusal } = require('../common/arguments.js');
const { InterrexError } = require('../common/error.js');
const { failure } = require('../supervision/interruption.js');
const { onAbort } = require('../common/signals.js');

/** @import { FeedContext, FeedJob, FeedPosition } from '../feed/types.js' */

const ANSWER_MS = 10_000;
const TO_JOBS_MS = 30_000;
/** An idle source asks its server this often, and then reports progress. */
const IDLE_MS = 1000;

/**
 * Rejects at the abort or the time limit. The request itself goes on, so the caller must close its connection.
 *
 * @template T @param {PromiseLike<T>} request @param {string} who @param {AbortSignal} signal @returns {Promise<T>}
 */
function bounded(request, who, signal, ms = ANSWER_MS) {
  /** @type {NodeJS.Timeout} */
  let timer;
  let forget = () => {};
  return new Promise((resolve, reject) => {
    request.then(resolve, reject);
    signal.throwIfAborted();
    const text = `${who} did not answer for ${ms / 1000} s`;
    timer = setTimeout(() => reject(new InterrexError(text, 'TIMEOUT')), ms);
    forget = onAbort(signal, () => reject(signal.reason));
  }).finally(() => {
    clearTimeout(timer);
    forget();
  });
}

/** @param {unknown} toJobs */
function checkToJobs(toJobs) {
  if (typeof toJobs !== 'function')
    throw refusal('toJobs', toJobs, "a function that returns an array of an event's jobs", '');
}

/** @param {FeedContext<any>} context */
function checkContext(context) {
  if (!context?.signal || !context.leadership)
    throw refusal("the source's argument", context, 'the whole context that the feed gave you', '');
}

/**
 * @template Event
 * @param {(event: Event) => readonly FeedJob[] | PromiseLike<readonly FeedJob[]>} toJobs
 * @param {Event} event @param {FeedPosition} position @param {AbortSignal} signal
 */
async function jobsOf(toJobs, event, position, signal) {
  try {
    const result = toJobs(event);
    if (Array.isArray(result)) return /** @type {readonly FeedJob[]} */ (result);
    const jobs = await bounded(Promise.resolve(result), 'it', signal, TO_JOBS_MS);
    if (Array.isArray(jobs)) return /** @type {readonly FeedJob[]} */ (jobs);
    // Only the type is named, because the message is published and the value may be private.
    throw new TypeError(
      `its result is of type ${typeof jobs}: return an array, which may be empty`,
    );
  } catch (error) {
    signal.throwIfAborted();
    throw Object.assign(failure('toJobs failed', error), { feedPosition: position });
  }
}

module.exports = { ANSWER_MS, IDLE_MS, bounded, checkContext, checkToJobs, jobsOf };
