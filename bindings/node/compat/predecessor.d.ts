import type { RedisOptions } from '../index.js';

/**
 * For compat modules: the first of these channels that has a subscriber, which indicates a running instance of the
 * replaced package. Undefined if none has, or if that cannot be determined.
 */
export function findListened(
  place: { url: string } | { redis: RedisOptions<string> },
  channels: readonly string[],
  signal: AbortSignal,
): Promise<string | undefined>;
