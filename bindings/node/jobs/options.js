'use strict';
// The one definition of a job's options, for runOnce(), every() and @interrex/nestjs. Their types are in job-types.d.ts.

const { argumentError, refusal } = require('../common/arguments.js');
const { asBoolean, asNumber, asText } = require('../common/settings.js');
const { Period } = require('./schedule/period.js');

/** @import { JobOption, JobPolicy } from '../internal.js' */
/** @import { Overlap } from '../index.js' */

const FROM_STRING = { boolean: asBoolean, number: asNumber, string: asText };

const ATTEMPTS_MAX = 1_000_000; // IRX_ATTEMPTS_MAX

/** @type {JobOption} */
const DURATION = {
  scope: 'run',
  type: 'number',
  unit: 'milliseconds',
  rule: 'a number of milliseconds above 0',
  accepts: (ms) => ms > 0,
};

/** @type {Record<string, JobOption>} */
const JOB_OPTIONS = {
  overlap: {
    scope: 'run',
    type: 'string',
    isNullable: true,
    manual: 'allow', // the scheduler's preference carries it: see manualOverlap
    rule: "'allow', 'skip' or 'wait'",
    accepts: (word) => ['allow', 'skip', 'wait'].includes(word),
  },
  retry: {
    scope: 'run',
    type: 'boolean',
    manual: false,
    rule: 'true or false; for a number of runs, use attempts',
  },
  catchUp: { scope: 'schedule', type: 'boolean', isNullable: true, rule: 'true or false' },
  grace: { ...DURATION, manual: Infinity },
  jitter: {
    scope: 'schedule',
    type: 'number',
    unit: 'milliseconds',
    isNullable: true,
    rule: 'a whole number of milliseconds, from 0 to 366 days',
    accepts: (ms) => Number.isInteger(ms) && ms >= 0 && ms <= Period.MAX_MS,
  },
  attempts: {
    scope: 'run',
    type: 'number',
    manual: undefined,
    rule: `a whole number from 1 to ${ATTEMPTS_MAX}`,
    accepts: (count) => Number.isInteger(count) && count >= 1 && count <= ATTEMPTS_MAX,
  },
  retryDelay: { ...DURATION, needs: 'attempts' },
  timeLimit: DURATION,
};

/** @param {JobOption['scope']} [scope] - all if absent */
function jobOptionNames(scope) {
  return Object.keys(JOB_OPTIONS).filter((name) => !scope || JOB_OPTIONS[name].scope === scope);
}

/** @param {JobOption} option @param {unknown} value */
function isAccepted({ type, accepts }, value) {
  return typeof value === type && (accepts?.(/** @type {never} */ (value)) ?? true);
}

/** Describes an option that was given without the one that it needs. @param {object} given */
function unmetNeed(given) {
  const has = (/** @type {string} */ name) => Reflect.get(given, name) !== undefined;
  for (const name in JOB_OPTIONS) {
    const { needs } = JOB_OPTIONS[name];
    if (needs && has(name) && !has(needs))
      return `${name} has no effect without ${needs}: set both`;
  }
  return undefined;
}

/** Describes a scheduled job that does not say whether it may be repeated, or says both. @param {Partial<JobPolicy>} given */
function unclearRepetition({ retry, attempts }) {
  if (attempts !== undefined)
    return retry === false
      ? 'attempts repeats a run, and retry: false forbids that: remove one'
      : undefined;
  if (retry !== undefined) return undefined;
  return (
    'it must say whether a run that a deploy or a crash has interrupted may be repeated. Add retry: true if its work is ' +
    'safe to do twice, or retry: false if the rest of such a run is better left undone'
  );
}

/** A scheduled job's policy, with the defaults that runOnce() does not have. @param {JobPolicy} policy @returns {JobPolicy} */
function withScheduleDefaults(policy) {
  // Catching up can repeat a tick after the store has lost writes, so only a job that may be repeated does it.
  const { overlap = 'prefer-wait', catchUp = retries(policy) } = policy;
  return Object.assign({}, policy, { overlap, catchUp, retry: retries(policy) });
}

/** Converts and checks the options of one scope. @param {object} given @param {JobOption['scope']} scope */
function readJobOptions(given, scope) {
  /** @type {Partial<JobPolicy> & Record<string, unknown>} */
  const read = {};
  for (const name of jobOptionNames(scope)) {
    const option = JOB_OPTIONS[name];
    const value = FROM_STRING[option.type](Reflect.get(given, name));
    if (value === undefined || (value === null && option.isNullable)) continue;
    if (!isAccepted(option, value)) throw refusal(name, value, option.rule, option.type);
    const isTime = option.unit === 'milliseconds';
    read[name] = isTime ? Math.min(Math.ceil(value), Number.MAX_SAFE_INTEGER) : value;
  }
  const problem = unmetNeed(read);
  if (problem) throw argumentError(problem, 'ERR_INVALID_ARG_VALUE');
  return /** @type {JobPolicy} */ (read);
}

/** What a scheduler passes on to runOnce(). @param {JobPolicy} policy */
function runOptionsOf(policy) {
  /** @type {Record<string, unknown>} */
  const options = {};
  for (const name in policy)
    if (JOB_OPTIONS[name]?.scope === 'run') options[name] = Reflect.get(policy, name);
  return options;
}

/**
 * An option that needs another is dropped with it.
 * @param {JobPolicy} policy
 * @param {string} name
 * @returns {unknown}
 */
function manualValue(policy, name) {
  const option = JOB_OPTIONS[name];
  if (option.needs && manualValue(policy, option.needs) === undefined) return undefined;
  return 'manual' in option ? option.manual : Reflect.get(policy, name);
}

/**
 * The options of a manual run, which is never repeated, and waits as long as its caller.
 * @param {JobPolicy} policy
 */
function manualOptionsOf(policy) {
  return Object.fromEntries(jobOptionNames('run').map((name) => [name, manualValue(policy, name)]));
}

/**
 * A job with `retry` never overlaps, and neither does its manual run.
 * @param {JobPolicy} policy
 */
function manualOverlap(policy) {
  return policy.overlap === 'allow' && retries(policy) ? 'prefer-wait' : policy.overlap;
}

/** `attempts` implies `retry`. @param {JobPolicy} policy */
function retries({ retry, attempts }) {
  return Boolean(retry || attempts);
}

/** A job with `retry` never overlaps, whatever its `overlap` is. @param {JobPolicy} policy @returns {Overlap} */
function effectiveOverlap(policy) {
  const { overlap = 'prefer-wait' } = policy;
  if (overlap === 'prefer-skip') return 'skip';
  if (overlap === 'prefer-wait') return 'wait';
  return overlap === 'allow' && retries(policy) ? 'wait' : overlap;
}

module.exports = {
  JOB_OPTIONS,
  effectiveOverlap,
  isAccepted,
  jobOptionNames,
  manualOptionsOf,
  manualOverlap,
  readJobOptions,
  retries,
  runOptionsOf,
  unclearRepetition,
  unmetNeed,
  withScheduleDefaults,
};
