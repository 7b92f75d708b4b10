/// <reference types="node" />
import { EventEmitter } from 'node:events';
import type { ElectionOptions, SchemaOptions } from './option-types.js';
import type { JobRecord, JobRun, RunOnceOptions } from './job-types.js';

export type { JobOutcome, JobRecord, JobRun, RunOnceOptions } from './job-types.js';
export type {
  /** @deprecated Use `ElectionOptions`. */
  CommonOptions,
  Credentials,
  ElectionOptions,
  RedisOptions,
  SchemaOptions,
  TlsOptions,
  Transport,
} from './option-types.js';

/** What JSON carries: of members' meta, messages and the published value. */
export type Json = string | number | boolean | null | Json[] | { [key: string]: Json };

/** What this member is at this moment. */
export type Role = 'stopped' | 'follower' | 'candidate' | 'leader' | 'draining';

/** What is promised about two leaders at one instant. See docs/guarantees.md. */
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
  | 'FENCED';

export class InterrexError extends Error {
  constructor(message: string, code: ErrorCode);
  readonly name: string;
  readonly code: ErrorCode;
  /** The option that this is about, where it is about one. */
  readonly option?: string;
  /** Of the reason of a leadership's aborted signals: why it ended. */
  readonly reason?: LossReason;
}

/** A fencing token: `term` grows at every acquisition by anyone. */
export interface Token {
  readonly term: number;
  readonly incarnation: string;
}

export interface Leader<Meta = Json> {
  /** The session of the leader. */
  readonly id: string;
  readonly label: string;
  readonly term: number;
  /** What it says of itself, as far as known here. */
  readonly meta: Meta | null;
}

export interface Member<Meta = Json> {
  readonly id: string;
  readonly label: string;
  readonly role: 'leader' | 'follower';
  /** Whether it may lead. */
  readonly candidate: boolean;
  /** What it says of itself; null if nothing. */
  readonly meta: Meta | null;
  /**
   * Since it showed itself here: 0 for oneself; of the leader by a renewal, of others by a reading of the medium that
   * found them, of all by a message. Without the medium it grows.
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
  /** Operations sent to the medium. */
  readonly operations: number;
  /** Operations that failed or timed out. */
  readonly failures: number;
  /** Connections lost or refused. */
  readonly reconnects: number;
  readonly eventsDropped: number;
  /** Messages, the protocol's own among them; as in the two below. */
  readonly messagesSent: number;
  readonly messagesReceived: number;
  /** Foreign, malformed, or of a newer version. */
  readonly messagesDropped: number;
  readonly lastRoundTripMs: number;
  /** Of all operations that were answered, together. */
  readonly roundTripsMs: number;
}

export interface Defeat<Meta = Json> {
  readonly term: number;
  readonly reason: LossReason;
  /** Who leads now, if known. */
  readonly leader: Leader<Meta> | null;
}

/** Of the published value: values compare by term, then by index. */
export interface Version {
  readonly term: number;
  readonly index: number;
}

export interface ReceivedMessage<Message = Json> {
  readonly data: Message;
  /** The id of the member that sent it. */
  readonly from: string;
  /** Whether that member led when it sent this. */
  readonly fromLeader: boolean;
}

export interface PublishedValue<Value = Json> {
  readonly version: Version;
  readonly value: Value;
}

/** For whom a message is: the leader, its followers, all members, or the one with this id. Never oneself. */
export type Audience = 'leader' | 'followers' | 'all' | (string & {});

/** One leadership of this member. Once over it stays over, even if the member leads again. */
export interface Leadership {
  readonly term: number;
  readonly token: Token;
  /** Aborts when leadership is over; its reason is an {@link InterrexError} with a `reason`. */
  readonly signal: AbortSignal;
  /** Aborts when leadership is being given up: take nothing new, finish what runs. At the latest with `signal`. */
  readonly draining: AbortSignal;
  /** Milliseconds left; 0 once it is over, Infinity where no deadline is needed. */
  remaining(): number;
  /** True inside the deadline, draining included, with at least `needMs` left. */
  check(needMs?: number): boolean;
  /** What it is now, for logs; `remaining` is null in JSON where no deadline is needed. */
  toJSON(): {
    term: number;
    token: Token;
    state: 'leading' | 'draining' | 'over';
    remaining: number;
  };
}

export interface ElectionEvents<Meta = Json, Value = Json, Message = Json> {
  /** One that was given up or lost before this could be told has its signals aborted already. */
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

export interface LeadOptions<Text = never> {
  /** Stops leading: leadership is given up (unless `keep`), and lead() rejects once the function has settled. */
  signal?: AbortSignal | undefined;
  /** Keep leadership when the function settles. Default false: resign. */
  keep?: boolean | Text | undefined;
}

/**
 * A member of an election.
 *
 * Without a listener `error` and `warning` go to `process.emitWarning`. A started election keeps the process alive
 * unless `unref()`, and is not collected before `stop()`.
 *
 * `Meta` is what members say of themselves, `Value` the published value, `Message` what they send one another.
 */
export class Election<Meta = Json, Value = Json, Message = Json>
  extends EventEmitter<ElectionEvents<Meta, Value, Message>>
  implements AsyncDisposable
{
  /** @throws {@link InterrexError} of the code `CONFIG` or `UNSUPPORTED` */
  constructor(options: ElectionOptions<Meta, string>);

  /** Resolves when taking part: connected, role known. Called again it gives the same promise. */
  start(): Promise<void>;
  /** Gives up leadership (draining first) and leaves. Legal in any state; `start()` begins anew. */
  stop(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;

  /** True only inside the deadline of a leadership that is not draining, with at least `needMs` left. */
  isLeader(needMs?: number): boolean;
  /** Never `leader` when `isLeader()` is false. */
  readonly role: Role;
  /** The session of this start, 32 hex digits; null before the first. */
  readonly id: string | null;
  /** The highest known term of the leadership in force here or elsewhere; 0 if none is known. */
  readonly term: number;
  /** Of the leadership in force here, or null. */
  readonly token: Token | null;
  /** Who leads, as far as known here: null, too, after 1.44 time-outs without news of it. */
  readonly leader: Leader<Meta> | null;
  /** Taking part, and connected to the medium for commands. The event `connected` tells each change. */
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
   * Resolves while leading, or as soon as elected. Rejects with `signal.reason`, or with the code `STOPPED`, or `CONFIG`
   * for one with `candidate: false`, which never leads.
   */
  whenLeader(options?: WhenLeaderOptions): Promise<Leadership>;
  /**
   * Runs `fn` when elected; on loss aborts `leadership.signal`, awaits `fn`, and runs it again when re-elected. When
   * `fn` settles: resigns unless `keep`, and settles alike. `stop()` while waiting rejects with the code `STOPPED`. A
   * generator, an async iterable, a stream or an observable as `fn`'s result is a TypeError: its work would run after
   * leadership. One with `candidate: false` rejects at once, with the code `CONFIG`.
   */
  lead<Result>(
    fn: (leadership: Leadership) => Result,
    options?: LeadOptions<string>,
  ): Promise<Awaited<Result>>;
  /**
   * Calls `fn` at once, as leader work, if this member leads now; settles as it does, with its result as `value`. Null:
   * it does not lead, and `fn` was not called. It never waits for a leadership, never calls `fn` twice, and does not
   * resign afterwards. What `fn` may give is as for {@link lead}.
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
  /** The last run of every job in the ledger. */
  jobs(): Promise<JobRecord[]>;
  /** Deletes a job's record, so that any tick can run again. Any member may. */
  resetJob(job: string): Promise<void>;

  /** Gives leadership up, resolves when it is over, and contends again 1.5 timeouts later. Rejects with `NOT_LEADER`. */
  resign(): Promise<void>;
  /** Gives leadership to the candidate with this id. Rejects with `NOT_LEADER` or `NO_MEMBER`. */
  transfer(id: string): Promise<void>;

  /** Everyone who takes part, in the order of joining, as last heard. */
  members(): Member<Meta>[];
  /** What this member says of itself. */
  readonly meta: Meta | null;
  /**
   * Changes what this member says of itself, to all others; up to 4 KiB of JSON. Resolves once it is written; before
   * `start()` at once.
   */
  setMeta(value: Meta | null): Promise<void>;

  /**
   * Sends a value to others, up to 64 KiB of JSON (on PostgreSQL 5,901 bytes): at most once, in order per sender, and
   * never to oneself. Resolves when the medium took it. Rejects with `NO_MEMBER` (nobody to send to), `STATE` (the
   * leader, to the leader), `STOPPED`, or what kept it from leaving; such a rejection is no unhandled one where nobody
   * looks. A value that JSON can't carry is a `TypeError`, one that is too large has the code `TOO_LARGE`.
   */
  send(to: Audience, value: Message): Promise<void>;

  /** The newest published value that arrived here; null if there is none. */
  readonly value: Value | null;
  /**
   * Publishes a value, up to 64 KiB of JSON, which every member receives and the next leader inherits. Resolves once it
   * is durable in the medium. Rejects with `NOT_LEADER`; another code says that it may have been written.
   */
  publish(value: Value): Promise<{ readonly version: Version }>;

  /** What came `from` another member by the application's own network: see the option `transport`. */
  receive(from: string, bytes: Uint8Array): void;
  /**
   * Who has a vote from now on, in the place of what `url` says: up to 7 names, where it begins with `host:`. A leader
   * stays it. Make the same calls in the same order in every process; `whenCaughtUp()` waits until they are complete.
   */
  setVoters(names: readonly string[]): void;
  /** `setVoters` with one more. It changes this member's list alone: call it in every process. */
  addVoter(name: string): void;
  /** `setVoters` with one less. It changes this member's list alone: call it in every process. */
  removeVoter(name: string): void;

  metrics(): Metrics;
  /** The last transitions, one per line, oldest first. */
  history(): string[];

  /** What it is now, for logs, as `console.log` shows it too. Nothing of the URL. */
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
  /** Lets the process end while started. One that stops is waited for all the same. */
  unref(): this;
}

/**
 * The SQL that creates what a `postgres:` election needs, for `createTable: false`: run by a migration, or by whoever
 * owns the database. It may be run again where it is there.
 *
 * @throws {@link InterrexError} of the code `CONFIG` where PostgreSQL can't have such names
 */
export function schema(options?: SchemaOptions): string;

/** The version of the library. */
export const version: string;

/** What this installation is made of. */
export const versions: {
  readonly interrex: string;
  readonly hiredis: string;
  readonly libev: string;
  readonly llhttp: string;
  readonly yyjson: string;
  readonly libyaml: string;
  /** What talks to PostgreSQL. Where that is this machine's, null until an election has used it. */
  readonly libpq: string | null;
  /** What TLS to Redis is done with, not Node's own. Where that is this machine's, null until an election has used it. */
  readonly openssl: string | null;
  /** The file of the compiled addon. */
  readonly addon: string;
};
