/** Why a decorated job is refused. One error lists all such jobs, so that an application needs only one round of changes. */
import { isJobName, JOB_NAME_RULE } from 'interrex/internal';
import type { CronMethod } from './cron-method.js';
import type { Provider } from '../common/provider-copies.js';
import { asName, configError, shown } from '../common/settings.js';

/** The token of `ScheduleModule`'s options, which that package does not export. */
const SCHEDULE_OPTIONS = 'SCHEDULE_MODULE_OPTIONS';

export class JobProblems {
  /** By the job's place in the source. */
  private readonly found = new Map<string, Set<string>>();

  add(where: string, problems: readonly string[]): void {
    if (problems.length > 0)
      this.found.set(where, new Set([...(this.found.get(where) ?? []), ...problems]));
  }

  /** Throws what has been added since the last call. */
  refuse(): void {
    const { size } = this.found;
    if (size === 0) return;
    const jobs = [...this.found].map(([where, problems]) =>
      [`${where}:`, ...problems].join('\n  - '),
    );
    this.found.clear();
    const heading = size === 1 ? '1 job needs a change' : `${size} jobs need a change`;
    throw configError(`${heading}:\n${jobs.join('\n')}`);
  }
}

/** The job's name on this instance, which is of no use if there are problems. */
export function examine(instance: object, method: CronMethod) {
  const given = method.name;
  const name = typeof given === 'function' ? asName(given(instance as never)) : (given ?? '');
  const problems = [...method.problems];
  if (!given) problems.unshift(missingName(instance.constructor.name, method));
  else if (!isJobName(name))
    problems.unshift(`its name is ${shown(name)}, but must be ${JOB_NAME_RULE}`);
  return { name, problems };
}

/** Release 0.9 recorded a job without a name as `Class.method`. */
export function missingName(className: string, method: CronMethod): string {
  const problem = `it has no name. Add name: '${className}.${String(method.key)}', which keeps any record and pause that it has`;
  if (!isInherited(className, method)) return problem;
  return `${problem}. If several providers inherit the method, make name a function of the instance that returns each one's`;
}

/** Names the provider too, if it has inherited the method. */
export function placeOf(className: string, method: CronMethod): string {
  return isInherited(className, method) ? `${method.where}, in ${className}` : method.where;
}

function isInherited(className: string, { where, key }: CronMethod): boolean {
  return !where.endsWith(` ${className}.${String(key)}`);
}

export function takenName(name: string, method: CronMethod, owner: CronMethod): string {
  if (owner !== method)
    return `${owner.where} already has the name '${name}'. Give each job its own name`;
  return (
    `several providers have this method, and each would run it as '${name}'. ` +
    'Make name a function that returns another name for each, such as name: (instance) => instance.jobName'
  );
}

/** Whether the application has said that this job is not meant to run here. */
export function isTurnedOff({ cron, periodMs }: CronMethod, providers: Provider[]): boolean {
  if (cron.disabled) return true;
  const options = providers.filter(({ token }) => token === SCHEDULE_OPTIONS);
  const isOff = ({ instance }: Provider) =>
    'cronJobs' in Object(instance) && !(instance as { cronJobs: unknown }).cronJobs;
  return !periodMs && options.length > 0 && options.every(isOff);
}
