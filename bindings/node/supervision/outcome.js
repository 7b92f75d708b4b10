'use strict';
// What a log says follows a failure of supervised work.

const { isEnding } = require('./interruption.js');

/** @import { Problem } from './supervisor-types.js' */

const WHY_IT_STAYS = {
  restart: '',
  stay: ' because no other instance can take the work',
  defer: ' because resigning would abort a running job',
  keep: ' because this instance has already handed over for failed work a short while ago',
};

/** The text that follows "failed". @param {Problem} problem */
function outcomeOf({ failure, leadership }) {
  if (failure === undefined) return isEnding(leadership) ? ' as the leadership ended' : '';
  const { attempt, delay, next } = failure;
  if (next === 'resign')
    return ` (attempt ${attempt}), resigning so that another instance can take over`;
  return ` (attempt ${attempt}), restarting in ${delay} ms${WHY_IT_STAYS[next]}`;
}

module.exports = { outcomeOf };
