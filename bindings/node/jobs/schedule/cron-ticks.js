'use strict';
// Which tick of a cron job a moment belongs to. All instances have to agree on that, so it is computed
// from the expression, never from when a timer fired.
//
// The `cron` package finds times well in UTC, but around a change of the clocks it also fires at times
// that its expression does not name. So times are found on the wall clock, as if that were UTC, and then
// placed in the time zone: a fixed hour that occurs twice is due once, and one that is skipped is due
// when the clocks jump. A job of every hour goes by elapsed time. Python's cron_calendar.py has the same rules.

const {
  DAY_MS,
  SECOND_MS,
  changeIn,
  isEveryHour,
  offsetsOf,
  wallSearch,
} = require('./cron-search.js');

/** @import { Calendar, CronTime, Ticks } from '../../internal.js' */

/** @type {WeakMap<CronTime, Ticks>} The last result for each expression, which many jobs may share. */
const searched = new WeakMap();

/** @implements {Calendar} */
class CronCalendar {
  #time;
  #delay;
  /** @type {Ticks} */
  #latest = { tick: 0, next: 0 };

  /** @param {CronTime} time */
  constructor(time, delay = 0) {
    this.#time = time;
    this.#delay = delay;
    // The same for every instance with this schedule. Stored records have this text, so it must not change.
    const text = [time.source, time.timeZone ?? time.utcOffset]
      .join(' ')
      .trim()
      .replace(/[\t-\r]/g, ' ');
    this.schedule = delay ? `${text} +${delay} ms` : text;
  }

  /** @param {number} now */
  ticksAt(now) {
    if (this.#latest.tick <= now && now < this.#latest.next) return this.#latest;
    const at = now - this.#delay;
    let found = searched.get(this.#time);
    if (!found || at < found.tick || at >= found.next)
      searched.set(this.#time, (found = search(this.#time, at)));
    const { tick, next } = found;
    return (this.#latest = { tick: tick + this.#delay, next: next + this.#delay });
  }
}

/** @param {CronTime} time @param {number} nowMs @returns {Ticks} */
function search(time, nowMs) {
  if (typeof time.source !== 'string') return { tick: time.source.toMillis(), next: 0 };
  const after = successor(time);
  const next = after(nowMs);
  // There is no search backwards: go back far enough, then halve the distance.
  let span = SECOND_MS;
  while (after(nowMs - span) > nowMs) span *= 4;
  let tick = after(nowMs - span);
  for (let high = nowMs; high - tick >= SECOND_MS;) {
    const middle = tick + Math.floor((high - tick) / 2);
    const found = after(middle);
    if (found <= nowMs) tick = found;
    else high = middle;
    if (found <= nowMs && after(found) > nowMs) break;
  }
  return { tick, next };
}

/** Returns a function that gives the first tick after a moment. @param {CronTime} time @returns {(ms: number) => number} */
function successor(time) {
  const wallAfter = wallSearch(time);
  const offsetAt = offsetsOf(time);

  /** Within one offset the wall clock runs evenly. The search starts again where that changes. */
  /** @param {number} ms */
  const byElapsedTime = (ms) => {
    for (let from = ms, offset = offsetAt(ms); ;) {
      const found = wallAfter(from + offset) - offset;
      if (offsetAt(found) === offset) return found;
      from = changeIn(offsetAt, from, found, offset) - 1;
      offset = offsetAt(from + 1);
    }
  };

  /** @param {number} ms */
  const byWallClock = (ms) => {
    // In a repeated hour, the times up to its end have been shown already.
    const earlier = offsetAt(ms - DAY_MS);
    const shown =
      earlier > offsetAt(ms) ? changeIn(offsetAt, ms - DAY_MS, ms) - 1 + earlier : -Infinity;
    const wall = wallAfter(Math.max(ms + offsetAt(ms), shown));
    const [before, after] = [wall - offsetAt(wall - DAY_MS), wall - offsetAt(wall + DAY_MS)];
    return (
      [before, after].find((at) => at + offsetAt(at) === wall) ?? changeIn(offsetAt, after, before)
    );
  };

  return isEveryHour(time) ? byElapsedTime : byWallClock;
}

module.exports = { CronCalendar };
