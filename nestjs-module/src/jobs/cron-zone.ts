/** Requires a time zone of a job whose ticks would otherwise depend on the host. */
import { dependsOnZone } from 'interrex/internal';
import type { JobOptions } from './cron-options.js';
import { attempt, stoppedTimer } from './schedule-checks.js';
import { asText, shown } from '../common/settings.js';

/** This host's zone is not suggested: on a developer's machine it would move the job's ticks in production. */
export function zoneProblems(cronTime: unknown, { timeZone, utcOffset }: JobOptions['cron']) {
  const expression = asText(cronTime);
  if (timeZone || utcOffset || utcOffset === 0 || typeof expression !== 'string') return [];
  // A test may have mocked the package, and an invalid expression is refused when its timer is made.
  if (!attempt(() => dependsOnZone(stoppedTimer(expression).cronTime))) return [];
  return [
    `the ticks of ${shown(expression)} depend on the time zone. Add timeZone: '<zone>' with the IANA name of the zone ` +
      "in which production runs this job, which may not be this host's",
  ];
}
