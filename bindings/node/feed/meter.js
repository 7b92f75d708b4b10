'use strict';
// BullMQ counts a job as added once it has an id. A feed's job has one when it is built, but may then be refused or built
// again, so it is counted after its write.

/** @typedef {{ name: string, data: unknown, opts: object }} Built */

/** The queue that builds the jobs, without its count. @param {object} recording */
const unmetered = (recording) => Object.create(recording, { recordJobAddedMetric: { value() {} } });

/** Returns the function that counts these jobs, if the queue has a meter. @param {any} queue @param {Built[]} jobs */
function counterOf(queue, jobs) {
  if (!queue.opts?.telemetry?.meter) return undefined;
  return () => jobs.forEach((it) => queue.recordJobAddedMetric?.(it.name, it.data, it.opts));
}

module.exports = { counterOf, unmetered };
