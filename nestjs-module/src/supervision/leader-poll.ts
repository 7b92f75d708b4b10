/** `@LeaderPoll`: leaves metadata for the explorer, which makes the method a poll of its election. */
import type { Leadership } from 'interrex';
import { ofElection, readTime } from 'interrex/internal';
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
import { asNumber, configError } from '../common/settings.js';
import { refuseSecondTimer } from '../jobs/timer-warnings.js';
import { electionOf } from './leader-only.js';
import {
  refusalAt,
  type Supervision,
  supervisionOf,
  type WhileLeaderOptions,
} from './supervision.js';

export interface PollMethod extends Supervision {
  readonly interval: number;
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
 * `@WhileLeader` method, but the instance hands over ever more rarely while no pass succeeds on it.
 *
 * Example: `@LeaderPoll(1000) async poll() { for (const it of await due()) await remind(it); }`
 *
 * @param interval - in milliseconds
 */
export function LeaderPoll(
  interval: number | string,
  options: WhileLeaderOptions = {},
): HandlerDecorator<(leadership: Leadership) => PromiseLike<unknown>> {
  return (target: object, key: string | symbol, descriptor?: PropertyDescriptor) => {
    const method = methodOf('@LeaderPoll', target, key, descriptor);
    refuseGenerator('@LeaderPoll', key, method);
    const where = `@LeaderPoll on ${target.constructor.name}.${String(key)}`;
    if (typeof interval === 'string' && typeof asNumber(options) === 'number')
      throw configError(`${where}: a poll is named after its method, so pass the interval alone`);
    const poll: PollMethod = {
      interval: readTime('the interval', interval, refusalAt(where)),
      ...supervisionOf(options, where),
    };
    addInstanceState(target);
    setMethodMetadata(LEADER_POLL, poll, target, key, method);
  };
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
