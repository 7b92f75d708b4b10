/** The options of `@LeaderCron` and `LeaderScheduler.add`: their types, and their conversion from strings. */
import { Logger } from '@nestjs/common';
import type { Cron } from '@nestjs/schedule';
import {
  isAccepted,
  JOB_OPTIONS,
  jobOptionNames,
  type JobPolicy,
  unmetNeed,
} from 'interrex/internal';
import { LOG_CONTEXT } from '../common/constants.js';
import type { CommonOptions } from './cron-job.js';
import { asBoolean, asName, asNumber, asText, booleanOf, shown } from '../common/settings.js';

export type CronOptions = NonNullable<Parameters<typeof Cron>[1]>;

/** Each number and boolean may be a string as well. */
type OrStrings<Options, Text> = {
  [Name in keyof Options]:
    Options[Name] | ([Extract<Options[Name], number | boolean>] extends [never] ? never : Text);
};

/** Those of `@Cron`, and its own. Give at most one of `timeZone` and `utcOffset`. */
export type LeaderCronOptions<Text = never> = OrStrings<CronOptions, Text> &
  CommonOptions<Text> & {
    /** Whether a tick passes its `JobRun` to the method. By default, the method's first parameter decides. */
    passRun?: boolean | Text;
  } & (
    | { catchUp?: false }
    | {
        /** True: the latest missed tick is made up by the next leader, however late. Needs a `name`. */
        catchUp: boolean | Text;
        /** The job's name in the ledger and in `SchedulerRegistry`. In the ledger, the default is `Class.method`. */
        name: string;
      }
  );

/** What {@link LeaderScheduler.add} takes. */
export interface LeaderScheduleOptions<Text = never> extends CommonOptions<Text> {
  /** True: the latest missed tick is made up by the next leader, however late. */
  catchUp?: boolean | Text;
  timeZone?: string | undefined;
  /** In minutes, instead of `timeZone`. */
  utcOffset?: number | Text | undefined;
}

export interface JobOptions {
  readonly election: string | undefined;
  readonly passRun: boolean | undefined;
  readonly ledger: JobPolicy;
  /** What `@nestjs/schedule` is given. */
  readonly cron: CronOptions & { initialDelay?: number };
}

// The options of this module and of `@Cron`. `interrex` defines those of the job.
const BOOLEANS = ['passRun', 'disabled', 'waitForCompletion', 'unrefTimeout'];
const NUMBERS = ['utcOffset', 'threshold', 'initialDelay'];

export function badArgument(message: string, options?: ErrorOptions): TypeError {
  return Object.assign(new TypeError(message, options), { code: 'ERR_INVALID_ARG_VALUE' });
}

/** `where` names the job in an error. */
export function jobOptionsOf(options: object | null, where: string): JobOptions {
  const { election, passRun, ...given } = Object.fromEntries(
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
  // Only a warning: earlier releases ignored it, and a later @nestjs/schedule may know it.
  for (const name of Object.keys(cron).filter((it) => !known.includes(it)))
    new Logger(LOG_CONTEXT).warn(
      `${where}: unknown option ${name} (the options are ${known.join(', ')})`,
    );
  for (const [name, value] of Object.entries(ledger)) check(name, value, where);
  const problem = unmetNeed(ledger);
  if (problem) throw badArgument(`${where}: ${problem}`);
  const policy = ledger.overlap ?? (cron.waitForCompletion ? 'prefer-skip' : 'allow');
  return {
    election: election as string | undefined,
    passRun: passRun as boolean | undefined,
    ledger: { ...ledger, overlap: policy },
    cron,
  };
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
