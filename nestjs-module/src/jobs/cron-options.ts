/** The options of `@LeaderCron` and `LeaderScheduler.add`: their types, and their conversion from strings. */
import { Logger } from '@nestjs/common';
import type { Cron } from '@nestjs/schedule';
import { LOG_CONTEXT } from '../common/constants.js';
import type { CommonOptions, LedgerOptions } from './cron-job.js';
import { asName, asNumber, asText, booleanOf, shown } from '../common/settings.js';

export type CronOptions = NonNullable<Parameters<typeof Cron>[1]>;

/** Each number and boolean may be a string as well. */
type OrStrings<Options, Text> = {
  [Name in keyof Options]:
    Options[Name] | ([Extract<Options[Name], number | boolean>] extends [never] ? never : Text);
};

/** Those of `@Cron`, and its own. */
export type LeaderCronOptions<Text = never> = OrStrings<CronOptions, Text> &
  CommonOptions<Text> & {
    /** Whether a tick passes its `JobRun` to the method. By default, the method's first parameter decides. */
    passRun?: boolean | Text;
  } & (
    | { catchUp?: false }
    | {
        /** True: the latest missed tick is made up by the next leader, however late. Needs a `name`. */
        catchUp: boolean | Text;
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
  readonly ledger: LedgerOptions;
  /** What `@nestjs/schedule` is given. */
  readonly cron: CronOptions & { initialDelay?: number };
}

const BOOLEANS = ['catchUp', 'retry', 'passRun', 'disabled', 'waitForCompletion', 'unrefTimeout'];
const NUMBERS = ['grace', 'jitter', 'utcOffset', 'threshold', 'initialDelay'];
const FOR_LEDGER = ['jitter', 'catchUp', 'retry', 'grace', 'overlap'];
const KNOWN = ['name', 'election', 'overlap', 'timeZone', ...BOOLEANS, ...NUMBERS];
const JITTER_MAX_MS = 366 * 86_400_000;
const OVERLAPS = ['allow', 'skip', 'wait'];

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
      Object.entries(given).filter(([name]) => FOR_LEDGER.includes(name) === isForLedger),
    );
  const ledger = part(true) as Partial<LedgerOptions>;
  const cron = part(false);
  // Only a warning: earlier releases ignored it, and a later @nestjs/schedule may know it.
  for (const name of Object.keys(cron).filter((it) => !KNOWN.includes(it)))
    new Logger(LOG_CONTEXT).warn(
      `${where}: unknown option ${name} (the options are ${KNOWN.join(', ')})`,
    );
  const { grace, overlap } = ledger;
  if (grace !== undefined && !(typeof grace === 'number' && grace > 0)) {
    throw badArgument(`${where}: grace must be a number of milliseconds above 0`);
  }
  const { jitter = 0 } = ledger;
  if (!Number.isInteger(jitter) || jitter < 0 || jitter > JITTER_MAX_MS) {
    throw badArgument(
      `${where}: jitter is ${shown(jitter)}, but must be a whole number of milliseconds, from 0 to 366 days`,
    );
  }
  if (overlap !== undefined && !OVERLAPS.includes(overlap)) {
    throw badArgument(
      `${where}: overlap is ${shown(overlap)}, but must be 'allow', 'skip' or 'wait'`,
    );
  }
  const policy = overlap ?? (cron.waitForCompletion ? 'prefer-skip' : 'allow');
  return {
    election: election as string | undefined,
    passRun: passRun as boolean | undefined,
    ledger: { ...ledger, overlap: policy },
    cron,
  };
}

/** `@Cron` takes any string for true, so that `disabled: 'false'` would disable the job. */
function converted(name: string, value: unknown, where: string): unknown {
  if (BOOLEANS.includes(name)) return booleanOf(`${where}: ${name}`, value);
  if (NUMBERS.includes(name)) {
    const number = asNumber(value);
    // cron reads an offset such as '+02:00' itself.
    if (typeof number !== 'string' || name === 'utcOffset') return asText(number);
    throw badArgument(`${where}: ${name} must be a number of milliseconds, not ${shown(value)}`);
  }
  return name === 'timeZone' || name === 'overlap' ? asText(value) : asName(value);
}
