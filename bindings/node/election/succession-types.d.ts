/**
 * Why a leader's predecessor stopped leading. Most are that member's own reasons, which docs/reference/errors.md lists.
 *
 * - `first`: there was no predecessor.
 * - `transferred`: also if it gave up failing work, and chose the next of several candidates.
 * - `preempted`: it handed over to a candidate of higher priority.
 * - `lacked-job`: it handed over to a standby, for a job that it lacked.
 * - `interrupted`: the same member lost the leadership, and nobody else took it.
 * - `released`, `unknown`: it gave no reason, or none was recorded.
 */
export type SuccessionReason =
  | 'unknown'
  | 'first'
  | 'presence-lost'
  | 'expired'
  | 'stopped'
  | 'resigned'
  | 'transferred'
  | 'preempted'
  | 'lacked-job'
  | 'host-stalled'
  | 'released'
  | 'store-changed'
  | 'interrupted';

/** How a leadership began. */
export interface Succession {
  /** The leader's id. */
  id: string;
  /** The leader's label. */
  label: string;
  term: number;
  /** Unix milliseconds, by the leader's clock. */
  since: number;
  reason: SuccessionReason;
  /** The first eight digits of the predecessor's id; null if there was none, or it is unknown. */
  predecessorId: string | null;
  /** The predecessor's label. A member that never saw it asks the leader, and has it in a later call. */
  predecessor: string | null;
  /** What the leader did, in words: "replaced web-1, which resigned". */
  text: string;
}
