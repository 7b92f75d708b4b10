import type { Leadership } from '../index.js';

/** Where a source has got to. A number must be a safe integer. It comes back with the type that it was given. */
export type FeedPosition = string | number | bigint;

/** As an element of the queue's `addBulk`. Only Bull 4 allows a job without a name. */
export interface FeedJob<Data = unknown> {
  name?: string | undefined;
  data: Data;
  opts?: object | undefined;
}

/** One event of the source. Its jobs are added, and its position is stored, in one write. */
export interface FeedItem<Position extends FeedPosition = FeedPosition, Data = unknown> {
  position: Position;
  /** Empty for an event that needs no job. */
  jobs: readonly FeedJob<Data>[];
  /** When the event happened, for `lag`: a `Date`, Unix milliseconds or an ISO 8601 string. */
  at?: Date | number | string | null | undefined;
}

export interface FeedContext<Position extends FeedPosition = FeedPosition> {
  /** The stored position: yield only what follows it. Undefined at first. */
  after: Position | undefined;
  /** Aborts when the source must end: at a handover, a stop, a seek or a failed write. */
  signal: AbortSignal;
  /** Of the feed's own election. Call its `progress()` whenever the source turns out to have nothing more. */
  leadership: Leadership;
}

/** An async generator function. It is called again, from the stored position, whenever it fails or ends. */
export type FeedSource<Position extends FeedPosition = FeedPosition> = (
  context: FeedContext<Position>,
) => AsyncIterable<FeedItem<Position>> | Iterable<FeedItem<Position>>;

/** Times are in milliseconds. A number may be given as a string, as from the environment. */
export interface FeedOptions {
  /** The position is stored under this name. */
  name: string;
  /**
   * Stop reading while this many jobs wait in the queue, including prioritized ones and those of a paused queue. Delayed
   * and active jobs do not count. An item is never split, so it can exceed the limit. We recommend 10,000. Default: no
   * limit. `Infinity` also turns off the problem `feed-full` for due jobs that no worker takes for five minutes.
   */
  maxWaiting?: number | string | undefined;
  /** Whether this instance competes for the feed. Default: as the election's `candidate`. */
  candidate?: boolean | string | undefined;
  /**
   * By default, a standby takes over from an owner that has been silent for 2.5 s, so both may read the source for a while.
   * `'safe'` waits for the owner's whole lease, for a source that allows only one reader. `'fast'` takes over as soon as the
   * owner's connection ends, and has a lease of 1.5 s by default.
   */
  takeover?: 'fast' | 'safe' | undefined;
  /**
   * Without a stored position, `true` waits for a seek, and `false` starts from the beginning. By default the feed waits only if
   * its first event with jobs is over ten minutes older than its first start, or its outbox's rows were read before that.
   */
  requirePosition?: boolean | string | undefined;
  /** The delay before the first restart. It doubles each time. Default 250. */
  restartDelay?: number | string | undefined;
  /** The longest delay. Default 10,000, or `restartDelay` if that is longer. */
  maxRestartDelay?: number | string | undefined;
  /** Hand the feed to another instance after this many consecutive failures, or fewer slow ones. Default 5; `Infinity` never does. */
  resignAfter?: number | string | undefined;
  /** A run that lasts this long resets the failures and the delay, as a stored event does. Default 60,000. */
  resetAfter?: number | string | undefined;
  /** Restart a source that neither yields nor reports progress for this long. The shipped ones need 3 s. Default: no limit. */
  progressTimeout?: number | string | undefined;
}

/** On a standby, it is up to a second old. Times are Unix times in milliseconds. */
export interface FeedStatus<Position extends FeedPosition = FeedPosition> {
  name: string;
  owner: { id: string; label: string } | null;
  isOwner: boolean;
  position: Position | undefined;
  /** When an item was last stored. */
  progressAt: number | null;
  /** It stays after the feed has recovered. */
  lastError: {
    message: string;
    at: number;
    /** Of the event that failed, or else the stored one. */
    position?: Position | undefined;
    cause?: string | undefined;
    /** The command that resolves it, if that needs an operator. */
    remedy?: string | undefined;
  } | null;
  /** It has made no progress since it last failed. */
  isFailing: boolean;
  /** It cannot continue from its position, and counts as failing. */
  isStopped: boolean;
  /** A source that reports progress while idle has been silent for 30 s. */
  isHung: boolean;
  /** How many milliseconds it is behind its source: 0 if it has caught up, and null if the source does not tell. */
  lag: number | null;
  /** How many events it has stored, on all instances. */
  events: number;
  /** It is not reading, because of `maxWaiting`. */
  isFull: boolean;
}

export interface Feed<Position extends FeedPosition = FeedPosition> {
  readonly name: string;
  /** Reads the stored position from the queue's server. */
  position(): Promise<Position | undefined>;
  /** Sets the position, from any instance; `undefined` starts over. Nothing that was read earlier is added afterwards. */
  seek(position: Position | undefined): Promise<void>;
  status(): FeedStatus<Position>;
  /** Hands the feed over for good. Stopping the election does that until its next start. */
  stop(): Promise<void>;
}
