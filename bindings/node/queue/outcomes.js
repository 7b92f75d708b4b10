'use strict';
// What became of a view's jobs: it counts them in the metrics, and names them in the error of a failed add.

const { isNativeError } = require('node:util').types;
const { hasCode } = require('../common/error.js');
const { shown } = require('../common/values.js');
const { WORK } = require('../supervision/work.js');
const { GROUP } = require('./declared.js');

/**
 * @typedef {object} Jobs Those of one adding call.
 * @property {string} queue
 * @property {number} count
 * @property {unknown[]} ids - of those that have one
 * @property {number} duplicates - which the store's replies have shown
 */

/** As irx_add_outcome numbers them. */
const [ADDED, DUPLICATE, FENCED, FAILED] = [0, 1, 2, 3];
const IDS_SHOWN = 3;

/** @param {Jobs} jobs */
function described({ queue, ids }) {
  const first = ids
    .slice(0, IDS_SHOWN)
    .map((id) => shown(id))
    .join(', ');
  const more = ids.length > IDS_SHOWN ? ` and ${ids.length - IDS_SHOWN} more` : '';
  const which = ids.length === 0 ? '' : `, job ${ids.length > 1 ? 'ids' : 'id'} ${first}${more}`;
  return `queue ${shown(queue)}${which}`;
}

/** A copy, because a client that loses its connection rejects all its commands with one error. @param {unknown} error @param {Jobs} jobs */
function naming(error, jobs) {
  if (!isNativeError(error) || error.constructor?.name === 'DOMException') return error;
  const message = `${error.message} (${described(jobs)})`;
  const stack = error.message ? error.stack?.replace(error.message, () => message) : error.stack;
  const hidden = { writable: true, configurable: true };
  return Object.defineProperties(Object.setPrototypeOf(new Error(), Object.getPrototypeOf(error)), {
    ...Object.getOwnPropertyDescriptors(error),
    message: { ...hidden, value: message },
    stack: { ...hidden, value: stack },
  });
}

class Outcomes {
  #work;

  /** @param {any} election */
  constructor(election) {
    // A partition's election has no metrics of its own.
    this.#work = (election[GROUP] ?? election)[WORK];
  }

  /** @param {Jobs} jobs */
  added({ queue, count, duplicates }) {
    this.#work?.countAdds(queue, ADDED, count - duplicates);
    this.#work?.countAdds(queue, DUPLICATE, duplicates);
  }

  /** Returns the error for the caller. @param {Jobs} jobs @param {unknown} error */
  refused(jobs, error) {
    const isFenced = hasCode(error, 'FENCED', 'NOT_LEADER');
    this.#work?.countAdds(jobs.queue, isFenced ? FENCED : FAILED, jobs.count);
    // CONFIG is about no job, and its message may end with a command to copy.
    return isFenced || hasCode(error, 'CONFIG') ? error : naming(error, jobs);
  }
}

module.exports = { Outcomes };
