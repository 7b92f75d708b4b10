import type { CallContext } from '../calls/call-types.js';
import type { RunOptions } from '../supervision/lead-types.js';

/** An integer is the same key as its decimal text. */
export type Key = string | number | bigint;

export interface RunKeysOptions<K extends Key = Key> extends RunOptions {
  /** Lists all keys of the group, up to 1,000,000. If it fails, `error` is emitted and the running keys keep running. */
  keys: () => (Iterable<K> & object) | PromiseLike<Iterable<K> & object>;
  /** Milliseconds between listings. Default 10,000. */
  refresh?: number | string | undefined;
  /** How many tasks may be starting at once in this member. Default: no limit. */
  concurrency?: number | string | undefined;
  /** A task that has not called `leadership.progress()` counts as started after this many milliseconds. Default 5,000. */
  startLimit?: number | string | undefined;
}

export interface OwnerCallContext<
  Partition = number | string,
  K extends Key = Key,
> extends CallContext {
  /** As `runKeys()` lists it; otherwise a string. */
  readonly key: K;
  readonly partition: Partition;
}

export interface Owner {
  readonly id: string;
  readonly label: string;
}
