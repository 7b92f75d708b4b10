'use strict';
// The calendar arithmetic behind cron-ticks.js, on the fields that `cron` has parsed. Its own search takes about a
// millisecond, and finding the latest tick needs dozens of searches.

/** @import { CronTime } from '../../internal.js' */
/** @typedef {'second' | 'minute' | 'hour' | 'dayOfMonth' | 'month' | 'dayOfWeek'} Unit */

const SECOND_MS = 1000;
const MINUTE_MS = 60 * SECOND_MS;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
/** Leap days can be eight years apart. */
const HORIZON_MS = 8 * 366 * DAY_MS;

/** @type {Map<string, (ms: number) => number>} */
const zones = new Map();

/** @param {any} time @returns {Record<Unit, Record<number, boolean | undefined>>} */
const fieldsOf = (time) => time;
/** @param {object} field */
const countOf = (field) => Object.keys(field).length;

/** @param {CronTime} time @returns {boolean} */
function isEveryHour(time) {
  return countOf(fieldsOf(time).hour) === 24;
}

/** Whether two time zones can give different ticks. Their offsets differ by quarters of an hour. @param {CronTime} time @returns {boolean} */
function dependsOnZone(time) {
  const { minute, dayOfMonth, month, dayOfWeek } = fieldsOf(time);
  const isEveryDay = countOf(dayOfMonth) === 31 && countOf(month) === 12 && countOf(dayOfWeek) >= 7;
  const isEveryQuarter = Object.keys(minute).every((it) => minute[(Number(it) + 15) % 60]);
  return !(isEveryDay && isEveryHour(time) && isEveryQuarter);
}

/** Returns a function that gives the first matching time after a time, both on the wall clock and written as UTC. @param {CronTime} time @returns {(wall: number) => number} */
function wallSearch(time) {
  const { second, minute, hour, dayOfMonth, month, dayOfWeek } = fieldsOf(time);
  const january = firstMonthOf(time);
  const takesEither = countOf(dayOfMonth) < 31 && countOf(dayOfWeek) < 7;
  /** @param {Date} date */
  const isDay = (date) => {
    const [ofMonth, ofWeek] = [dayOfMonth[date.getUTCDate()], dayOfWeek[date.getUTCDay()]];
    return takesEither ? ofMonth || ofWeek : ofMonth && ofWeek;
  };
  /** @param {number} ms @param {number} unitMs */
  const next = (ms, unitMs) => (Math.floor(ms / unitMs) + 1) * unitMs;
  /** @param {number} ms @param {number} unitMs @param {number} count */
  const valueAt = (ms, unitMs, count) => ((Math.floor(ms / unitMs) % count) + count) % count;
  /** @param {number} from */
  const inDay = (from) => {
    for (let at = from, end = next(from, DAY_MS); at < end;) {
      if (!hour[valueAt(at, HOUR_MS, 24)]) at = next(at, HOUR_MS);
      else if (!minute[valueAt(at, MINUTE_MS, 60)]) at = next(at, MINUTE_MS);
      else if (!second[valueAt(at, SECOND_MS, 60)]) at += SECOND_MS;
      else return at;
    }
    return undefined;
  };
  return (wall) => {
    for (let at = next(wall, SECOND_MS); at < wall + HORIZON_MS;) {
      const date = new Date(at);
      const isMonth = month[date.getUTCMonth() + january];
      const found = isMonth && isDay(date) ? inDay(at) : undefined;
      if (found !== undefined) return found;
      at = isMonth ? next(at, DAY_MS) : Date.UTC(date.getUTCFullYear(), date.getUTCMonth() + 1);
    }
    throw new RangeError('it names no date in the next 8 years');
  };
}

/** Version 3 of `cron` began to count months from 1, and made `CronTime` a class. @param {CronTime} time @returns {number} */
function firstMonthOf(time) {
  return Object.hasOwn(Object.getPrototypeOf(time), 'constructor') ? 1 : 0;
}

/** Returns a function that gives the time zone's offset at a moment, in milliseconds. @param {CronTime} time @returns {(ms: number) => number} */
function offsetsOf(time) {
  const { timeZone, zone, utcOffset } = time;
  const key = [timeZone ?? zone, utcOffset].join();
  return cached(zones, key, () => cachedByDay(time.sendAt().zone));
}

/** A lookup goes through `Intl`, which is slow. No zone changes its offset twice in a day. @param {{ offset(ms: number): number }} zone */
function cachedByDay(zone) {
  /** @type {Map<number, number>[]} */
  const [atMidnight, changes] = [new Map(), new Map()];
  /** @param {number} day */
  const ofDay = (day) => cached(atMidnight, day, () => zone.offset(day * DAY_MS));
  return (/** @type {number} */ ms) => {
    const day = Math.floor(ms / DAY_MS);
    if (ofDay(day) === ofDay(day + 1)) return ofDay(day) * MINUTE_MS;
    const find = () => changeIn((at) => zone.offset(at), day * DAY_MS, (day + 1) * DAY_MS);
    return ofDay(ms < cached(changes, day, find) ? day : day + 1) * MINUTE_MS;
  };
}

/** @template K, V @param {Map<K, V>} map @param {K} key @param {() => V} compute */
function cached(map, key, compute) {
  if (!map.has(key)) map.set(key, compute());
  return /** @type {V} */ (map.get(key));
}

/** The moment in (from, to] at which the offset changes. @param {(ms: number) => number} offsetAt @param {number} from @param {number} to */
function changeIn(offsetAt, from, to, before = offsetAt(from)) {
  while (to - from > 1) {
    const middle = from + Math.floor((to - from) / 2);
    if (offsetAt(middle) === before) from = middle;
    else to = middle;
  }
  return to;
}

module.exports = { DAY_MS, SECOND_MS, changeIn, dependsOnZone, isEveryHour, offsetsOf, wallSearch };
