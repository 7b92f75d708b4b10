/** Refuses a decorator of `@nestjs/schedule` beside one of ours, where that would lose or repeat runs. */
import { InterrexError } from 'interrex';
import { CRON_OPTIONS } from './cron-method.js';
import type { DecoratedMethod } from '../common/metadata.js';
import { shown } from '../common/settings.js';

/** The metadata keys of `@nestjs/schedule`, which it does not export. */
export const INTERVAL_OPTIONS = 'SCHEDULE_INTERVAL_OPTIONS';
export const TIMEOUT_OPTIONS = 'SCHEDULE_TIMEOUT_OPTIONS';
/** A shorter interval is a poll, for which an uneven gap does not matter. */
const POLL_MAX_MS = 5000;

export function hasInterval(method: DecoratedMethod): boolean {
  return Boolean(method.optionsOf(INTERVAL_OPTIONS));
}

export function refuseSecondTimer(method: DecoratedMethod, where: string): void {
  for (const [other, key] of Object.entries({ Interval: INTERVAL_OPTIONS, Cron: CRON_OPTIONS })) {
    if (!method.optionsOf(key)) continue;
    const problem = `${where} also has @${other}, so it would run twice: remove @${other}`;
    throw new InterrexError(problem, 'CONFIG');
  }
}

/** Why a `@LeaderOnly` method cannot have its timer, and what to write instead. `name` is that of the job. */
export function timerProblems(method: DecoratedMethod, name: string, election?: string): string[] {
  const options = (...more: string[]) => {
    const of = election ? [`election: ${shown(election)}`] : [];
    return `{ ${[`name: ${shown(name)}`, ...of, ...more, 'retry: false'].join(', ')} }`;
  };
  const rest =
    'Write retry: true if the work is safe to repeat. On a backend without a job ledger, use @LeaderPoll or another backend';
  const problems = [];
  const cron = method.optionsOf<{ cronTime: unknown; timeZone?: string }>(CRON_OPTIONS);
  if (cron) {
    const time = typeof cron.cronTime === 'string' ? shown(cron.cronTime) : 'time';
    const zone = `timeZone: ${shown(cron.timeZone ?? Intl.DateTimeFormat().resolvedOptions().timeZone)}`;
    problems.push(
      `it also has @Cron, so a deploy or a failover would lose ticks. Replace both with @LeaderCron(${time}, ${options(zone)}), ` +
        `and keep its other options. ${rest}`,
    );
  }
  if (method.optionsOf(TIMEOUT_OPTIONS)) {
    problems.push(
      'it also has @Timeout, so every new instance of a rolling deploy would skip it. Use @WhileLeader to run it on each new ' +
        'leader, or runOnce() with a build number to run it once per release (docs/start/converting.md)',
    );
  }
  const periodMs = Number(method.optionsOf<{ timeout: unknown }>(INTERVAL_OPTIONS)?.timeout);
  if (periodMs > POLL_MAX_MS) {
    problems.push(
      'it also has @Interval, which counts from the start of each instance, so a deploy or a failover would repeat or delay ' +
        `a run. Replace both with @LeaderInterval(${periodMs}, ${options()}). ${rest}`,
    );
  }
  return problems;
}
