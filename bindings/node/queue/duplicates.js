'use strict';
// Makes the adding scripts of Bull and BullMQ tell whether they have stored the job, and hides that from the library again.

const { withTexts } = require('../fence/texts.js');

/** @import { Jobs } from './outcomes.js' */

const texts = withTexts({}, { lua: 'queue_duplicate' });
/** Those that add one job, and answer with its id. */
const FOR_ONE_JOB = /^add(Standard|Delayed|Prioritized|Parent)?Job\b/;
/** Where they write it. Python has the same pattern. */
const STORES = /rcall\("HMSET", jobIdKey, "name"/;

/** @param {string} name @param {string} lua */
function telling(name, lua) {
  if (!FOR_ONE_JOB.test(name) || !STORES.test(lua)) return lua;
  return texts.lua.replace('{script}', () => lua.replace(STORES, 'is_stored = true $&'));
}

/** The reply as the library knows it. @param {unknown} reply @param {Jobs | undefined} jobs */
function counted(reply, jobs) {
  if (!Array.isArray(reply) || reply[0] !== 'interrex:duplicate') return reply;
  if (jobs) jobs.duplicates++;
  return reply[1];
}

module.exports = { counted, telling };
