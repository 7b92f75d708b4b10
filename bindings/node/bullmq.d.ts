import type { Feed, FeedOptions, FeedPosition, FeedSource } from './feed/types.js';
import type { AnyElection, FencedQueueOptions } from './queue/queue-types.js';

export type {
  Feed,
  FeedContext,
  FeedItem,
  FeedJob,
  FeedOptions,
  FeedPosition,
  FeedSource,
  FeedStatus,
} from './feed/types.js';
export { claim, during, origin, resourceOf } from './queue/queue-types.js';
export type { BulkError, FencedQueueOptions, Origin } from './queue/queue-types.js';

/** A `Queue` or `FlowProducer` from any copy of BullMQ 5 or 6. */
export type Producer = {
  add(...args: any[]): Promise<any>;
  addBulk(...args: any[]): Promise<any>;
} & (
  { upsertJobScheduler(...args: any[]): Promise<any> } | { getFlow(...args: any[]): Promise<any> }
);

/**
 * Restricts adding jobs to the election's leader, and returns the same queue. `add`, `addBulk` and `upsertJobScheduler`
 * reject with the code `NOT_LEADER` if this member is not the leader, and with a `FencedError`, code `FENCED`, if Redis
 * rejects a leader that was deposed after that check. An unchanged schedule is not rewritten, so its due job stays.
 * Everything else is unchanged.
 *
 * @throws `InterrexError` with the code `CONFIG` if the queue cannot be fenced, or is fenced by another election
 *
 * @example
 * fencedQueue(queue, election);
 * election.every('report', 60_000, ({ tick }) => queue.add('report', { tick }));
 */
export function fencedQueue<Q extends Producer>(
  queue: Q,
  election: AnyElection,
  options?: FencedQueueOptions,
): Q;

/**
 * Runs `source` on one instance, and adds the jobs of each of its items exactly once, in order. The feed has an election of
 * its own, which takes its settings from `election`, and starts and stops with it. Failures are `warning` events of
 * `election`. Other code can still add to the queue.
 *
 * @throws `InterrexError` with the code `CONFIG` if the queue is not supported, or the election has a feed of this name
 *
 * @example
 * feedQueue(queue, election, { name: 'orders', maxWaiting: 10_000 }, postgresOutbox(pool, { table: 'outbox' }));
 */
export function feedQueue<Position extends FeedPosition = FeedPosition>(
  queue: { addBulk(...args: any[]): unknown },
  election: AnyElection,
  options: FeedOptions,
  source: FeedSource<Position>,
): Feed<Position>;
