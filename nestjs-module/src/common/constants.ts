/**
 * The names under which the module keeps what it knows: metadata keys and injection tokens. Nothing
 * here may be read by an application; `getElectionToken` is the public way to a token. What a decorator leaves is found
 * by every installed copy of this package, hence `Symbol.for`.
 */
import { asName } from './settings.js';

export const LEADER_ELECTION_OPTIONS = Symbol.for('interrex:options');

/** On a method: where its {@link OnElected} handler belongs. */
export const ON_ELECTED = Symbol.for('interrex:on-elected');
/** On a method: where its {@link OnDefeated} handler belongs. */
export const ON_DEFEATED = Symbol.for('interrex:on-defeated');
/** On a method: the `CronMethod` of `@LeaderCron`. */
export const LEADER_CRON = Symbol.for('interrex:leader-cron');
/** On a method: where its {@link OnLeaderMessage} handler belongs. */
export const ON_LEADER_MESSAGE = Symbol.for('interrex:on-leader-message');
/** On a method: the options of {@link LeaderOnly}. */
export const LEADER_ONLY = Symbol.for('interrex:leader-only');
/** On a prototype: its {@link RunOnLeader} methods, those of its base classes included. */
export const REMOTE_METHODS = Symbol.for('interrex:remote-methods');
/** On a method: the options of {@link WhileLeader}, with their defaults. */
export const WHILE_LEADER = Symbol.for('interrex:while-leader');
/** On a method: the `PollMethod` of `@LeaderPoll`. */
export const LEADER_POLL = Symbol.for('interrex:leader-poll');
/** On a method: the group and the options of {@link WhileOwner}. */
export const WHILE_OWNER = Symbol.for('interrex:while-owner');
/** On a method: the group and the options of {@link ForEachKey}. */
export const FOR_EACH_KEY = Symbol.for('interrex:for-each-key');
/** On a method: the queue and the options of {@link FeedQueue}. */
export const FEED_QUEUE = Symbol.for('interrex:feed-queue');

/** The logger's context, and the prefix of every line this module logs. */
export const LOG_CONTEXT = 'LeaderElection';

/** When a client should try again. A handover is over by then; after a crash it may need several tries. */
export const FAIL_OVER_SECONDS = 2;

/**
 * The injection token of an election.
 *
 * @param name - an election's name; without it the one that `forRoot` set up
 */
export function getElectionToken(name?: string): string {
  return name === undefined ? 'interrex:election' : `interrex:election:${asName(name)}`;
}

/** The injection token of the group that `forPartitions` set up under this name. */
export function getPartitionsToken(name: string): string {
  return `interrex:partitions:${asName(name)}`;
}

/** The longest delay that `setTimeout` accepts. */
export const TIMER_MAX_MS = 2 ** 31 - 1;
