/**
 * The calendar arithmetic behind `cron-times.ts`, on the fields that `cron` has parsed. Its own search takes about a
 * millisecond, and finding the latest tick needs dozens of searches.
 */
import type { SchedulerRegistry } from '@nestjs/schedule';

export type CronJob = ReturnType<SchedulerRegistry['getCronJob']>;
export type CronTime = CronJob['cronTime'];

type Unit = 'second' | 'minute' | 'hour' | 'dayOfMonth' | 'month' | 'dayOfWeek';
type Fields = Record<Unit, Record<number, boolean | undefined>>;

export const SECOND_MS = 1000;
const MINUTE_MS = 60 * SECOND_MS;
const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;
/** Leap days can be eight years apart. */
const HORIZON_MS = 8 * 366 * DAY_MS;

const zones = new Map<string, (ms: number) => number>();

const fieldsOf = (time: CronTime) => time as unknown as Fields;
const countOf = (field: object) => Object.keys(field).length;

export function isEveryHour(time: CronTime): boolean {
  return countOf(fieldsOf(time).hour) === 24;
}

/** Returns a function that gives the first matching time after a time, both on the wall clock and written as UTC. */
export function wallSearch(time: CronTime): (wall: number) => number {
  const { second, minute, hour, dayOfMonth, month, dayOfWeek } = fieldsOf(time);
  const january = firstMonthOf(time);
  const takesEither = countOf(dayOfMonth) < 31 && countOf(dayOfWeek) < 7;
  const isDay = (date: Date) => {
    const [ofMonth, ofWeek] = [dayOfMonth[date.getUTCDate()], dayOfWeek[date.getUTCDay()]];
    return takesEither ? ofMonth || ofWeek : ofMonth && ofWeek;
  };
  const next = (ms: number, unitMs: number) => (Math.floor(ms / unitMs) + 1) * unitMs;
  const valueAt = (ms: number, unitMs: number, count: number) =>
    ((Math.floor(ms / unitMs) % count) + count) % count;
  const inDay = (from: number): number | undefined => {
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

/** Version 3 of `cron` began to count months from 1, and made `CronTime` a class. */
function firstMonthOf(time: CronTime): number {
  return Object.hasOwn(Reflect.getPrototypeOf(time)!, 'constructor') ? 1 : 0;
}

/** Returns a function that gives the time zone's offset at a moment, in milliseconds. */
export function offsetsOf(time: CronTime): (ms: number) => number {
  const { timeZone, zone, utcOffset } = time as CronTime & { zone?: string }; // `zone` before version 3
  const key = [timeZone ?? zone, utcOffset].join();
  if (!zones.has(key)) zones.set(key, cachedByDay(time.sendAt().zone));
  return zones.get(key)!;
}

/** A lookup goes through `Intl`, which is slow. No zone changes its offset twice in a day. */
function cachedByDay(zone: { offset(ms: number): number }): (ms: number) => number {
  const atMidnight = new Map<number, number>();
  const ofDay = (day: number) => {
    if (!atMidnight.has(day)) atMidnight.set(day, zone.offset(day * DAY_MS));
    return atMidnight.get(day)!;
  };
  const changes = new Map<number, number>();
  return (ms) => {
    const day = Math.floor(ms / DAY_MS);
    if (ofDay(day) === ofDay(day + 1)) return ofDay(day) * MINUTE_MS;
    if (!changes.has(day))
      changes.set(
        day,
        changeIn((at) => zone.offset(at), day * DAY_MS, (day + 1) * DAY_MS),
      );
    return ofDay(ms < changes.get(day)! ? day : day + 1) * MINUTE_MS;
  };
}

/** The moment in (from, to] at which the offset changes. */
export function changeIn(
  offsetAt: (ms: number) => number,
  from: number,
  to: number,
  before = offsetAt(from),
): number {
  while (to - from > 1) {
    const middle = from + Math.floor((to - from) / 2);
    if (offsetAt(middle) === before) from = middle;
    else to = middle;
  }
  return to;
}

export function isRunning(timer: { isActive?: boolean; running?: boolean }): boolean | undefined {
  return timer.isActive ?? timer.running; // `running` before cron 4
}
