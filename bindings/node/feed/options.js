'use strict';
// A feed's options, with their defaults.

const { checkName, checkOptions, refusal } = require('../common/arguments.js');
const { asBoolean, asNumber, asText } = require('../common/settings.js');
const { readProgressTimeout } = require('../supervision/supervisor.js');

/** @import { FeedOptions } from './types.js' */

const OPTIONS = [
  'name',
  'maxWaiting',
  'candidate',
  'takeover',
  'requirePosition',
  'restartDelay',
  'maxRestartDelay',
  'resignAfter',
  'resetAfter',
  'progressTimeout',
];
/** Node.js fires a longer timer at once. */
const TIMER_MAX_MS = 2 ** 31 - 1;

/** @param {FeedOptions} options */
function readOptions(options) {
  checkOptions(options, 'feedQueue', OPTIONS);
  const { name, candidate } = options;
  if (typeof name !== 'string' || name === '' || name !== name.trim())
    throw refusal(
      "the feed's name",
      name,
      'a string without spaces at its ends, because the position is stored under it',
      'string',
    );
  checkName("the feed's name", name);
  const takeover = asText(options.takeover);
  if (takeover !== undefined && takeover !== 'fast' && takeover !== 'safe')
    throw refusal('takeover', takeover, "'fast', 'safe', or left out", 'string');
  const requirePosition = asBoolean(options.requirePosition) ?? undefined;
  if (requirePosition !== undefined && typeof requirePosition !== 'boolean')
    throw refusal('requirePosition', requirePosition, 'true or false', '');
  /** @param {keyof FeedOptions} option @param {number} otherwise */
  const count = (option, otherwise) => {
    const value = asNumber(options[option]) ?? otherwise;
    if (value === Infinity || (Number.isInteger(value) && Number(value) >= 1)) return Number(value);
    throw refusal(option, value, 'a positive integer or Infinity', 'number');
  };
  /** @param {keyof FeedOptions} option @param {number} otherwise */
  const time = (option, otherwise, least = 1) => {
    const value = asNumber(options[option]) ?? otherwise;
    if (typeof value === 'number' && value >= least && value <= TIMER_MAX_MS) return value;
    throw refusal(option, value, `from ${least} to ${TIMER_MAX_MS} milliseconds`, 'number');
  };
  const restartDelay = time('restartDelay', Math.min(250, time('maxRestartDelay', 250)));
  const policy = {
    restartDelay,
    maxRestartDelay: time('maxRestartDelay', Math.max(10_000, restartDelay), restartDelay),
    resignAfter: count('resignAfter', 5),
    resetAfter: time('resetAfter', 60_000),
    progressTimeout: readProgressTimeout(options.progressTimeout),
    keepsDelay: true,
    patience: 5000,
  };
  const maxWaiting = count('maxWaiting', Infinity);
  const checksWorkers = count('maxWaiting', 1) < Infinity; // unless it is given as Infinity
  return { name, candidate, takeover, requirePosition, maxWaiting, checksWorkers, policy };
}

/** Where the feed's election differs from its parent. @param {ReturnType<typeof readOptions>} options @param {{ profile?: unknown }} parent */
function electionOptions({ candidate, takeover }, parent) {
  // A steady lease is long so as to outlast the store's outages, which a fast one does not try.
  const isFast = takeover === 'fast';
  const isLeavingSteady = isFast && asText(parent.profile) === 'steady';
  return {
    ...(candidate !== undefined && { candidate }),
    ...(isFast && { takeover }),
    ...(isLeavingSteady && { profile: undefined, heartbeat: undefined, timeout: undefined }),
  };
}

module.exports = { electionOptions, readOptions };
