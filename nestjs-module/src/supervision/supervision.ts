/** The options of `@WhileLeader` and `@WhileOwner`: their defaults and their validation. */
import { inspect } from 'node:util';
import { InterrexError, type SupervisionOptions } from 'interrex';
import { type Limits, type Policy, readLimits, type Refuse } from 'interrex/internal';
import { refuseUnknown, shown } from '../common/settings.js';

/** How a `@WhileLeader` or `@LeaderPoll` method is supervised. Times are in milliseconds. */
export interface WhileLeaderOptions extends SupervisionOptions {
  /** The election's name; that of `forRoot` if absent. */
  election?: string | undefined;
}

/** How a `@WhileOwner` method is supervised. */
export type WhileOwnerOptions = Omit<WhileLeaderOptions, 'election' | 'resignAfter'>;

export interface Supervision extends Limits {
  readonly election: string | undefined;
}

export const OWNER_OPTIONS = ['restartDelay', 'maxRestartDelay', 'resetAfter', 'progressTimeout'];
/** How long a new leadership waits for the previous one's run before it counts a failure. */
const PREVIOUS_RUN_MS = 5000;

export function refusalAt(where: string): Refuse {
  return (what, value, rule) => {
    throw new InterrexError(
      `${where}: ${what} is ${typeof value === 'string' && what !== 'the argument' ? shown(value) : inspect(value)}, but must be ${rule}`,
      'CONFIG',
    );
  };
}

export function supervisionOf(
  options: WhileLeaderOptions,
  where: string,
  others: string[] = [],
): Supervision {
  const refuse = refusalAt(where);
  if (typeof options !== 'object' || options === null || Array.isArray(options)) {
    refuse('the argument', options, "an object, such as { election: 'reports' }");
  }
  const { election } = options;
  if (election !== undefined && typeof election !== 'string') {
    refuse('election', election, 'the name of an election');
  }
  const supervision = { election, ...readLimits(options, refuse) };
  refuseUnknown(options, [...Object.keys(supervision), ...others], where);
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
