'use strict';
// Tells an add that failed for its server or connection from one that had a bad job. The libraries have no common class
// for either.

/** What BullMQ and JSON throw for a bad job. */
const OF_THE_JOB = ['TypeError', 'RangeError', 'SyntaxError'];
/** Node.js's own codes, and the SQLSTATEs of bad data, a violated constraint, an exceeded limit and BullMQ's own checks. */
const HARMLESS_CODE = /^(NOT_LEADER$|ERR_(INVALID|STRING|OUT_OF)|(22|23|54|BM)\w{3}$)/;
/** What Redis replies if a script trips over a job's option, such as a delay of NaN. Python has the same list. */
const OF_A_BAD_VALUE =
  /user_script:\d+: (Cannot serialise|Bad data format|attempt to (compare|perform|concatenate))|must be strings or integers|value is not (an integer|a valid float)/;
/** ioredis and node-postgres throw these without a class or a code, as BullMQ does for a bad job. */
const OF_THE_CONNECTION =
  /connect|stream|socket|time(d )?out|cluster|sentinel|nodes is|client|pool|SASL|SSL|^Redis |^BullMQ:/i;

/** Whether it is a lost connection, a refusal by the server, or FENCED. @param {any} error */
function isServerFault(error) {
  const { code, message, constructor } = Object(error);
  if (typeof message !== 'string' || OF_THE_JOB.includes(constructor?.name)) return false;
  if (typeof code === 'string') return !HARMLESS_CODE.test(code);
  if (code < 0) return false; // the reply of BullMQ's script, as for a missing parent
  if (OF_A_BAD_VALUE.test(message)) return false;
  if (constructor?.name !== 'Error') return true;
  return OF_THE_CONNECTION.test(message) && !/\bjob\b/i.test(message);
}

module.exports = { isServerFault };
