/**
 * Which tick of a cron job a moment belongs to. All instances have to agree on that, so it is computed
 * from the expression, never from when a timer fired.
 *
 * The `cron` package finds times well in UTC, but around a change of the clocks it also fires at times
 * that its expression does not name. So times are found on the wall clock, as if that were UTC, and then
 * placed in the time zone: a fixed hour that occurs twice is due once, and one that is skipped is due
 * when the clocks jump. A job of every hour goes by elapsed time.
 */
import type { Calendar, Ticks } from 'interrex/internal';
import {
  changeIn,
  type CronTime,
  DAY_MS,
  isEveryHour,
  offsetsOf,
  SECOND_MS,
  wallSearch,
} from './cron-calendar.js';

const delays = new WeakMap<CronTime, number>();

/** Moves all ticks of a time that has not been used yet. */
export function setDelay(time: CronTime, delayMs: number): void {
  delays.set(time, delayMs);
}

const delayOf = (time: CronTime) => delays.get(time) ?? 0;

/** The same for every instance with this schedule, and as release 504ac8a writes it. */
function scheduleOf(time: CronTime): string {
  const { source, timeZone, utcOffset } = time;
  const text = [source, timeZone ?? utcOffset]
    .join(' ')
    .trim()
    .replace(/[\t-\r]/g, ' ');
  return delayOf(time) ? `${text} +${delayOf(time)} ms` : text;
}

const calendars = new WeakMap<CronTime, Calendar>();

/** Always the same object for one time. */
export function calendarOf(time: CronTime): Calendar {
  if (!calendars.has(time))
    calendars.set(time, { schedule: scheduleOf(time), ticksAt: (nowMs) => ticksAt(time, nowMs) });
  return calendars.get(time)!;
}

const latest = new WeakMap<CronTime, Ticks>();

export function ticksAt(time: CronTime, nowMs: number): Ticks {
  const known = latest.get(time);
  if (known && known.tick <= nowMs && nowMs < known.next) return known;
  const delayMs = delayOf(time);
  const { tick, next } = search(time, nowMs - delayMs);
  return latest.set(time, { tick: tick + delayMs, next: next + delayMs }).get(time)!;
}

function search(time: CronTime, nowMs: number): Ticks {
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

/** Returns a function that gives the first tick after a moment. */
export function successor(time: CronTime): (ms: number) => number {
  const wallAfter = wallSearch(time);
  const offsetAt = offsetsOf(time);

  /** Within one offset the wall clock runs evenly. The search starts again where that changes. */
  const byElapsedTime = (ms: number): number => {
    for (let from = ms, offset = offsetAt(ms); ;) {
      const found = wallAfter(from + offset) - offset;
      if (offsetAt(found) === offset) return found;
      from = changeIn(offsetAt, from, found, offset) - 1;
      offset = offsetAt(from + 1);
    }
  };

  const byWallClock = (ms: number): number => {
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
