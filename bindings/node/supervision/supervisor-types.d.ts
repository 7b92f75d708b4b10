// The contract between supervisor.js and its callers. It is not public.
import type { Leadership } from '../index.js';

/** Times are in milliseconds. */
export interface Policy {
  /** The delay after the first failure. It doubles up to `maxRestartDelay`. */
  readonly restartDelay: number;
  readonly maxRestartDelay: number;
  /** A call that lasts this long resets the delay and the failures. */
  readonly resetAfter: number;
  /** The delay outlasts a leadership, so that members that all fail cannot pass it around in a tight loop. */
  readonly keepsDelay: boolean;
  /** The work is given up after this many consecutive failures in one leadership, or after fewer slow ones. */
  readonly resignAfter: number;
  readonly progressTimeout: number | undefined;
  /**
   * Makes it a poll: the handler is called again this long after each call. Progress then ends the count of failures only in a
   * call that has lasted `resetAfter`.
   */
  readonly interval: number | undefined;
  /** Each call has a leadership of its own, which ends when the call fails. A `progressTimeout` implies it. */
  readonly isScoped: boolean;
  readonly drainLimit: number;
  /** A call from an earlier leadership is overdue after this long. */
  readonly patience: number;
  /** Each `patience` spent waiting for such a call counts as a failure. */
  readonly isOverdueFailure: boolean;
  /** The work is declared not working after this many failures without progress in between. */
  readonly failingAfter: number;
  /** It is declared working again once a call has lasted this long. */
  readonly workingAfter: number;
  /** Whether failures can move the work to another member. */
  readonly movesOnFailure: boolean;
}

/** The part of a policy that an application sets. */
export type Limits = Pick<
  Policy,
  'restartDelay' | 'maxRestartDelay' | 'resignAfter' | 'resetAfter' | 'progressTimeout'
>;

/** Throws the error for a bad option. `rule` completes "it must be". */
export type Refuse = (name: string, value: unknown, rule: string) => never;

/**
 * What the core makes of too many failures, as irx_move. `defer` is a restart until no job is running, `stay` one because no
 * other member could do the work, and `keep` one because this member has handed over a short while ago.
 */
export type Move = 'resign' | 'defer' | 'stay' | 'keep';

export interface Problem {
  readonly kind: 'error' | 'timeout' | 'overdue';
  /** What the handler threw, or an `InterrexError` with the code `TIMEOUT`. */
  readonly error: unknown;
  readonly leadership: Leadership;
  /** Absent if it does not count as one, as after an abort. */
  readonly failure?: {
    readonly attempt: number;
    readonly delay: number;
    readonly next: 'restart' | Move;
  };
}

export interface Task {
  /** Names the work in errors. */
  readonly name: string;
  /** Calls the handler. Progress that is made anywhere inside it goes to `onProgress`. */
  call(leadership: Leadership, onProgress: () => void): Promise<unknown>;
  /** Asked before each call. After a promise, it is asked again. */
  pace?(leadership: Leadership): Promise<void> | undefined;
  /** The handler has called `progress()`. A write does not count. */
  progressed?(): void;
  /** Tells at once what a call does. The end of an interrupted call is not told. */
  observe?(event: 'progressed' | 'done' | 'failed', error?: unknown): void;
  /** Makes a drain wait until the result is called. Null if the leadership takes no more work. */
  hold(leadership: Leadership): (() => void) | null;
  report(problem: Problem): void;
  /** Asked after each failure beyond the limit. Without it, the work stays. */
  judge?(): Move;
  /** Called repeatedly while a call that ignores its abort keeps the next one from starting. */
  keepAway?(): void;
  /** For failures, it waits until no job is running. */
  giveUp(why: 'failures' | 'stalled'): void;
  /** Called at each change; the work is working at first. */
  noteWorking?(isWorking: boolean): void;
  /** Begins or ends the report of calls that keep failing later than `workingAfter`. */
  noteFailing?(isFailing: boolean): void;
  /** The handler has returned although its leadership goes on. */
  returnedEarly?(): void;
  /** The handler has returned, or has run for `resetAfter`. */
  recovered?(leadership: Leadership): void;
}

export interface PollTask extends Pick<Task, 'name' | 'report' | 'recovered'> {
  pass(leadership: Leadership): unknown;
}

/** The core's calls for polls. */
export interface PollHandle {
  readonly isForTests?: boolean;
  pollDeclare(name: string, interval: number, progressTimeout: number): void;
  pollHold(name: string): number;
  pollNote(name: string, event: number, errorName?: string, errorMessage?: string): void;
  pollIsAborted(name: string): boolean;
}
