import type { Election, Leadership, Token } from '../index.js';

export interface FencedQueueOptions {
  /**
   * Deduplicates jobs. A job's id becomes `<election>-<slot>`, so adding the same slot again has no effect while the
   * queue keeps the first job. Return undefined for no slot. An explicit `jobId` takes precedence.
   */
  slot?: ((name: string, data: any) => string | number | undefined) | undefined;
  /**
   * The most jobs that `addBulk` sends in one transaction; 1000 suits most uses. Each chunk is fenced, and a failure is a
   * {@link BulkError}. Default: a bulk is one transaction, which blocks Redis for as long as it takes.
   */
  chunk?: number | string | undefined;
}

/** What `addBulk` rejects with when `chunk` is set. It has the class and `code` of the failure, which is its `cause`. */
export interface BulkError<Job = unknown> extends Error {
  readonly code?: string;
  /** The jobs (or flows) of the chunks that succeeded: the first `added.length` of the bulk. */
  readonly added: Job[];
}

/** The leadership under which a job was added. */
export interface Origin extends Token {
  readonly election: string;
}

/**
 * Fences out any adds of earlier leaders that are still in flight. Call it when a new leader inspects the queue before
 * it adds. Rejects as an add does.
 */
export function claim(queue: object): Promise<void>;

/**
 * Calls `work`, and ties its adds, including those in calls that it awaits, to this leadership. Once that has ended
 * they are rejected with `NOT_LEADER`, even if this member is elected again. Leader work of the queue's election does
 * this by itself.
 */
export function during<Result>(leadership: Leadership, work: () => Result): Result;

/** For workers: the leadership under which a job was added; null if it was not added through a fenced queue. */
export function origin(job: { opts: object }): Origin | null;

/** The name of a fenced queue's register, for use as the `resource` of your own scripts; see `interrex/fence`. */
export function resourceOf(queue: object): string;

/** An election with any metadata, value and message types. */
export type AnyElection = Election<any, any, any>;
