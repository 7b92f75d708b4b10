/** `@LeaderInterval`: a job that is due once per period. Neither its code nor its types may need `@nestjs/schedule`. */
import type { Repetition, ScheduleOptions } from 'interrex';
import { jobOptionNames, Period } from 'interrex/internal';
import { badArgument, jobOptionsOf } from './cron-options.js';
import type { AsyncMethodDecorator } from '../common/decorators.js';
import { decorateJob } from './job-decorator.js';
import type { JobName } from './job-name.js';
import { asNumber, refuseUnknown, shown } from '../common/settings.js';

const OWN_OPTIONS = ['name', 'election', 'passRun', 'disabled', 'waitForCompletion'];

/** What {@link LeaderInterval} takes. */
export type LeaderIntervalOptions = ScheduleOptions &
  Repetition & {
    /** The job's name in the ledger. */
    name: JobName;
    /** The election's name; that of `forRoot` if absent. */
    election?: string;
    /** Whether a tick passes its `JobRun` to the method. By default, the method's first parameter decides. */
    passRun?: boolean | string;
    /** True: this instance does not schedule the job. */
    disabled?: boolean | string;
    /** As `overlap: 'skip'`, but a backend without locks is accepted, with a warning. */
    waitForCompletion?: boolean | string;
  };

/**
 * Runs the method on the leader at each multiple of the period in Unix time, so deploys do not change its rhythm. A tick
 * starts at most once, unless `retry` is set. The method receives its `JobRun`, and must return a promise.
 *
 * Example: `@LeaderInterval(60_000, { name: 'refresh', retry: true }) async refresh({ signal }: JobRun) { await poll(signal); }`
 *
 * @param period - in milliseconds
 */
export function LeaderInterval(
  period: number | string,
  options: LeaderIntervalOptions,
): AsyncMethodDecorator {
  return (target, key, descriptor) => {
    const where = `@LeaderInterval on ${target.constructor.name}.${String(key)}`;
    if (typeof period === 'string' && typeof asNumber(options) === 'number')
      throw badArgument(
        `${where}: the period comes first, as in @LeaderInterval(${Number(options)}, { name: ${shown(period)} })`,
      );
    const periodMs = periodOf(period, where);
    refuseUnknown(options, [...OWN_OPTIONS, ...jobOptionNames()], where, badArgument);
    const job = jobOptionsOf(options, where);
    if ((job.ledger.jitter ?? 0) > periodMs)
      throw badArgument(`${where}: jitter is ${job.ledger.jitter}, but must not exceed the period`);
    decorateJob('@LeaderInterval', { ...job, key, where, periodMs }, target, descriptor);
  };
}

function periodOf(period: unknown, where: string): number {
  const ms = asNumber(period);
  if (typeof ms === 'number' && Number.isInteger(ms) && ms >= Period.MIN_MS && ms <= Period.MAX_MS)
    return ms;
  throw badArgument(
    `${where}: the period is ${shown(period)}, but must be a whole number of milliseconds, from ${Period.MIN_MS} to 366 days`,
  );
}
