/** What `@LeaderCron` and `@LeaderInterval` share: each guards its method, and leaves metadata for `cron-explorer.ts`. */
import { LEADER_CRON } from '../common/constants.js';
import { wantsRun } from './cron-argument.js';
import type { LedgerJob } from './cron-job.js';
import { createJob, type CronMethod, jobOn } from './cron-method.js';
import { examine, JobProblems } from './job-problems.js';
import { replaceMethod } from '../common/decorators.js';
import type { Method } from '../common/instance-state.js';
import { callAsLeader, type Lead, registryOf } from '../supervision/leader-only.js';
import { setMethodMetadata } from '../common/metadata.js';

const UNCLEAR_PARAMETER =
  'its first parameter may be meant for other callers. Add passRun: true if a tick is to pass its run, or ' +
  'passRun: false if it is to pass nothing';
const TWO_SCHEDULES =
  'it has two schedules, and only the upper one would run. Give each schedule its own method';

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
  const passesRun = job.passRun ?? wantsRun(target, key);
  const argumentsOf = (run: unknown) => (passesRun ? [run] : []);
  const problems = [...job.problems];
  if (passesRun === 'unclear') problems.push(UNCLEAR_PARAMETER);
  const lower = Reflect.getOwnMetadata(LEADER_CRON, target, key) as CronMethod | undefined;
  if (lower && !lower.cron.disabled) problems.push(TWO_SCHEDULES);
  const method: CronMethod = { ...job, problems, guarded, argumentsOf, loadedMs: Date.now() };
  setMethodMetadata(LEADER_CRON, method, target, key, descriptor!.value as Method);
  return method;
}

/** An instance that the explorer has not scheduled, such as a request-scoped one, gets a job for its calls alone. */
function jobOf(instance: object, method: CronMethod, decorator: string): LedgerJob {
  const known = jobOn(instance, method);
  if (known !== undefined) return known;
  const registry = registryOf(instance, method.where, decorator);
  const { name, problems } = examine(instance, method);
  const found = new JobProblems();
  found.add(method.where, problems);
  found.refuse();
  return createJob(instance, method, registry, name);
}
