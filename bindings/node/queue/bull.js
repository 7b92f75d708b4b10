'use strict';
// Fenced queues of Bull 4. Its producing methods are called on a stand-in for the queue whose Redis client is fenced; what
// processes jobs goes on with the queue itself, so that a worker's next repetition is not the leader's matter.

const { versionAdvice } = require('../common/borrowed.js');
const { configError } = require('../common/error.js');
const { fence } = require('./client.js');
const { CLAIMING, Gate, onRedis } = require('./gate.js');
const { overlay } = require('./overlay.js');

/** @import { Methods } from './gate-types.js' */

/** The queue's Redis client, fenced. ioredis keeps the text of each script that was defined on it. @param {any} queue @param {Gate} gate */
function clientOf(queue, gate) {
  const client = queue.client;
  const { lua, numberOfKeys } = client?.scriptsSet?.addJob ?? {};
  if (typeof lua !== 'string' || !(numberOfKeys > 0))
    throw configError(
      `the queue can't be fenced: it has no addJob script. Fencing needs Bull 4.12.6 or newer, on ioredis. ${versionAdvice('bull')}`,
    );
  const scripts = new Map([CLAIMING, ['addJob', { lua, numberOfKeys }]]);
  const fenced = fence(client, scripts, (/** @type {string} */ key) => gate.stands(key));
  // Bull lists a repeatable job by a plain command, before it adds the job of its next time. Who comes too late for the one
  // is refused here already; who does between the two leaves a line in the list, and no job.
  /** @param {string} key @param {unknown[]} args */
  const zadd = async (key, ...args) => {
    await fenced[CLAIMING[0]](key);
    return fenced.zadd(key, ...args);
  };
  return Object.create(fenced, { zadd: { value: zadd } });
}

/** How the jobs of each producing method are signed; a name may be left out. @type {Methods} */
const METHODS = {
  add: (sign, args) => {
    const [name, data, opts] = typeof args[0] === 'string' ? args : ['__default__', ...args];
    return [name, data, sign(name, data, opts)];
  },
  addBulk: (sign, [jobs]) => [
    jobs.map((/** @type {any} */ job) => ({ ...job, opts: sign(job.name, job.data, job.opts) })),
  ],
};

/** @param {any} queue @param {any} election @param {object} options */
function viewOf(queue, election, options) {
  /** @type {Gate} */
  const gate = new Gate(
    election,
    options,
    onRedis(queue.keyPrefix, () => client),
  );
  const client = clientOf(queue, gate);
  const view = overlay(queue);
  gate.guard(view, queue, METHODS, { self: overlay(view, { client }) });
  return view;
}

/** A mock, even an automatic one, lacks this data. @param {any} queue */
const recognizes = (queue) =>
  typeof queue.keyPrefix === 'string' &&
  Array.isArray(queue.clients) &&
  'nextRepeatableJob' in queue;

module.exports = { recognizes, viewOf };
