'use strict';
// Makes a queue whose adds keep failing a problem of its election, and logs the cause, for which a note has no room. It
// must never move the leadership, because the fault may be everyone's.

const { InterrexError, hasCode, tell } = require('../common/error.js');
const { shown } = require('../common/values.js');
const { sameToken } = require('../election/leadership.js');
const { outsideWork } = require('../supervision/current.js');
const { failure } = require('../supervision/interruption.js');
const { WORK } = require('../supervision/work.js');
const { GROUP, NAME } = require('./declared.js');
const { FAILING_MS, FailingAdds } = require('./failing-adds.js');
const { isPostgres } = require('./postgres.js');

/** @import { Add } from './failing-adds.js' */

const NEVER_RECONNECTS =
  '. BullMQ never repeats a first connection to PostgreSQL that has failed, so restart this process if the database is up';

/** @type {WeakMap<object, FailingAdds>} */
const byElection = new WeakMap();

/** @param {Add} add @param {unknown} error */
function warningOf({ name, producer }, error) {
  if (error === undefined)
    return new InterrexError(
      `an add to the queue ${shown(name)} has had no answer for ${FAILING_MS / 1000} s: check the queue's server and connection settings`,
      'TIMEOUT',
    );
  const story = `adds to the queue ${shown(name)} keep failing`;
  const { code, message } = Object(error);
  if (hasCode(error, 'FENCED', 'CONFIG'))
    return Object.assign(new InterrexError(`${story}: ${message}`, code), { cause: error });
  const warning = failure(story, error, 'UNREACHABLE');
  if (isPostgres(Object(producer).backend)) warning.message += NEVER_RECONNECTS;
  return warning;
}

/** @param {any} election */
function open(election) {
  // No other member follows a partition's election.
  const member = election[GROUP] ?? election;
  /** The core words the problem by this name. @param {string} name @param {boolean} isWorking */
  const note = (name, isWorking) => member[WORK]?.noteWorking(`${NAME} ${name}`, isWorking);
  return new FailingAdds({
    leadsBy(token) {
      try {
        const now = election.token;
        return now !== null && sameToken(now, token);
      } catch {
        return false; // it is closed
      }
    },
    report(add, error) {
      note(add.name, false);
      // A listener's mistake must not become the add's error.
      outsideWork(() => process.nextTick(tell, member, 'warning', warningOf(add, error)));
    },
    withdraw: (name) => note(name, true),
  });
}

/** @param {object} election */
function healthOf(election) {
  const health = byElection.get(election) ?? open(election);
  byElection.set(election, health);
  return health;
}

module.exports = { healthOf };
