import type { Leadership } from './index.js';

/** The argument of the function passed to `runOnce()`. */
export interface JobRun {
  readonly leadership: Leadership;
  readonly tick: number;
  /** Starts at 1, and increases each time `retry` runs the tick again. */
  readonly attempt: number;
}

export interface RunOnceOptions {
  /** False (default): the tick starts at most once. True: it is run again until an attempt has finished. */
  retry?: boolean | string | undefined;
  /** How long to wait for any member to run the tick, in milliseconds. Default 60,000. */
  grace?: number | string | undefined;
  /** The following tick. With it, a gap is reported even if no instance was running, and the job can be overdue. */
  next?: number | string | undefined;
  /** Ends the wait. It does not interrupt a run. */
  signal?: AbortSignal | undefined;
}

export type JobOutcome = 'none' | 'running' | 'done' | 'failed' | 'interrupted';

/** A job's last run. Times are Unix milliseconds. */
export interface JobRecord {
  readonly job: string;
  /** Null before the first run. */
  readonly tick: number | null;
  readonly outcome: JobOutcome;
  readonly attempt: number;
  /** The label of the member that ran it. */
  readonly runner: string | null;
  readonly startedAt: number | null;
  readonly durationMs: number | null;
  /** Before the first run: the time from which its scheduler counts. */
  readonly since: number | null;
  /** When it is next due, if its scheduler reports that. */
  readonly next: number | null;
  readonly schedule: string | null;
}
