/// <reference types="node" />
import { EventEmitter } from 'node:events';
import type { ElectionOptions, SchemaOptions } from './election/option-types.js';
import type { AskOptions, CallHandler } from './calls/call-types.js';
import type { InterrexError } from './common/error-types.js';
import type { LeadOptions, SupervisionOptions } from './supervision/lead-types.js';
import type {
  EveryCronOptions,
  JobRecord,
  JobRun,
  PeriodicJob,
  RunNowOptions,
  RunOnceOptions,
} from './jobs/job-types.js';
import type { Lock, LockHolder, WithLockOptions } from './locks/lock-types.js';
import type { Problem } from './monitoring/problem-types.js';
import type { Succession } from './election/succession-types.js';
import type { FencedQueueOptions } from './queue/queue-types.js';

export type { FencedQueueOptions } from './queue/queue-types.js';
export type { AskOptions, CallContext, CallHandler } from './calls/call-types.js';
export type { Problem } from './monitoring/problem-types.js';
export type { Succession, SuccessionReason } from './election/succession-types.js';
export { InterrexError, type ErrorCode } from './common/error-types.js';
export {
  current,
  type CurrentWork,
  type EveryCronOptions,
  type EveryOptions,
  type Repetition,
  type ScheduleOptions,
  type Overlap,
  type PeriodicJob,
} from './jobs/job-types.js';
export type { Lock, LockHolder, WithLockOptions } from './locks/lock-types.js';
export type { LeadOptions, RunOptions, SupervisionOptions } from './supervision/lead-types.js';
export type {
  JobOutcome,
  JobRecord,
  JobRun,
  RunNowOptions,
  RunOnceOptions,
} from './jobs/job-types.js';
export {
  Partitions,
  type Assignment,
  type GroupError,
  type GroupMember,
  type PartitionsEvents,
  type PartitionsOptions,
  type Revocation,
} from './partitions/group-types.js';
export type { Key, Owner, OwnerCallContext, RunKeysOptions } from './keys/public-types.js';
export type {
  Credentials,
  ElectionOptions,
  FailedWork,
  RedisOptions,
  SchemaOptions,
  TlsOptions,
  Transport,
} from './election/option-types.js';

/** A JSON value: the type of metadata, messages and the published value. */
export type Json = string | number | boolean | null | Json[] | { [key: string]: Json };

/** This member's current role. */
export type Role = 'stopped' | 'follower' | 'candidate' | 'leader' | 'draining';

/** Whether two leaders can overlap. See docs/start/concepts.md. */
export type Guarantee = 'none' | 'kernel' | 'exclusive' | 'majority' | 'term';

/** Why a leadership ended. */
export type LossReason =
  | 'resigned'
  | 'transferred'
  | 'stopped'
  | 'expired'
  | 'cut-off'
  | 'presence-lost'
  | 'superseded'
  | 'record-lost'
  | 'store-changed'
  | 'clock-jump'
  | 'host-stalled'
  | 'forked';

/** A fencing token: `term` increases whenever any member acquires leadership. */
export interface Token {
  readonly term: number;
  readonly incarnation: string;
}

export interface Leader<Meta = Json> {
  /** The leader's session id. */
  readonly id: string;
  readonly label: string;
  readonly term: number;
  /** The leader's metadata, as last received. */
  readonly meta: Meta | null;
}

export interface Member<Meta = Json> {
  readonly id: string;
  readonly label: string;
  readonly role: 'leader' | 'follower';
  /** Whether it may lead. */
  readonly candidate: boolean;
  /** The member's metadata; null if it has none. */
  readonly meta: Meta | null;
  /**
   * Time since this member last saw it; 0 for itself. The leader is seen through its renewals, others through reads of
   * the member table, and all through their messages. It keeps growing while the backend is unreachable.
   */
  readonly lastSeenMs: number;
}

export interface Metrics {
  /** Leaderships won. */
  readonly elected: number;
  /** Leaderships ended. */
  readonly defeated: number;
  readonly defeatedBy: Readonly<Record<LossReason, number>>;
  /** Confirmed renewals. */
  readonly renewals: number;
  /** Operations sent to the backend. */
  readonly operations: number;
  /** Operations that failed or timed out. */
  readonly failures: number;
  /** Connections lost or refused. */
  readonly reconnects: number;
  readonly eventsDropped: number;
  /** Includes protocol messages, as do the next two counters. */
  readonly messagesSent: number;
  readonly messagesReceived: number;
  /** Foreign, malformed, or of a newer version. */
  readonly messagesDropped: number;
  readonly lastRoundTripMs: number;
  /** Total round-trip time of all answered operations. */
  readonly roundTripsMs: number;
}

export interface Defeat<Meta = Json> {
  readonly term: number;
  readonly reason: LossReason;
  /** The new leader, if known. */
  readonly leader: Leader<Meta> | null;
}

/** The version of the published value. Versions compare by term, then by index. */
export interface Version {
  readonly term: number;
  readonly index: number;
}

export interface ReceivedMessage<Message = Json> {
  readonly data: Message;
  /** The id of the member that sent it. */
  readonly from: string;
  /** Whether the sender was the leader when it sent the message. */
  readonly fromLeader: boolean;
}

export interface PublishedValue<Value = Json> {
  readonly version: Version;
  readonly value: Value;
}

/** A message's recipients: the leader, the followers, all members, or the member with this id. Never the sender. */
export type Audience = 'leader' | 'followers' | 'all' | (string & {});

/** One leadership of this member. Once it has ended it stays ended, even if the member is elected again. */
export interface Leadership {
  readonly term: number;
  readonly token: Token;
  /**
   * Aborts when leadership is over; its reason is an {@link InterrexError} with a `reason`. In a rebalancing or a
   * preemption, the aborted work can still publish until it returns, for up to 30 s.
   */
  readonly signal: AbortSignal;
  /**
   * Aborts when leadership is being given up, at the latest with `signal`: start no new work, and finish what is
   * running.
   */
  readonly draining: AbortSignal;
  /** Milliseconds left; 0 once it is over, Infinity if it has no deadline. */
  remaining(): number;
  /** True before the deadline, even while draining, with at least `needMs` left. */
  check(needMs?: number): boolean;
  /**
   * As {@link Election.publish}, but it rejects with `NOT_LEADER` once this leadership has ended, even if the member
   * leads again. A lock has no value, and rejects with `UNSUPPORTED`.
   */
  publish(value: unknown): Promise<{ readonly version: Version }>;
  /** Reports that the work is advancing, for `progressTimeout`. A confirmed publish and a fenced add do so too. */
  progress(): void;
  /** A snapshot for logs; in JSON, `remaining` is null if there is no deadline. */
  toJSON(): {
    term: number;
    token: Token;
    state: 'leading' | 'draining' | 'over';
    remaining: number;
  };
}

export interface ElectionEvents<Meta = Json, Value = Json, Message = Json> {
  /** If the leadership ended before the event was delivered, its signals are already aborted. */
  elected: [leadership: Leadership];
  defeated: [defeat: Defeat<Meta>];
  leader: [leader: Leader<Meta> | null];
  role: [role: Role, previous: Role];
  members: [members: Member<Meta>[]];
  connected: [connected: boolean];
  message: [message: ReceivedMessage<Message>];
  value: [published: PublishedValue<Value>];
  warning: [warning: InterrexError];
  error: [error: InterrexError];
}

export interface WhenLeaderOptions {
  signal?: AbortSignal | undefined;
}

/**
 * A member of an election.
 *
 * Without a listener, `error` and `warning` go to `process.emitWarning`. A started election keeps the process alive
 * unless `unref()` is called, and is not garbage-collected before `stop()`.
 *
 * `Meta` is the type of members' metadata, `Value` of the published value, and `Message` of messages.
 *
 * @example
 * const election = new Election({ name: 'shop', url: 'redis://localhost' });
 * election.every('report', 60_000, ({ tick }) => sendReport(tick), { retry: true });
 * await election.start();
 */
export class Election<Meta = Json, Value = Json, Message = Json>
  extends EventEmitter<ElectionEvents<Meta, Value, Message>>
  implements AsyncDisposable
{
  /** @throws {@link InterrexError} with the code `CONFIG` or `UNSUPPORTED` */
  constructor(options: ElectionOptions<Meta, string>);

  /** Resolves once this member is connected and knows its role. Repeated calls return the same promise. */
  start(): Promise<void>;
  /** Gives up leadership (draining first) and leaves. Allowed in any state; `start()` joins again. */
  stop(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;

  /** True only before the deadline of a leadership that is not draining, with at least `needMs` left. */
  isLeader(needMs?: number): boolean;
  /** Never `leader` when `isLeader()` is false. */
  readonly role: Role;
  /** The session id, 32 hex digits, new at each start; null before the first. */
  readonly id: string | null;
  /** The highest known term of a current leadership, this member's or another's; 0 if none is known. */
  readonly term: number;
  /** The fencing token of this member's current leadership, or null. */
  readonly token: Token | null;
  /** The known leader, or null. It also becomes null after 1.44 timeouts without an observed renewal. */
  readonly leader: Leader<Meta> | null;
  /** Whether this member has joined and its command connection to the backend is up. Changes emit `connected`. */
  readonly connected: boolean;
  readonly guarantee: Guarantee;

  /**
   * True while this member is connected, knows the leader and has the published value. A voter of `peers://` or `host:`
   * must also hold both in its own store: when every voter has caught up, any one of them may restart.
   */
  isCaughtUp(): boolean;
  /**
   * Resolves once `isCaughtUp()` is true; after a change of voters, once that is complete. Rejects with `signal.reason`,
   * or with the code `STOPPED`.
   */
  whenCaughtUp(options?: WhenLeaderOptions): Promise<void>;
  /**
   * Resolves as soon as this member is the leader. Rejects with `signal.reason`, with the code `STOPPED`, or with
   * `CONFIG` if `candidate` is false.
   */
  whenLeader(options?: WhenLeaderOptions): Promise<Leadership>;
  /**
   * Runs `fn` when elected. After a loss, or a preemption that `fn` stops for, it runs `fn` again when re-elected; an
   * unexpected error of the interrupted run is emitted as a `warning`. When `fn` settles, it resigns (unless `keep`) and
   * settles the same way. `stop()` while waiting rejects with the code `STOPPED`. It is a TypeError for `fn` to return
   * a generator, an async iterable, a stream or an observable, whose work would outlast the leadership.
   * With `candidate: false` it rejects at once, with the code `CONFIG`.
   */
  lead<Result>(
    fn: (leadership: Leadership) => Result,
    options?: LeadOptions<string>,
  ): Promise<Awaited<Result>>;
  /**
   * Calls `fn` at once, as leader work, if this member is the leader, and settles as `fn` does, with its result as
   * `value`. Otherwise it resolves with null. It never waits for leadership, never calls `fn` twice, and does not
   * resign afterwards. `fn` has the same restrictions as in {@link lead}.
   */
  tryLead<T>(fn: (leadership: Leadership) => T | PromiseLike<T>): Promise<{ value: T } | null>;

  /**
   * Runs one tick of a job once among all members, each of which makes the same call. `tick` grows from run to run, and is
   * normally the scheduled time in Unix milliseconds. The leader records it and calls `fn` as leader work. A standby waits
   * until the tick is recorded, and runs it if it is elected first.
   *
   * Resolves with `{ value }` where `fn` ran, and with null elsewhere. Rejects with what `fn` throws, with `signal.reason`,
   * or with the code `TIMEOUT` (nobody ran it within `grace`), `STOPPED`, `FULL` or `UNSUPPORTED`.
   */
  runOnce<T>(
    job: string,
    tick: number,
    fn: (run: JobRun) => T | PromiseLike<T>,
    options?: RunOnceOptions,
  ): Promise<{ value: T } | null>;
  /**
   * Runs `fn` on the leader at each multiple of `period` milliseconds in Unix time, while the election is started. Every
   * member makes the same call. Each tick has the guarantees of {@link runOnce}, and a failure is an `error` event.
   *
   * `period` can also be a cron expression of five fields, or six with the seconds first. That needs the package `cron`.
   *
   * @example election.every('nightly', '0 3 * * *', nightly, { timeZone: 'Europe/Vienna', retry: true });
   */
  every(
    job: string,
    period: number | string,
    fn: (run: JobRun) => unknown,
    options: EveryCronOptions,
  ): PeriodicJob;
  /**
   * Calls `fn` as soon as this member leads, and again `interval` milliseconds after each pass has ended. Every member makes
   * the same call. Passes never overlap, a shutdown waits for one up to `drainLimit`, and its fenced adds belong to its term.
   *
   * A failure is an `error` event. After `resignAfter` failures in a row the member hands over, at most once a minute
   * for all of its work. `progressTimeout` is five minutes by default. A minute without a success or progress is
   * the problem `work-failing`. `jobs()`, `pauseJob()`, `resumeJob()`, `runNow()` and `abortJob()` also take polls.
   *
   * @example election.poll('reminders', 1000, async () => { for (const it of await due()) await remind(it); });
   */
  poll(
    name: string,
    interval: number | string,
    fn: (leadership: Leadership) => unknown,
    options?: SupervisionOptions,
  ): PeriodicJob;
  /** Why work cannot run, while the candidates have different jobs or the leader lacks this member's supervised work; else null. */
  readonly jobConflict: string | null;
  /** Returns what keeps the election's work from getting done. The list is empty when all is well. */
  problems(): Promise<Problem[]>;
  /** Returns the last run of every job in the ledger. */
  jobs(): Promise<JobRecord[]>;
  /** Deletes a job's record, so that any tick can run again. Any member may call it. */
  resetJob(job: string): Promise<void>;
  /**
   * Runs a scheduler's job on the leader, outside its schedule, and resolves once it has started. Rejects as `ask()` does,
   * with `NO_HANDLER` if the leader lacks the job, or with `SKIPPED` if `overlap` forbids a run now. A `tick` that is in
   * the future or not on the job's schedule rejects with `CONFIG`, and any `tick` of a Celery task with `UNSUPPORTED`.
   */
  runNow(job: string, options?: AskOptions | RunNowOptions): Promise<void>;
  /** No member starts a tick of the job until it is resumed, or until `until`. Rejects with `STATE` for an unknown job. */
  pauseJob(job: string, options?: { until?: Date | number | string | undefined }): Promise<void>;
  /** Ends a pause. Its ticks are not made up. */
  resumeJob(job: string): Promise<void>;
  /**
   * Aborts the job's runs on any member, as `timeLimit` does, and ends the attempts at its tick. Resolves once that
   * request is stored. Rejects with `STATE` for an unknown job.
   */
  abortJob(job: string): Promise<void>;

  /**
   * Calls `fn` under the lock of `key`, which any started member may take, and releases it. Resolves with `{ value }`, or
   * with null if the key stayed taken for `wait`. `lock.signal` aborts if the lock is lost. Rejects with what `fn` throws,
   * with `signal.reason`, or with the code `LOST` (the lock was lost before `fn` returned), `STOPPED`, `TIMEOUT` (the store
   * did not answer), `AUTH`, `FULL`, `UNSUPPORTED` or `STATE` (it would wait for its own caller's lock).
   *
   * @example
   * const result = await election.withLock('invoice/7', ({ signal }) => charge(7, signal), { wait: 5000 });
   * if (!result) console.log('another caller has the lock');
   */
  withLock<T>(
    key: string,
    fn: (lock: Leadership) => T | PromiseLike<T>,
    options?: WithLockOptions,
  ): Promise<{ value: T } | null>;
  /** As `withLock()`, but resolves with the lock, for `await using` or `release()`. `current()` does not return it. */
  lock(key: string, options?: WithLockOptions): Promise<Lock | null>;
  /** Asks the store who holds the lock of `key`, without taking it. Resolves with null if nobody does. */
  lockHolder(key: string): Promise<LockHolder | null>;

  /**
   * Gives up leadership, resolves when it has ended, and competes again within 1.5 timeouts. Rejects with `NOT_LEADER`.
   */
  resign(): Promise<void>;
  /** Transfers leadership to the candidate with this id. Rejects with `NOT_LEADER` or `NO_MEMBER`. */
  transfer(id: string): Promise<void>;
  /** Changes the option `priority`. Resolves once it is written, or at once before `start()`. */
  setPriority(priority: number): Promise<void>;
  /**
   * With false, drains and resigns if this member leads, and keeps it from leading until a call with true; it remains a
   * member. Resolves once that is written and any leadership has ended. The setting persists across starts.
   */
  setEligible(eligible: boolean): Promise<void>;

  /**
   * The members as last received, in the order in which they joined. In a large election on Redis, the first call can
   * block for a third of `timeout`.
   */
  members(): Member<Meta>[];
  /** This member's metadata. */
  readonly meta: Meta | null;
  /**
   * Sets this member's metadata, which all members can see; up to 4 KiB of JSON. Resolves once it is written, or at
   * once before `start()`.
   */
  setMeta(value: Meta | null): Promise<void>;

  /**
   * Sends up to 64 KiB of JSON (5,901 bytes on PostgreSQL) to other members: at most once, in order per sender, and
   * never to the sender. Resolves when the backend has accepted it. Rejects with `NO_MEMBER` (no recipient), `STATE`
   * (the leader sent to the leader), `STOPPED`, or the error that prevented sending; ignoring the promise causes no
   * unhandled rejection. A value that is not serializable is a `TypeError`, and one that is too large has the code
   * `TOO_LARGE`.
   */
  send(to: Audience, value: Message): Promise<void>;

  /**
   * Runs the handler of this name on the leader, at most once, and resolves with its answer. It waits through a
   * failover. Rejects with `HANDLER_FAILED`, whose `cause` is the handler's error; with `OUTCOME_UNKNOWN` or `TIMEOUT`
   * if it may have run; or with `NO_HANDLER`, `UNSUPPORTED`, `TOO_LARGE`, `FULL` or `STOPPED`.
   */
  ask<Answer = unknown>(name: string, payload?: unknown, options?: AskOptions): Promise<Answer>;

  /**
   * Returns a view of a queue or flow producer through which only the leader can add jobs. Its `add`, `addBulk` and
   * `upsertJobScheduler` reject with `NOT_LEADER` on a standby, and with `FENCED` if the queue's store refuses a former
   * leader. An unchanged schedule is not rewritten, so its due job stays. The queue itself stays as it is. The view uses
   * its connection, and closing either closes both.
   *
   * It takes Bull 4 and BullMQ 5 and 6 on Redis, and BullMQ 6 on PostgreSQL. A `TestElection` also takes a mock.
   *
   * @throws `InterrexError` with the code `CONFIG` if the queue cannot be fenced
   *
   * @example
   * const reports = election.fence(queue);
   * election.every('report', 60_000, ({ tick }) => reports.add('report', { tick }), { retry: false });
   */
  fence<Queue extends { add(...args: any[]): unknown }>(
    queue: Queue,
    options?: FencedQueueOptions,
  ): Queue;

  /** Answers `ask()` while this member leads. Call it on every candidate, before `start()`. Returns a function that removes it. */
  handle<Payload = any>(name: string, handler: CallHandler<Payload>): () => void;

  /** The newest published value that this member has received; null if there is none. */
  readonly value: Value | null;
  /**
   * Publishes a value, up to 64 KiB of JSON, which every member receives and the next leader inherits. Resolves once
   * the backend has stored it. Rejects with `NOT_LEADER`; after any other code, the value may have been written.
   * Inside this election's leader work, it uses that work's leadership, as {@link Leadership.publish} does.
   */
  publish(value: Value): Promise<{ readonly version: Version }>;

  /** Delivers a packet that arrived `from` another member over the application's `transport`. */
  receive(from: string, bytes: Uint8Array): void;
  /**
   * Replaces the voters of a `host:` URL with up to 7 names. The leader keeps its leadership. Make the same calls in
   * the same order in every process; `whenCaughtUp()` waits until they are complete.
   */
  setVoters(names: readonly string[]): void;
  /** Adds one voter, as `setVoters` would. It changes only this member's list: call it in every process. */
  addVoter(name: string): void;
  /** Removes one voter, as `setVoters` would. It changes only this member's list: call it in every process. */
  removeVoter(name: string): void;

  metrics(): Metrics;
  /** The recent state transitions, one per line, oldest first. */
  history(): string[];
  /** The last 20 changes of leader that this member knows of, oldest first. */
  successions(): Succession[];

  /** A snapshot for logs, which `console.log` also shows. It contains no part of the URL. */
  toJSON(): {
    name: string;
    connected: boolean;
    role: Role;
    id: string | null;
    term: number;
    token: Token | null;
    guarantee: Guarantee;
    leader: Leader<Meta> | null;
  };

  /** Keeps the process alive while started (the default). */
  ref(): this;
  /** Lets the process exit while the election is running. A stop in progress is still awaited. */
  unref(): this;
}

/**
 * Returns the idempotent SQL that creates what a `postgres:` election needs. With `createTable: false`, run it in a
 * migration or as the database's owner.
 *
 * @throws {@link InterrexError} with the code `CONFIG` if the names are not valid in PostgreSQL
 */
export function schema(options?: SchemaOptions): string;

/** The version of the library. */
export const version: string;

/** The versions of this installation's components. */
export const versions: {
  readonly interrex: string;
  readonly hiredis: string;
  readonly libev: string;
  readonly llhttp: string;
  readonly yyjson: string;
  readonly libyaml: string;
  /** The PostgreSQL client library. If it is the system's, null until an election has used it. */
  readonly libpq: string | null;
  /** The OpenSSL that elections use, which is not Node's. If it is the system's, null until an election has used it. */
  readonly openssl: string | null;
  /** The path of the native addon. */
  readonly addon: string;
};
