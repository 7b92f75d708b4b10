import type { FeedContext, FeedItem, FeedJob } from '../feed/types.js';

/** Gives an event's jobs, which may be none. It can be called again for the same event, and has 30 s to answer. */
export type ToJobs<Event> = (event: Event) => readonly FeedJob[] | PromiseLike<readonly FeedJob[]>;

/** Pass it to `feedQueue`, or `yield*` its call in a `@FeedQueue` method. */
export type StreamSource = (context: FeedContext) => AsyncGenerator<FeedItem<string>, void>;

/** An entry of a Redis Stream. */
export interface StreamEntry {
  id: string;
  /** Decoded as UTF-8. */
  fields: Record<string, string>;
}

/**
 * Follows a stream on Redis 7 or newer, and stops the feed if unread entries are gone or the stream was replaced.
 *
 * @param redis - A `Redis` or `Cluster` of ioredis. The source opens its own connection with this client's settings.
 *
 * @example
 * const source = redisStream(redis, { key: 'orders' }, ({ fields }) => [{ name: 'order', data: fields }]);
 * feedQueue(queue, election, { name: 'orders' }, source);
 */
export function redisStream(
  redis: { duplicate(): unknown; xrange(...args: never[]): unknown },
  options: { key: string },
  toJobs: ToJobs<StreamEntry>,
): StreamSource;

/** An event as KurrentDB's client gives it. For a link, it is the event that the link points to. */
export interface KurrentEvent<Data = unknown> {
  id: string;
  streamId: string;
  revision: bigint;
  type: string;
  created: Date;
  isJson: boolean;
  /** A `Uint8Array` unless `isJson`. */
  data: Data;
  metadata: unknown;
}

/** What `eventTypeFilter`, `streamNameFilter` or `excludeSystemEvents` of KurrentDB's client returns, without `checkpointReached`. */
export type KurrentFilter = { filterOn: string; checkpointInterval: number } & (
  { regex: string } | { prefixes: string[] }
);

/**
 * Follows a stream of KurrentDB, and stops the feed if unread events are gone or the stream was replaced. System events and links
 * to deleted events give no job. In `$all`, no link gives a job, nor does a stream whose name begins with `$`, and deleted
 * events go unnoticed.
 *
 * @param client - A `KurrentDBClient` of `@kurrent/kurrentdb-client`.
 */
export function kurrentStream<Data = unknown>(
  client: { readStream(stream: string): unknown; subscribeToStream(stream: string): unknown },
  options: { stream: string; filter?: undefined } | { stream: '$all'; filter?: KurrentFilter },
  toJobs: ToJobs<KurrentEvent<Data>>,
): StreamSource;
