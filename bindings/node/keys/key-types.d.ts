// The contract between the files of this directory, and with @interrex/nestjs. It is not public.
import type { Leadership } from '../index.js';
import type { Ability } from '../partitions/ability.js';
import type { List } from '../partitions/list.js';
import type { ErrorHook } from '../supervision/error-hook.js';
import type { Policy, Problem } from '../supervision/supervisor-types.js';
import type { Waiters } from '../election/waiters.js';
import type { Work } from '../supervision/work.js';
import type { Pacer } from './pacer.js';
import type { Slices } from './slices.js';
import type { KeyTask } from './task.js';

export type Key = string | number | bigint;
/** By the index of their partition: the keys as listed, by their text. */
export type Listed = (Map<string, Key> | undefined)[];
type Counted = 'running' | 'failing' | null;

export interface KeySettings {
  readonly keys: () => unknown;
  readonly refresh: number;
  readonly concurrency: number;
  readonly startLimit: number;
  readonly policy: Policy;
}

export interface KeyHandler {
  name(key: Key): string;
  call(key: any, leadership: Leadership): unknown;
  report(key: Key, problem: Problem): void;
  warn(key: Key, warning: Error): void;
  readonly reportListing: (error: Error) => void;
}

export interface KeyGroup {
  readonly name: string;
  readonly onError: ErrorHook;
  readonly list: List;
  readonly slices: Slices;
  readonly ability: Ability;
  readonly count: (was: Counted, now: Counted) => void;
}

/** What the tasks of one runner share. */
export interface KeyHost {
  readonly policy: Policy;
  readonly startLimit: number;
  readonly handler: KeyHandler;
  readonly pacer: Pacer;
  readonly ability: Ability;
  detached(fn: () => void): void;
  readonly count: KeyGroup['count'];
  readonly onError: ErrorHook;
  startedLate(key: Key, wasAwaited: boolean): void;
  returnedEarly(key: Key): void;
}

/** The tasks of one partition. */
export interface Shard {
  readonly index: number;
  readonly partition: number | string;
  readonly tasks: Map<string, KeyTask>;
  /** For the first reconciliation of an assignment. */
  readonly waiters: Waiters;
  /** Null unless the partition is owned and not draining. */
  assignment: { leadership: Leadership; work: Work; isReconciled: boolean } | null;
}
