import type { LossReason } from '../index.js';

/** The codes of {@link InterrexError}. */
export type ErrorCode =
  | 'CONFIG'
  | 'MISMATCH'
  | 'UNSUPPORTED'
  | 'NO_MEMORY'
  | 'FORKED'
  | 'STATE'
  | 'STOPPED'
  | 'NOT_LEADER'
  | 'NO_MEMBER'
  | 'TIMEOUT'
  | 'UNREACHABLE'
  | 'AUTH'
  | 'UNAVAILABLE'
  | 'FULL'
  | 'FOREIGN'
  | 'PROTOCOL'
  | 'SYSTEM'
  | 'OVERFLOW'
  | 'TOO_LARGE'
  | 'TLS'
  | 'MISSED'
  | 'SKIPPED'
  | 'JOB_CONFLICT'
  | 'NO_HANDLER'
  | 'HANDLER_FAILED'
  | 'OUTCOME_UNKNOWN'
  | 'CANCELLED'
  | 'FENCED'
  | 'LOST';

export class InterrexError extends Error {
  constructor(message: string, code: ErrorCode);
  readonly name: string;
  readonly code: ErrorCode;
  /** The option that caused the error, if any. */
  readonly option?: string;
  /** On a warning about a feed: its name. */
  readonly feed?: string;
  /** On the abort reason of a leadership's signals, and with `LOST`: why the leadership or lock ended. */
  readonly reason?: LossReason;
  /** With `LOST`: what the lock's function returned. */
  readonly value?: unknown;
}
