/** What `@LeaderCron` and `@LeaderInterval` share: each guards its method, and leaves metadata for `cron-explorer.ts`. */
import { Logger } from '@nestjs/common';
import { LEADER_CRON, LOG_CONTEXT } from '../common/constants.js';
import { wantsRun } from './cron-argument.js';
import type { LedgerJob } from './cron-job.js';
import { createJob, type CronMethod, defaultNameOf, jobOn } from './cron-method.js';
import { JobTable } from './cron-table.js';
import { replaceMethod } from '../common/decorators.js';
import type { Method } from '../common/instance-state.js';
import { callAsLeader, type Lead, registryOf } from '../supervision/leader-only.js';
import { setMethodMetadata } from '../common/metadata.js';

const logger = new Logger(LOG_CONTEXT);

/** @param wrap - is applied to the method behind the guard */
export function decorateJob(
  decorator: string,
  job: Omit<CronMethod, 'guarded' | 'argumentsOf' | 'loadedMs'>,
  target: object,
  descriptor: PropertyDescriptor | undefined,
  wrap = (inner: Method) => inner,
): CronMethod {
  const { key, where, election } = job;
  const lead: Lead = (instance, args, call) =>
    jobOf(instance, method, decorator).runCalled(
      (run) => call(args.length > 0 ? args : method.argumentsOf(run)),
      registryOf(instance, where, decorator).isBooted,
    );
  const inner = replaceMethod(decorator, target, key, descriptor, (instance, args) =>
    callAsLeader(decorator, instance, guarded, args, { election }, lead),
  );
  const guarded = wrap(inner);
  const passesRun = job.passRun ?? guessPassRun(target, key, where);
  const argumentsOf = (run: unknown) => (passesRun ? [run] : []);
  const method: CronMethod = { ...job, guarded, argumentsOf, loadedMs: Date.now() };
  if (Reflect.hasOwnMetadata(LEADER_CRON, target, key))
    logger.error(`${where} is applied twice, and only the upper schedule runs: use two methods`);
  setMethodMetadata(LEADER_CRON, method, target, key, descriptor!.value as Method);
  return method;
}

function guessPassRun(target: object, key: string | symbol, where: string): boolean {
  const guess = wantsRun(target, key);
  if (guess !== 'unclear') return guess;
  logger.warn(
    `${where}: its first parameter may be meant for other callers, so a tick passes no argument. ` +
      'Set passRun: true to receive the run, or passRun: false to confirm.',
  );
  return false;
}

/** An instance that the explorer has not scheduled, such as a request-scoped one, gets a job for its calls alone. */
function jobOf(instance: object, method: CronMethod, decorator: string): LedgerJob {
  const known = jobOn(instance, method);
  if (known !== undefined) return known;
  const { where, election, cron } = method;
  const table = JobTable.of(registryOf(instance, where, decorator).named(election, where));
  return createJob(instance, method, table, cron.name || defaultNameOf(instance, method));
}
