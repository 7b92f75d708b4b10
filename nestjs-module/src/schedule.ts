/**
 * `@interrex/nestjs/schedule`: cron jobs of `@nestjs/schedule` whose ticks start at most once among all instances. Only
 * cron jobs need `@nestjs/schedule`, hence an entry of its own.
 *
 * `LeaderCron` guards its method and leaves metadata. `cron-explorer.ts` makes the job and its timer.
 */
import { ModulesContainer } from '@nestjs/core';
import * as schedule from '@nestjs/schedule';
import { Cron, SchedulerRegistry } from '@nestjs/schedule';
import { CRON_OPTIONS, type CronMethod, instrumentation } from './jobs/cron-method.js';
import {
  badArgument,
  jobOptionsOf,
  type LeaderCronOptions,
  withoutDefaultCatchUp,
} from './jobs/cron-options.js';
import { zoneProblems } from './jobs/cron-zone.js';
import { isTurnedOff } from './jobs/job-problems.js';
import type { AsyncMethodDecorator } from './common/decorators.js';
import { type Method, onInjection } from './common/instance-state.js';
import { decorateJob } from './jobs/job-decorator.js';
import { checkScheduleFor } from './jobs/schedule-checks.js';
import { copyIdentity } from './common/metadata.js';
import { ElectionRegistry } from './election/registry.js';
import { asText, configError } from './common/settings.js';

export type { LeaderCronOptions, LeaderScheduleOptions } from './jobs/cron-options.js';
export { LeaderInterval, type LeaderIntervalOptions } from './jobs/leader-interval.js';
export { LeaderScheduler } from './jobs/leader-scheduler.js';

type CronTime = Parameters<typeof Cron>[0];

// Not a named import, which a test's mock of the package may lack.
instrumentation.asInterval = (call, { periodMs, key }) =>
  decorated(schedule.Interval(periodMs!), {}, key, call);

/**
 * `@Cron` for several instances: each has the cron, and only the leader runs it. A tick starts at most once, unless
 * `retry` has an interrupted run repeated. The method receives its `JobRun`, and must return a promise.
 *
 * Example: `@LeaderCron('0 3 * * *', { name: 'report', timeZone: 'UTC', retry: true }) async report({ tick }: JobRun) { await sendReport(tick); }`
 *
 * @param cronTime - as for `@Cron`
 * @param options - those of `@Cron` and of `every()`, and also `election` and `passRun`
 */
export function LeaderCron(
  cronTime: CronTime,
  options: LeaderCronOptions<string>,
): AsyncMethodDecorator {
  return (target, key, descriptor) => {
    const where = `@LeaderCron on ${target.constructor.name}.${String(key)}`;
    const job = jobOptionsOf(options, where);
    const isDate = typeof cronTime !== 'string';
    for (const option of ['catchUp', 'jitter'] as const)
      if (isDate && job.ledger[option])
        throw badArgument(
          `${where} has ${option}, and a date: ${option} requires a cron expression`,
        );
    const ledger = isDate ? withoutDefaultCatchUp(job.ledger) : job.ledger;
    const problems = [...zoneProblems(cronTime, job.cron), ...job.problems];
    const cron = typeof job.name === 'string' ? { ...job.cron, name: job.name } : job.cron;
    const method = decorateJob(
      '@LeaderCron',
      { ...job, ledger, problems, key, where },
      target,
      descriptor,
      (it) => decorated(Cron(asText(cronTime), cron), target, key, it),
    );
    const { guarded } = method;
    const visible = descriptor!.value!;
    // For @SentryCron. Nest schedules a method by other metadata, which stays behind the guard.
    if (!Reflect.hasOwnMetadata(CRON_OPTIONS, visible))
      Reflect.defineMetadata(CRON_OPTIONS, Reflect.getMetadata(CRON_OPTIONS, guarded), visible);
    requireModule(target, method);
    checkScheduleFor(target);
  };
}

/** Sentry instruments whatever `@Cron` or `@Interval` decorates. Behind the guard it sees every run, and no tick of a standby. */
function decorated(timer: MethodDecorator, target: object, key: string | symbol, method: Method) {
  const value: Method = function (this: object, ...args) {
    return method.apply(this, args);
  };
  const descriptor = { value: copyIdentity(method, value), configurable: true, writable: true };
  timer(target, key, descriptor);
  return descriptor.value;
}

/** Without our module there is no explorer to say so. */
function requireModule(target: object, method: CronMethod): void {
  const { where } = method;
  const checked = new WeakSet<ModulesContainer>();
  onInjection(target, Symbol(where), ModulesContainer, (_, modules) => {
    if (checked.has(modules)) return;
    checked.add(modules);
    const has = (token: typeof ElectionRegistry | typeof SchedulerRegistry) =>
      [...modules.values()].some(({ providers }) => providers.has(token));
    if (!has(SchedulerRegistry) || has(ElectionRegistry)) return;
    const all = [...modules.values()].flatMap(({ providers }) => [...providers.values()]);
    if (!isTurnedOff(method, all))
      throw configError(`${where} cannot run: import LeaderElectionModule.forRoot()`);
  });
}
