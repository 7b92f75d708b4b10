import type { Feed, FeedOptions, FeedPosition, FeedSource } from './feed/types.js';
import type { AnyElection } from './queue/queue-types.js';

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

/**
 * Runs `source` on one instance, and adds the jobs of each of its items exactly once, in order. The feed has an election of
 * its own, which takes its settings from `election`, and starts and stops with it. Failures are `warning` events of
 * `election`. Other code can still add to the queue.
 *
 * @throws `InterrexError` with the code `CONFIG` if the queue is not supported, or the election has a feed of this name
 */
export function feedQueue<Position extends FeedPosition = FeedPosition>(
  queue: { addBulk(...args: any[]): unknown },
  election: AnyElection,
  options: FeedOptions,
  source: FeedSource<Position>,
): Feed<Position>;
