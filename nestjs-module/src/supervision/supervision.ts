/** The options of `@WhileLeader` and `@WhileOwner`: their defaults and their validation. */
import { inspect } from 'node:util';
import { InterrexError } from 'interrex';
import type { Policy } from 'interrex/internal';
import { TIMER_MAX_MS } from '../common/constants.js';
import { asNumber, refuseUnknown, shown } from '../common/settings.js';

/** How a `@WhileLeader` method is supervised. Times are in milliseconds. */
export interface WhileLeaderOptions {
  /** The election's name; that of `forRoot` if absent. */
  election?: string | undefined;
  /** The delay before the first restart. It doubles with each consecutive failure. Default 250. */
  restartDelay?: number | string | undefined;
  /** The longest delay. Default 10,000, or `restartDelay` if that is longer. */
  maxRestartDelay?: number | string | undefined;
  /** Resign after this many consecutive failures, if another instance can lead and no job is running. Default 5; `Infinity` never resigns. */
  resignAfter?: number | string | undefined;
  /** A run that lasts this long resets the failure count and the delay. Default 60,000. */
  resetAfter?: number | string | undefined;
  /**
   * A run without progress for this long is aborted and restarted; if it does not return, the instance gives the work up.
   * `leadership.progress()`, a publish and a fenced add count as progress. Default: no limit.
   */
  progressTimeout?: number | string | undefined;
}

/** How a `@WhileOwner` method is supervised. */
export type WhileOwnerOptions = Omit<WhileLeaderOptions, 'election' | 'resignAfter'>;

export interface Supervision {
  readonly election: string | undefined;
  readonly restartDelay: number;
  readonly maxRestartDelay: number;
  readonly resignAfter: number;
  readonly resetAfter: number;
  readonly progressTimeout: number | undefined;
}

export const OWNER_OPTIONS = ['restartDelay', 'maxRestartDelay', 'resetAfter', 'progressTimeout'];
/** How long a new leadership waits for the previous one's run before it counts a failure. */
const PREVIOUS_RUN_MS = 5000;

export function supervisionOf(options: WhileLeaderOptions, where: string): Supervision {
  const refuse = (what: string, value: unknown, rule: string): never => {
    throw new InterrexError(
      `${where}: ${what} is ${typeof value === 'string' && what !== 'the argument' ? shown(value) : inspect(value)}, but must be ${rule}`,
      'CONFIG',
    );
  };
  if (typeof options !== 'object' || options === null || Array.isArray(options)) {
    refuse('the argument', options, "an object, such as { election: 'reports' }");
  }
  const time = (name: keyof WhileLeaderOptions, otherwise: number, least = 1): number => {
    const value = options[name] === undefined ? otherwise : asNumber(options[name]);
    if (typeof value === 'number' && value >= least && value <= TIMER_MAX_MS) return value;
    return refuse(name, value, `from ${least} to ${TIMER_MAX_MS} milliseconds`);
  };
  const { election, resignAfter: failures = 5 } = options;
  const resignAfter = asNumber(failures) as number;
  if (election !== undefined && typeof election !== 'string') {
    refuse('election', election, 'the name of an election');
  }
  if (resignAfter !== Infinity && !(Number.isInteger(resignAfter) && resignAfter >= 1)) {
    refuse('resignAfter', resignAfter, 'a positive integer or Infinity');
  }
  const restartDelay = time('restartDelay', 250);
  const supervision = {
    election,
    restartDelay,
    maxRestartDelay: time('maxRestartDelay', Math.max(10_000, restartDelay), restartDelay),
    resignAfter,
    resetAfter: time('resetAfter', 60_000),
    progressTimeout: options.progressTimeout === undefined ? undefined : time('progressTimeout', 0),
  };
  refuseUnknown(options, Object.keys(supervision), where);
  return supervision;
}

/** A partition's owner never resigns: the partition would be assigned to it again. */
export function ownerSupervisionOf(
  name: string,
  options: WhileOwnerOptions,
  where: string,
): Supervision {
  if (typeof name !== 'string' || typeof options !== 'object' || options === null) {
    throw new InterrexError(
      `${where}: it takes the name of a group, and optionally { ${OWNER_OPTIONS.join(', ')} }`,
      'CONFIG',
    );
  }
  refuseUnknown(options, OWNER_OPTIONS, where);
  return supervisionOf({ ...options, election: name, resignAfter: Infinity }, where);
}

/** Under a `progressTimeout`, the supervisor gives a hung run up without counting failures. */
export function policyOf({ election: _, ...options }: Supervision): Partial<Policy> {
  const overdue = { patience: PREVIOUS_RUN_MS, isOverdueFailure: true };
  return { ...options, keepsDelay: true, ...(options.progressTimeout ? {} : overdue) };
}
