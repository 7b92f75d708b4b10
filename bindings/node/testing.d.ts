import {
  Election,
  type ElectionOptions,
  type Json,
  type Leadership,
  type LossReason,
} from './index.js';

/** The reasons for losing leadership involuntarily. */
export type Loss = Exclude<LossReason, 'resigned' | 'transferred' | 'stopped'>;

/**
 * Lets a test grant and revoke leadership. It is a real in-memory election, in which another member leads until
 * `elect()` and again after `depose()`. Like any election, it keeps the process alive until `stop()` or `unref()`.
 */
export class TestElection<Meta = Json, Value = Json, Message = Json> extends Election<
  Meta,
  Value,
  Message
> {
  /**
   * @param options - the application's own options can be passed; only `name`, `label`, `meta` and `drainLimit` are
   * used
   */
  constructor(options?: Partial<ElectionOptions<Meta, string>>);

  /** Makes this member the leader, starting it if necessary. Resolves after its listeners have been called. */
  elect(): Promise<Leadership>;
  /**
   * Revokes leadership as a loss does, without waiting for work, and lets the other member lead. Resolves after its
   * listeners have been called, or at once if it is not the leader.
   *
   * @param reason - the reported reason; default `superseded`. `metrics()` and `history()` report `resigned`
   */
  depose(reason?: Loss): Promise<void>;
}
