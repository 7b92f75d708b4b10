'use strict';
// The nightly job of docs/start/production.md, for benchmarks that cannot wait until 03:00.

/** The cron expression, in UTC, of a daily job with this tick. @param {number} tick */
function dailyAt(tick) {
  const due = new Date(tick);
  return `${due.getUTCSeconds()} ${due.getUTCMinutes()} ${due.getUTCHours()} * * *`;
}

module.exports = { dailyAt };
