'use strict';
// Refuses an item that would lose or repeat a job, before any of it is sent.

const { isDate } = require('node:util/types');
const { argumentError, refusal } = require('../common/arguments.js');
const { shown } = require('../common/values.js');

/** @import { FeedItem } from './types.js' */

/** One item is never split, and Redis serves nobody while it is written. */
const JOBS_MAX = 5000;

/** @param {any} job */
function checkJob(job) {
  if (job === null || typeof job !== 'object')
    throw refusal('a job', job, 'an object { name, data, opts }', '');
  for (const key in job)
    if (key !== 'name' && key !== 'data' && key !== 'opts')
      throw argumentError(`a job has no property ${shown(key)}: it is { name, data, opts }`);
  if (job.name !== undefined && typeof job.name !== 'string')
    throw refusal("a job's name", job.name, 'a string', '');
  if (typeof job.data === 'function' || typeof job.data === 'symbol' || job.data instanceof Promise)
    throw refusal("a job's data", job.data, 'a value that JSON can carry', '');
  if (job.opts == null) return;
  if (typeof job.opts !== 'object') throw refusal("a job's opts", job.opts, 'an object', '');
  if (job.opts.repeat) throw argumentError('a feed cannot add a repeatable job');
  // With these the queue's script would fail halfway, and BullMQ would not await its failure to serialize.
  for (const name of ['delay', 'priority', 'timestamp'])
    if (!Number.isFinite(job.opts[name] ?? 0))
      throw refusal(`a job's ${name}`, job.opts[name], 'a finite number', 'number');
  JSON.stringify(job.opts);
}

/** @param {FeedItem} item */
function checkItem({ jobs }) {
  if (!Array.isArray(jobs)) throw refusal('jobs', jobs, 'an array, which may be empty', '');
  if (jobs.length > JOBS_MAX)
    throw refusal('the number of its jobs', jobs.length, `at most ${JOBS_MAX}`, 'number');
  for (const job of jobs) checkJob(job);
}

/** In Unix milliseconds, or NaN if it is no time. A smaller number would be in seconds, a larger one in microseconds. @param {unknown} at */
function timeOf(at) {
  const ms = typeof at === 'string' ? Date.parse(at) : isDate(at) ? at.getTime() : at;
  return typeof ms === 'number' && ms > 1e11 && ms < 1e14 ? Math.round(ms) : NaN;
}

module.exports = { checkItem, timeOf };
