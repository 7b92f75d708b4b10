'use strict';
// Fenced queues of Bull 4. A view has a fenced Redis client. What processes jobs goes on with the queue itself, so that a
// worker's next repetition is not the leader's matter.

const { versionAdvice } = require('../common/borrowed.js');
const { configError } = require('../common/error.js');
const { fence: fenceClient } = require('./client.js');
const { CLAIMING, Gate, onRedis } = require('./gate.js');
const { overlay } = require('./overlay.js');

/** @import { Fenced, Methods } from './gate-types.js' */

/** The queue's Redis client, fenced. ioredis keeps the text of each script that was defined on it. @param {any} queue @param {Gate} gate */
function clientOf(queue, gate) {
  const client = queue.client;
  const { lua, numberOfKeys } = client?.scriptsSet?.addJob ?? {};
  if (typeof lua !== 'string' || !(numberOfKeys > 0))
    throw configError(
      `the queue can't be fenced: it has no addJob script. Fencing needs Bull 4.12.6 or newer, on ioredis. ${versionAdvice('bull')}`,
    );
  const scripts = new Map([CLAIMING, ['addJob', { lua, numberOfKeys }]]);
  const fenced = fenceClient(client, scripts, (/** @type {string} */ key) => gate.stands(key));
  // Bull lists a repeatable job by a plain command, before it adds the job of its next time. Who comes too late for the one
  // is refused here already; who does between the two leaves a line in the list, and no job.
  /** @param {string} key @param {unknown[]} args */
  const zadd = async (key, ...args) => {
    if (key === queue.keys.repeat) await fenced[CLAIMING[0]](key);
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

/** @param {any} queue @param {any} election @returns {Fenced} */
function fence(queue, election) {
  /** @type {Gate} */
  const gate = new Gate(
    election,
    onRedis(queue.keyPrefix, () => client),
  );
  const client = clientOf(queue, gate);
  const base = overlay(queue, {
    client,
    process: (/** @type {unknown[]} */ ...args) => queue.process(...args),
    getNextJob: () => queue.getNextJob(),
  });
  return { gate, base, methods: METHODS };
}

/** A mock, even an automatic one, lacks this data. @param {any} queue */
const recognizes = (queue) =>
  typeof queue.keyPrefix === 'string' &&
  Array.isArray(queue.clients) &&
  'nextRepeatableJob' in queue;

module.exports = { fence, recognizes };
