import type { Leadership } from '../index.js';

export interface WithLockOptions {
  /** How long to wait while the key is taken, in milliseconds. Default 0; Infinity has no limit. */
  wait?: number | string | undefined;
  /** Ends the wait. It does not interrupt the function. */
  signal?: AbortSignal | undefined;
  /**
   * How long the lock lasts without a renewal, in milliseconds, up to ten minutes. It is renewed, so it need not cover
   * the work. On Redis, PostgreSQL and etcd the default is 15,000, unless the election sets `timeout`. The least is 900
   * there, or three heartbeats if the election has other timing.
   */
  lease?: number | string | undefined;
  /** Ends the lock with its holder's connection. A crash then frees it sooner, but a reset can let a second caller in. */
  takeover?: 'fast' | undefined;
}

/** A lock that is held until `release()`, or to the end of its `await using` block. */
export interface Lock extends Leadership, AsyncDisposable {
  /** Rejects with `LOST` if the lock was lost, but is needed then too. A further call resolves. */
  release(): Promise<void>;
}

export interface LockHolder {
  /** Identifies this hold of the lock. It is not the `id` of the holder's election. */
  readonly id: string;
  /** The `label` of the holder's election. */
  readonly label: string;
  /** When it took the lock, in Unix milliseconds. Null for about its first heartbeat. Not enumerable. */
  readonly since?: number | null;
}
