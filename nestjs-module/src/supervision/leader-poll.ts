/** `@LeaderPoll`: leaves metadata for the explorer, which makes the method a poll of its election. */
import type { Leadership } from 'interrex';
import { isJobName, JOB_NAME_RULE, type Limits, ofElection, readTime } from 'interrex/internal';
import {
  FEED_QUEUE,
  LEADER_CRON,
  LEADER_POLL,
  ON_ELECTED,
  WHILE_LEADER,
} from '../common/constants.js';
import { type HandlerDecorator, methodOf, refuseGenerator } from '../common/decorators.js';
import { addInstanceState, type Method, stateOf } from '../common/instance-state.js';
import { type DecoratedMethod, methodsOf, setMethodMetadata } from '../common/metadata.js';
import { asName, asNumber, booleanOf, configError, shown } from '../common/settings.js';
import type { JobName } from '../jobs/job-name.js';
import { refuseSecondTimer } from '../jobs/timer-refusals.js';
import { electionOf } from './leader-only.js';
import { refusalAt, supervisionOf, type WhileLeaderOptions } from './supervision.js';

/** What {@link LeaderPoll} takes. */
export interface LeaderPollOptions extends WhileLeaderOptions {
  /** The poll's name in the job ledger, which keeps its pause under that name. Default `Class.method`. */
  name?: JobName | undefined;
  /** True: this instance does not have the poll. */
  disabled?: boolean | string | undefined;
}

export interface PollMethod {
  readonly election: string | undefined;
  readonly pollName: JobName | undefined;
  readonly isDisabled: boolean;
  readonly interval: number;
  readonly limits: Limits;
}

const OTHER_CALLERS = {
  '@WhileLeader': WHILE_LEADER,
  '@OnElected': ON_ELECTED,
  '@FeedQueue': FEED_QUEUE,
  '@LeaderCron or @LeaderInterval': LEADER_CRON,
};

/**
 * Calls the method as soon as this instance leads, and again `interval` after each pass has ended. Passes never overlap, a
 * shutdown waits for one up to `drainLimit`, and its fenced adds belong to its term. A pass is supervised like a
 * `@WhileLeader` method.
 *
 * Example: `@LeaderPoll(1000) async poll() { for (const it of await due()) await remind(it); }`
 *
 * @param interval - in milliseconds
 */
export function LeaderPoll(
  interval: number | string,
  options: LeaderPollOptions = {},
): HandlerDecorator<(leadership: Leadership) => PromiseLike<unknown>> {
  return (target: object, key: string | symbol, descriptor?: PropertyDescriptor) => {
    const method = methodOf('@LeaderPoll', target, key, descriptor);
    refuseGenerator('@LeaderPoll', key, method);
    const where = `@LeaderPoll on ${target.constructor.name}.${String(key)}`;
    if (typeof interval === 'string' && typeof asNumber(options) === 'number')
      throw configError(
        `${where}: the interval comes first, as in @LeaderPoll(${Number(options)}, { name: ${shown(interval)} })`,
      );
    const intervalMs = readTime('the interval', interval, refusalAt(where));
    const { election, ...limits } = supervisionOf(options, where, ['name', 'disabled']);
    const { name, disabled } = options;
    const poll: PollMethod = {
      election,
      pollName: name === undefined || typeof name === 'function' ? name : checkedName(name, where),
      isDisabled: booleanOf(`${where}: disabled`, disabled) ?? false,
      interval: intervalMs,
      limits,
    };
    addInstanceState(target);
    setMethodMetadata(LEADER_POLL, poll, target, key, method);
  };
}

function checkedName(given: unknown, where: string): string {
  const name = asName(given);
  return isJobName(name) ? (name as string) : refusalAt(where)('name', name, JOB_NAME_RULE);
}

/** Undefined if the poll has the default name. */
export function pollNameOf(
  { pollName }: PollMethod,
  instance: object,
  where: string,
): string | undefined {
  return typeof pollName === 'function'
    ? checkedName(pollName(instance as never), where)
    : pollName;
}

/** Another caller's passes would overlap those of the poll. */
export function refuseSecondCaller(method: DecoratedMethod, where: string): void {
  refuseSecondTimer(method, where);
  for (const [other, metadataKey] of Object.entries(OTHER_CALLERS)) {
    if (method.optionsOf(metadataKey))
      throw configError(`${where} also has ${other}, so it would run twice: remove one of them`);
  }
}

/** For tests: makes one pass. Undefined if the method is no poll. */
export function runPass(instance: object, key: PropertyKey): Promise<unknown> | undefined {
  const method = [...methodsOf(Reflect.getPrototypeOf(instance))].find((it) => it.key === key);
  const poll = method?.optionsOf<PollMethod>(LEADER_POLL);
  if (!poll) return undefined;
  const where = `${instance.constructor.name}.${String(key)}`;
  const election = electionOf(instance, where, '@LeaderPoll', poll.election);
  const name = stateOf(instance)?.polls.get(poll);
  if (name !== undefined) return ofElection(election).polls.runNow(name);
  // Before init(), no other pass can run.
  const pass = Reflect.get(instance, key) as Method;
  return election.tryLead((it) => pass.call(instance, it)).then((run) => run?.value);
}
