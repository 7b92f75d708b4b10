import type { Election, RedisOptions } from '../index.js';

/** How a compat module finds the instances of the package that it replaces. */
export interface Lookout {
  /** Describes an old instance, or resolves with undefined if there is none. `signal` aborts when the watch ends. */
  look(signal: AbortSignal): Promise<string | undefined>;
  /** How long a living old instance can stay out of sight. */
  readonly graceMs: number;
  warn(message: string): void;
  /** The election begins to stand by. */
  onSeen?: () => void;
}

/** Keeps a candidate from leading while an old instance is seen. It looks while the election is connected. */
export class Standby {
  constructor(election: Election, lookout: Lookout);
  /** Call it before each start of the election. */
  expect(): void;
  /** Resolves when the first look has ended, or no look is under way. */
  looked(): Promise<void>;
}

/** Finds the instances of the package `name` as subscribers of these channels. */
export function subscribers(
  name: string,
  place: { url: string } | { redis: RedisOptions<string> },
  channels: readonly string[],
): Pick<Lookout, 'look' | 'graceMs'>;
