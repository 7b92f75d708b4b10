/**
 * `@interrex/nestjs/schedule`: `LeaderCron`, a cron of `@nestjs/schedule` whose ticks run once among all instances. Who
 * needs no cron needs no `@nestjs/schedule`, hence an entry of its own.
 *
 * A job has more methods on its class, which nobody sees. One is called by its cron, and one when this instance is
 * elected. Both go through the decorated method, with all that stands on it.
 */
import { Logger } from '@nestjs/common';
import { Cron, SchedulerRegistry } from '@nestjs/schedule';
import { type Election, InterrexError } from 'interrex';
import { LOG_CONTEXT, ON_LEADER_SEEN } from './constants.js';
import { LedgerJob, type LedgerOptions } from './cron-job.js';
import type { CronJob } from './cron-times.js';
import { type AsyncMethodDecorator, leaderOnly, OnElected } from './decorators.js';
import { electionOf, type Method, moduleOf, whileGranted } from './leader-only.js';
import { asName, asNumber, asText, booleanOf, shown } from './settings.js';
import { shared } from './shared.js';

type CronTime = Parameters<typeof Cron>[0];
type CronOptions = NonNullable<Parameters<typeof Cron>[1]>;

/** Each number and boolean may be a string as well. */
type OrStrings<Options, Text> = {
  [Name in keyof Options]:
    Options[Name] | ([Extract<Options[Name], number | boolean>] extends [never] ? never : Text);
};

/** Those of `@Cron`, and four of its own. */
export type LeaderCronOptions<Text = never> = OrStrings<CronOptions, Text> & {
  /** The election's name; that of `forRoot` if absent. */
  election?: string;
  /** True: a run that is interrupted by a crash or a loss of leadership is run again by the next leader. */
  retry?: boolean | string;
  /** How late a tick may start after a failover, in milliseconds. Default 60,000. */
  grace?: number | string;
} & (
    | { catchUp?: false }
    | {
        /** True: the latest missed tick is made up by the next leader, however late. Needs a `name`. */
        catchUp: boolean | Text;
        name: string;
      }
  );

const BOOLEANS = ['catchUp', 'retry', 'disabled', 'waitForCompletion', 'unrefTimeout'];
const NUMBERS = ['grace', 'utcOffset', 'threshold', 'initialDelay'];

/** The names that unnamed jobs have taken in each election, whichever copy of this package asks. */
const taken = shared('job-names', () => new WeakMap<Election, Set<string>>());

/**
 * `@Cron` for several instances: each has the cron, and each tick runs once, on the leader. The method must return a
 * promise.
 *
 * @param cronTime - as for `@Cron`
 * @param options - those of `@Cron`, `election`, `catchUp`, `retry` and `grace`
 */
export function LeaderCron(
  cronTime: CronTime,
  options: LeaderCronOptions<string> = {},
): AsyncMethodDecorator {
  return (target, key, descriptor) => {
    const where = `@LeaderCron on ${target.constructor.name}.${String(key)}`;
    const { election, catchUp, retry, grace, ...cron } = converted(options, where);
    const method = descriptor?.value as unknown as Method;
    leaderOnly('@LeaderCron', election === undefined ? {} : { election })(target, key, descriptor);
    if (catchUp === true && (typeof cronTime !== 'string' || !cron.name)) {
      throw new TypeError(
        `${where} has catchUp, and ${cron.name ? 'a date' : 'no name'}: ` +
          'catching up requires a cron expression, and a name under which the ticks are recorded',
      );
    }
    if (grace !== undefined && !(typeof grace === 'number' && grace > 0)) {
      throw new TypeError(`${where}: grace must be a number of milliseconds above 0`);
    }
    const loadedMs = Date.now();
    const jobs = new WeakMap<object, LedgerJob>();
    // An unnamed job gets a random name from Nest, so it is known by what its callback is called on.
    const context = {};
    const claimed = new WeakSet<CronJob>();

    // Where a subclass has the method anew, with no cron on it, nothing may call it.
    const isMeant = (instance: object) => ownerOf(instance, key) === target;
    const callOn = (instance: object) => (instance as Record<typeof key, Method>)[key]!();
    const jobOf = (instance: object): LedgerJob | undefined => {
      const known = jobs.get(instance);
      if (known !== undefined) return known;
      const isOurs = (job: CronJob) => (job.context as unknown) === context && !claimed.has(job);
      const all = cronJobsOf(instance, where, catchUp === true);
      const found = cron.name ? all.get(cron.name) : [...all.values()].find(isOurs);
      if (found === undefined) return undefined;
      claimed.add(found);
      const chosen = electionOf(instance, where, election);
      const name = cron.name || freeName(chosen, `${instance.constructor.name}.${String(key)}`);
      const call = async () => whileGranted(method, () => callOn(instance));
      const job = new LedgerJob(chosen, found, { name, call }, { catchUp, retry, grace }, loadedMs);
      jobs.set(instance, job);
      return job;
    };
    const tick = async function (this: object) {
      if (!isMeant(this)) return;
      const job = jobOf(this);
      // Before version 4, @nestjs/schedule does not pass the context on.
      if (job !== undefined) await job.fire();
      else if (catchUp !== true) await callOn(this);
    };
    const elected = async function (this: object) {
      try {
        if (isMeant(this)) await jobOf(this)?.takeOver();
      } catch (error) {
        new Logger(LOG_CONTEXT).error(error); // a failed tick, and no handler that has stopped working
      }
    };
    hide(
      target,
      `${String(key)} (tick)`,
      tick,
      Cron(asText(cronTime), Object.assign({ context }, cron as CronOptions)),
    );
    hide(target, `${String(key)} (missed tick)`, elected, OnElected(election));
    if (catchUp === true) return;
    // A standby opens the ledger to learn whether its leader runs ticks without recording them.
    const watch = async function (this: object) {
      await electionOf(this, where, election)
        .jobs()
        .catch(() => []); // the next tick has the same trouble
    };
    hide(target, `${String(key)} (leader)`, watch, () =>
      Reflect.defineMetadata(ON_LEADER_SEEN, { name: election }, watch),
    );
  };
}

type Converted = CronOptions & LedgerOptions & { election?: string };

/** `@Cron` takes any string for true, so that `disabled: 'false'` would disable the job. */
function converted(options: LeaderCronOptions<string>, where: string): Converted {
  const read = (name: string, value: unknown): unknown => {
    if (BOOLEANS.includes(name)) return booleanOf(`${where}: ${name}`, value);
    if (NUMBERS.includes(name)) {
      const number = asNumber(value);
      // cron reads an offset such as '+02:00' itself.
      if (typeof number !== 'string' || name === 'utcOffset') return asText(number);
      throw new TypeError(
        `${where}: ${name} must be a number of milliseconds, not ${shown(value)}`,
      );
    }
    return name === 'timeZone' ? asText(value) : asName(value);
  };
  const given = Object.entries(options ?? {}); // JavaScript has null, too
  return Object.fromEntries(given.map(([name, value]) => [name, read(name, value)]));
}

/** Two classes may have one name, and one class two instances: each has a job of its own. */
function freeName(election: Election, wanted: string): string {
  const names = taken.get(election) ?? new Set();
  taken.set(election, names);
  let name = wanted;
  for (let count = 2; names.has(name); count++) name = `${wanted} #${count}`;
  names.add(name);
  return name;
}

/** Which prototype of an instance has a method of this name. */
function ownerOf(instance: object, key: string | symbol): object | undefined {
  let prototype = Object.getPrototypeOf(instance) as object | null;
  while (prototype !== null && !Object.hasOwn(prototype, key)) {
    prototype = Object.getPrototypeOf(prototype) as object | null;
  }
  return prototype ?? undefined;
}

/** A job is missing where the application took it away, has its crons switched off, or is not that far yet. */
function cronJobsOf(instance: object, where: string, insists: boolean): Map<string, CronJob> {
  try {
    return moduleOf(instance)!.get(SchedulerRegistry, { strict: false }).getCronJobs();
  } catch (error) {
    if (!insists) return new Map(); // a unit test may call the method itself
    throw new InterrexError(
      `${where} has no cron job: import ScheduleModule.forRoot() (${(error as Error).message})`,
      'CONFIG',
    );
  }
}

/** Puts a method beside the decorated one, where Nest's scanners find it. */
function hide(
  target: object,
  name: string,
  method: Method,
  decorator: (target: object, key: string, descriptor: PropertyDescriptor) => void,
): void {
  const descriptor = { value: method, configurable: true, writable: true };
  decorator(target, name, descriptor);
  Object.defineProperty(target, name, descriptor);
}
