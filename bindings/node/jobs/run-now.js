'use strict';
// runNow(): a call to the leader, which a scheduler there answers as soon as the run has started.

const { checkName, checkOptions } = require('../common/arguments.js');
const { outsideWork } = require('../supervision/current.js');
const { InterrexError } = require('../common/error.js');
const { shown } = require('../common/values.js');

/** @import { AskOptions, Election } from '../index.js' */
/**
 * @typedef {(signal: AbortSignal, onStart: () => void) => Promise<unknown>} Start - settles when the run is over
 * @typedef {(job: string) => Start | undefined} Find
 */

const RUN_NOW = 'interrex:run'; // IRX_RUN_NOW
/** A method of an election, for our own schedulers, which may use another copy of this package. It takes a Find. */
const OFFER_JOBS = Symbol.for('interrex.offerJobs');
/** On a handler's error: nothing was done, so the call goes to the next leader. */
const NOT_STARTED = Symbol('interrex.notStarted');
/** On a handler: what answers in its place on a member that only stands for another instance. */
const AS_RIVAL = Symbol('interrex.asRival');

/** @type {WeakMap<Election, Find[]>} */
const offered = new WeakMap();

/** @param {Election} election @param {string} job @param {AskOptions} options */
async function runNow(election, job, options) {
  checkName('the job name', job);
  checkOptions(options, 'runNow', ['timeout', 'signal']);
  await election.ask(RUN_NOW, job, options);
}

/** @param {Find[]} finders @param {unknown} job */
function startOf(finders, job) {
  for (const find of typeof job === 'string' ? finders : []) {
    const start = find(String(job));
    if (start) return start;
  }
  const story = `job ${shown(job)} was not started: the leader does not schedule it; use a name that the job ledger lists`;
  throw new InterrexError(story, 'NO_HANDLER');
}

/** @param {Start} start @param {AbortSignal} signal @returns {Promise<void>} */
function whenStarted(start, signal) {
  return new Promise((resolve, reject) => {
    const decline = () => reject(Object.assign(new Error('not started'), { [NOT_STARTED]: true }));
    /** @param {any} error */
    const fail = (error) =>
      ['NOT_LEADER', 'STOPPED'].includes(error?.code) ? decline() : reject(error);
    // The run outlasts the call.
    outsideWork(() => void start(signal, resolve).then(decline, fail));
  });
}

/** @param {Election} election @param {Find} find */
function offerJobs(election, find) {
  const finders = offered.get(election) ?? [];
  offered.set(election, finders);
  if (finders.push(find) > 1) return;
  /** @param {unknown} job @param {{ signal: AbortSignal }} context */
  const handler = (job, { signal }) => whenStarted(startOf(finders, job), signal);
  const asRival = (/** @type {unknown} */ job) => void startOf(finders, job);
  election.handle(RUN_NOW, Object.assign(handler, { [AS_RIVAL]: asRival }));
}

module.exports = { AS_RIVAL, NOT_STARTED, OFFER_JOBS, RUN_NOW, offerJobs, runNow };
