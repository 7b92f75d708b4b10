'use strict';
// runNow(): a call to the leader, which a scheduler there answers as soon as the run has started.

const { isDate } = require('node:util').types;
const { checkName, checkOptions, refusal } = require('../common/arguments.js');
const { outsideWork } = require('../supervision/current.js');
const { InterrexError } = require('../common/error.js');
const { asNumber } = require('../common/settings.js');
const { shown } = require('../common/values.js');

/** @import { Election, RunNowOptions } from '../index.js' */
/**
 * @typedef {(signal: AbortSignal, onStart: () => void, tick?: number) => Promise<unknown>} Start - settles when the run is over
 * @typedef {(job: string) => Start | undefined} Find
 */

const RUN_NOW = 'interrex:run'; // IRX_RUN_NOW
/** Before a poll's name. The bare name is the poll's only if no job has it. */
const POLL_PREFIX = 'poll:';
/** A method of an election, for our own schedulers, which may use another copy of this package. It takes a Find. */
const OFFER_JOBS = Symbol.for('interrex.offerJobs');
/** On a handler's error: nothing was done, so the call goes to the next leader. */
const NOT_STARTED = Symbol('interrex.notStarted');
/** On a handler: what answers in its place on a member that only stands for another instance. */
const AS_RIVAL = Symbol('interrex.asRival');

const TICK_RULE = 'a Date or Unix milliseconds, in the past';
const isTick = (/** @type {unknown} */ tick) => Number.isSafeInteger(tick) && Number(tick) >= 0;
/** From 2001 to 2286. Smaller ticks are common under a test's fake clock. */
const isUnixSeconds = (/** @type {number} */ tick) => tick >= 1e9 && tick < 1e10;

/** @type {WeakMap<Election, Find[]>} */
const offered = new WeakMap();

/** @param {Election} election @param {string} job @param {RunNowOptions} options */
async function runNow(election, job, options) {
  checkName('the job name', job);
  if (isDate(options)) throw refusal('the second argument', options, '{ tick: date }', 'object');
  checkOptions(options, 'runNow', ['timeout', 'signal', 'tick']);
  const { tick: given, ...call } = options;
  const tick = isDate(given) ? given.getTime() : asNumber(given);
  if (given !== undefined && !isTick(tick)) throw refusal('tick', tick, TICK_RULE, 'number');
  if (!isDate(given) && isUnixSeconds(Number(tick)))
    throw refusal('tick', tick, 'in Unix milliseconds, not seconds', 'number');
  await election.ask(RUN_NOW, tick === undefined ? job : { job, tick: Number(tick) }, call);
}

/** @param {Find[]} finders @param {unknown} data - the call's @returns {Start} */
function startOf(finders, data) {
  const { job = data, tick } = Object(data);
  if (tick !== undefined && !(isTick(tick) && tick <= Date.now())) {
    const story = `job ${shown(job)} was not started: tick is ${shown(tick)}: it must be in the past`;
    throw new InterrexError(story, 'CONFIG');
  }
  for (const name of typeof job === 'string' ? [job, POLL_PREFIX + job] : [])
    for (const find of finders) {
      const start = find(name);
      if (start) return (signal, onStart) => start(signal, onStart, tick);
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

module.exports = { AS_RIVAL, NOT_STARTED, OFFER_JOBS, POLL_PREFIX, RUN_NOW, offerJobs, runNow };
