/** Explains what goes wrong when a decorator of `@nestjs/schedule` is combined with one of ours. */
import { InterrexError } from 'interrex';
import { CRON_OPTIONS } from './cron-method.js';
import type { DecoratedMethod } from '../common/metadata.js';

/** The metadata keys of `@nestjs/schedule`, which it does not export. */
export const INTERVAL_OPTIONS = 'SCHEDULE_INTERVAL_OPTIONS';
export const TIMEOUT_OPTIONS = 'SCHEDULE_TIMEOUT_OPTIONS';
/** A shorter interval is a poll, for which an uneven gap does not matter. */
const POLL_MAX_MS = 5000;

export function hasRepeatingTimer(method: DecoratedMethod): boolean {
  return Boolean(method.optionsOf(INTERVAL_OPTIONS) ?? method.optionsOf(CRON_OPTIONS));
}

export function refuseSecondTimer(method: DecoratedMethod, where: string): void {
  for (const [other, key] of Object.entries({ Interval: INTERVAL_OPTIONS, Cron: CRON_OPTIONS })) {
    if (!method.optionsOf(key)) continue;
    const problem = `${where} also has @${other}, so it would run twice: remove @${other}`;
    throw new InterrexError(problem, 'CONFIG');
  }
}

export function timerWarning(method: DecoratedMethod, where: string): string | undefined {
  if (method.optionsOf(TIMEOUT_OPTIONS)) {
    return (
      `${where} also has @Timeout, so it is skipped unless this instance leads at that moment, which a new instance ` +
      'in a rolling deploy does not. Use @WhileLeader to run it on each new leader, or runOnce() with a build number ' +
      'to run it once per release (docs/start/converting.md).'
    );
  }
  const periodMs = Number(method.optionsOf<{ timeout: unknown }>(INTERVAL_OPTIONS)?.timeout);
  if (!(periodMs > POLL_MAX_MS)) return undefined;
  return (
    `${where} also has @Interval, which counts from the start of each instance, so a deploy or a failover repeats ` +
    `or delays a run. Replace both with @LeaderInterval(${periodMs}, { name, retry }), and give its errors to your tracker with onError.`
  );
}
