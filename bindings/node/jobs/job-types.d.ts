import type { AskOptions, Leadership } from '../index.js';

/** The leader work or lock that the calling code runs under. */
export interface CurrentWork {
  /** Inside `withLock()`, the lock. */
  readonly leadership: Leadership;
  /** The same as `leadership.signal`. */
  readonly signal: AbortSignal;
  /** In a job, and in the locks and leader-only calls inside it: the job's name in the ledger. In a pass, the poll's name. */
  readonly job?: string;
  /** In a job. */
  readonly tick?: number;
  readonly attempt?: number;
  readonly lastSuccess?: number | null;
  /** In a partition's handler. */
  readonly partition?: string | number;
  /** Inside `withLock()`, and as text in a key's task or call. */
  readonly key?: string;
}

/** Returns the innermost leader work or lock around the caller, at any call depth; undefined if there is none. */
export function current(): CurrentWork | undefined;

/** What becomes of a tick while the job is still running on any member. */
export type Overlap = 'allow' | 'skip' | 'wait';

/** The argument of the function passed to `runOnce()`, which `current()` also returns. */
export interface JobRun extends CurrentWork {
  /** The job's name in the ledger. Every run has it. It is optional only for tests that build a run by hand. */
  readonly job?: string;
  readonly tick: number;
  /** Starts at 1, and increases each time `retry` or `attempts` runs the tick again. */
  readonly attempt: number;
  /**
   * The latest tick that any member ran to its end without an error; null if none is recorded. Every run has it. It is
   * optional only for tests that build a run by hand.
   */
  readonly lastSuccess?: number | null;
}

export interface RunOnceOptions {
  /** False (default): the tick starts at most once. True: an interrupted run is repeated, until five runners have died. */
  retry?: boolean | string | undefined;
  /** The most attempts at a tick, counting the first. It implies `retry`, and also repeats a run that throws. */
  attempts?: number | string | undefined;
  /** With `attempts`: milliseconds from the first failure to the next attempt. It doubles up to an hour. Default 1,000. */
  retryDelay?: number | string | undefined;
  /** Milliseconds after which an attempt's `signal` aborts, and it fails with the code `CANCELLED`. Default: no limit. */
  timeLimit?: number | string | undefined;
  /** Default 'allow'. The others run the job under the lock whose key is its name. */
  overlap?: Overlap | undefined;
  /**
   * How long to wait for any member to run the tick, in milliseconds. Default 60,000. Waits for a dead holder's lease do
   * not count, and a tick that the leader is already recording can start later.
   */
  grace?: number | string | undefined;
  /** The following tick. With it, a gap is reported even if no instance was running, and the job can be overdue. */
  next?: number | string | undefined;
  /** Ends the wait. It does not interrupt a run. */
  signal?: AbortSignal | undefined;
}

/** The options of a scheduled job. It also needs `retry` or `attempts`: see {@link Repetition}. */
export interface ScheduleOptions extends Omit<RunOnceOptions, 'next' | 'signal'> {
  /**
   * Whether a run that a deploy or a crash has interrupted is repeated, until five runners have died. Choose true if the
   * job's work is safe to do twice. With false, a tick starts at most once, and can stay unfinished.
   */
  retry?: boolean | string | undefined;
  /** What becomes of a tick that is due during a run on any member. Default 'wait'. */
  overlap?: Overlap | undefined;
  /**
   * Milliseconds after which an attempt's `signal` aborts, and it fails with the code `CANCELLED`. It may be `Infinity`. By
   * default, a run that holds up ticks is a problem after an hour, and is aborted after a day.
   */
  timeLimit?: number | string | undefined;
  /** Whether the next leader makes up the latest missed tick, however late. By default it does if the job may be repeated. */
  catchUp?: boolean | string | undefined;
  /** Delays all ticks by one offset below this many milliseconds, the same on every member. At most the period. */
  jitter?: number | string | undefined;
}

/** A scheduled job says whether it may be repeated, because neither answer is safe for every job. */
export type Repetition<Text = string> =
  | { attempts: number | Text; retry?: true | Text | undefined }
  | { retry: true | Text }
  // The compiler's error names the last member.
  | { retry: boolean | Text; attempts?: undefined };

export type EveryOptions = ScheduleOptions & Repetition;

export type EveryCronOptions = EveryOptions & {
  /** The IANA time zone of a cron expression, such as `Europe/Vienna`. Default UTC. */
  timeZone?: string | undefined;
};

export interface RunNowOptions extends AskOptions {
  /** A past tick of the job, which the run gets in place of the present time. */
  tick?: Date | number | undefined;
}

/** A job of `every()`, or a poll. */
export interface PeriodicJob {
  readonly name: string;
  /** Removes it from this member. A run or pass in progress continues. */
  stop(): void;
}

export type JobOutcome = 'none' | 'running' | 'done' | 'failed' | 'interrupted';

/** A job's last run, or a poll's last recorded pass, whose `tick` is its start. Times are Unix milliseconds. */
export interface JobRecord {
  /** The name that `pauseJob()` and the others take. A poll that shares its name with a job is `poll:NAME`. */
  readonly job: string;
  /** Every record has it, and `pausedAt`. They are optional only for tests that build a record by hand. */
  readonly kind?: 'job' | 'poll';
  /** A poll's own name. */
  readonly name?: string;
  /** Null before the first run. */
  readonly tick: number | null;
  readonly outcome: JobOutcome;
  /** 0 before the first run, and if the record describes a manual run that has made up for the tick. */
  readonly attempt: number;
  /** The label of the member that ran it. */
  readonly runner: string | null;
  readonly startedAt: number | null;
  readonly durationMs: number | null;
  /** Before the first run: the time from which its scheduler counts. */
  readonly since: number | null;
  /** When it is next due, if its scheduler reports that. */
  readonly next: number | null;
  /** When the failed tick gets its next attempt. Null if none is planned. */
  readonly retryAt: number | null;
  readonly schedule: string | null;
  /** The last tick that was skipped, because the job was running or paused. */
  readonly skippedTick: number | null;
  /** How many ticks were skipped because the job was running. */
  readonly skips: number;
  /** How many ticks no member ran, apart from skipped and paused ones. */
  readonly misses: number;
  /** With a scheduler's `overlap: 'wait'`: the oldest tick behind a run. Absent until one has waited for half of `grace`. */
  readonly queuedTick?: number;
  readonly paused: boolean;
  /** When the pause began, or when the last one did. */
  readonly pausedAt?: number | null;
  /** When the pause ends, or when the last one did. */
  readonly pausedUntil: number | null;
  /** True if no live member schedules the job. False also where that is unknown. */
  readonly unscheduled: boolean;
  /** The latest tick whose run was done. */
  readonly lastSuccess: number | null;
  /** The last run that threw, which later successes leave in place unless the ledger needs the room. */
  readonly lastFailure: {
    /** For a manual run, the time of its start. */
    readonly tick: number;
    /** When it failed. */
    readonly at: number;
    readonly runner: string | null;
    readonly name: string | null;
    /** Up to 200 bytes, with credentials in URLs masked. Null with `storeJobErrors: false`. */
    readonly message: string | null;
  } | null;
  /** Up to 20 scheduled runs and gaps, oldest first. The last run is the one that this record describes. */
  readonly recent: readonly {
    readonly tick: number;
    readonly outcome: JobOutcome | 'missed';
    readonly durationMs: number | null;
    /** With `missed`: how many ticks were, from `tick` on. */
    readonly ticks?: number;
    /** With `missed`: whether `ticks` assumes even intervals, which a cron expression may not have. */
    readonly estimated?: boolean;
    readonly cause?: 'no-leader' | 'store-failed' | 'still-running' | 'not-requested';
  }[];
  /** The last run outside the schedule (`IRX_ONCE_MANUAL` in C), which changes no other field but `lastFailure`. */
  readonly manual: {
    readonly outcome: JobOutcome;
    readonly runner: string | null;
    readonly startedAt: number;
    readonly durationMs: number | null;
  } | null;
}
