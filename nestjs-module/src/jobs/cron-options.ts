/** The options of `@LeaderCron` and `LeaderScheduler.add`: their types, and their conversion from strings. */
import type { Cron } from '@nestjs/schedule';
import type { Repetition } from 'interrex';
import {
  isAccepted,
  JOB_OPTIONS,
  jobOptionNames,
  type JobPolicy,
  unclearRepetition,
  unmetNeed,
} from 'interrex/internal';
import type { CommonOptions } from './cron-job.js';
import type { JobName } from './job-name.js';
import { asBoolean, asName, asNumber, asText, booleanOf, shown } from '../common/settings.js';

export type CronOptions = NonNullable<Parameters<typeof Cron>[1]>;

/** Each number and boolean may be a string as well. `Omit` would merge the union of `timeZone` and `utcOffset`. */
type OrStrings<Options, Text> = {
  [Name in keyof Options as Exclude<Name, 'name'>]:
    Options[Name] | ([Extract<Options[Name], number | boolean>] extends [never] ? never : Text);
};

/** Those of `@Cron`, and its own. An expression that depends on the time zone needs one of `timeZone` and `utcOffset`. */
export type LeaderCronOptions<Text = never> = OrStrings<CronOptions, Text> &
  CommonOptions<Text> &
  Repetition<Text> & {
    /** The job's name in the ledger and in `SchedulerRegistry`. */
    name: JobName;
    /** Whether a tick passes its `JobRun` to the method. By default, the method's first parameter decides. */
    passRun?: boolean | Text;
  };

/** What {@link LeaderScheduler.add} takes. */
export type LeaderScheduleOptions<Text = never> = CommonOptions<Text> &
  Repetition<Text> & {
    /** It or `utcOffset` is required if the expression depends on the time zone. */
    timeZone?: string | undefined;
    /** In minutes, instead of `timeZone`. */
    utcOffset?: number | Text | undefined;
  };

export interface JobOptions {
  readonly name: JobName | undefined;
  readonly election: string | undefined;
  readonly passRun: boolean | undefined;
  readonly ledger: JobPolicy;
  /** What `@nestjs/schedule` is given. */
  readonly cron: CronOptions & { initialDelay?: number };
  /** Why the job is refused as it is written, each with its remedy. */
  readonly problems: readonly string[];
}

// The options of this module and of `@Cron`. `interrex` defines those of the job.
const BOOLEANS = ['passRun', 'disabled', 'waitForCompletion', 'unrefTimeout'];
const NUMBERS = ['utcOffset', 'threshold', 'initialDelay'];

export function badArgument(message: string, options?: ErrorOptions): TypeError {
  return Object.assign(new TypeError(message, options), { code: 'ERR_INVALID_ARG_VALUE' });
}

/** `where` names the job in an error. */
export function jobOptionsOf(options: object | null, where: string): JobOptions {
  const { name, election, passRun, ...given } = Object.fromEntries(
    Object.entries(options ?? {}) // JavaScript has null, too
      .map(([name, value]) => [name, converted(name, value, where)]),
  );
  const part = (isForLedger: boolean) =>
    Object.fromEntries(
      Object.entries(given).filter(([name]) => Object.hasOwn(JOB_OPTIONS, name) === isForLedger),
    );
  const ledger = part(true) as Partial<JobPolicy>;
  const cron = part(false);
  const known = ['name', 'election', ...jobOptionNames(), 'timeZone', ...BOOLEANS, ...NUMBERS];
  const problems = Object.keys(cron)
    .filter((it) => !known.includes(it))
    .map((it) => `unknown option ${it} (the options are ${known.join(', ')})`);
  for (const [name, value] of Object.entries(ledger)) check(name, value, where);
  const problem = unmetNeed(ledger);
  if (problem) throw badArgument(`${where}: ${problem}`);
  const unclear = unclearRepetition(ledger);
  if (unclear) problems.push(unclear);
  const overlap = ledger.overlap ?? (cron.waitForCompletion ? 'prefer-skip' : undefined);
  return {
    name: name as JobName | undefined,
    election: election as string | undefined,
    passRun: passRun as boolean | undefined,
    ledger: { ...ledger, overlap },
    cron,
    problems,
  };
}

/** For a single date and a testing module, which catch up only if the application has written that. */
export function withoutDefaultCatchUp(policy: JobPolicy): JobPolicy {
  return { ...policy, catchUp: policy.catchUp ?? false };
}

function check(name: string, value: unknown, where: string): void {
  const option = JOB_OPTIONS[name]!;
  if (value === undefined || isAccepted(option, value)) return;
  throw badArgument(`${where}: ${name} is ${shown(value)}, but must be ${option.rule}`);
}

/** `@Cron` takes any string for true, so that `disabled: 'false'` would disable the job. */
function converted(name: string, value: unknown, where: string): unknown {
  const option = JOB_OPTIONS[name];
  if (option?.type === 'boolean') return asBoolean(value);
  if (BOOLEANS.includes(name)) return booleanOf(`${where}: ${name}`, value);
  if (option?.type === 'number' || NUMBERS.includes(name)) {
    const number = asNumber(value);
    // cron reads an offset such as '+02:00' itself.
    if (typeof number !== 'string' || name === 'utcOffset') return asText(number);
    const rule = option && !option.unit ? option.rule : 'a number of milliseconds';
    throw badArgument(`${where}: ${name} must be ${rule}, not ${shown(value)}`);
  }
  return name === 'timeZone' || option?.type === 'string' ? asText(value) : asName(value);
}
