import type { AnyElection, FencedQueueOptions } from './queue/gate.js';

export { claim, during, origin, resourceOf } from './queue/gate.js';
export type { BulkError, FencedQueueOptions, Origin } from './queue/gate.js';

/** A `Queue` of Bull 4. */
export interface Producer {
  add(...args: any[]): Promise<any>;
  addBulk(...args: any[]): Promise<any>;
  nextRepeatableJob(...args: any[]): Promise<any>;
}

/**
 * Restricts adding jobs to the election's leader, and returns the same queue. `add` and `addBulk` reject with the code
 * `NOT_LEADER` if this member is not the leader, and with a `FencedError`, code `FENCED`, if Redis rejects a leader
 * that was deposed after that check. Everything else is unchanged: workers need no leader.
 *
 * @throws `InterrexError` with the code `CONFIG` if the queue cannot be fenced, or is fenced by another election
 */
export function fencedQueue<Q extends Producer>(
  queue: Q,
  election: AnyElection,
  options?: FencedQueueOptions,
): Q;
