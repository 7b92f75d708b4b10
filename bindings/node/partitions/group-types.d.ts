/// <reference types="node" />
import { EventEmitter } from 'node:events';
import type { Election, ErrorCode, Json, Leadership, LossReason, Member } from '../index.js';
import type { AskOptions, CallHandler } from '../calls/call-types.js';
import type { Key, Owner, OwnerCallContext, RunKeysOptions } from '../keys/public-types.js';
import type { Problem } from '../monitoring/problem-types.js';
import type { RunOptions } from '../supervision/lead-types.js';
import type { ElectionOptions } from '../election/option-types.js';

type Without<Options, Key extends PropertyKey> = Options extends unknown
  ? Omit<Options, Key>
  : never;

/** The options of an election, which apply to every partition, and the group's own. */
export type PartitionsOptions<Names = number | string | readonly string[], Meta = Json> = Without<
  ElectionOptions<Meta, string>,
  'hidden' | 'ephemeral' | 'priority' | 'preempt' | 'transport' | 'voters'
> & {
  /** How many partitions there are, numbered from 0, or their names; up to 4,096. All members must agree. */
  partitions: Names;
  /** This member's share relative to the others', from 1 to 1000. Default 1. */
  weight?: number | string | undefined;
};

export interface Assignment<Partition = number | string> {
  readonly partition: Partition;
  readonly leadership: Leadership;
}

export interface Revocation<Partition = number | string> {
  readonly partition: Partition;
  readonly term: number;
  /** `stopped` if the partition was handed over after draining. */
  readonly reason: LossReason;
}

/** An `InterrexError`, or the failure of a handler, whose `cause` is what the handler threw. */
export interface GroupError<Partition = number | string> extends Error {
  readonly code?: ErrorCode;
  /** The partition that reported it, if one did. */
  readonly partition?: Partition;
  /** The key whose task it is about, if any. */
  readonly key?: Key;
  readonly cause?: unknown;
}

export type GroupMember = Pick<Member, 'id' | 'label' | 'candidate' | 'lastSeenMs'>;

export interface PartitionsEvents<Partition = number | string> {
  assigned: [assignment: Assignment<Partition>];
  revoked: [revocation: Revocation<Partition>];
  connected: [connected: boolean];
  warning: [warning: GroupError<Partition>];
  error: [error: GroupError<Partition>];
}

/**
 * A member of a group that spreads partitions over its members. Each partition is an election with its own token, drain
 * and published value. See docs/guides/partitions.md.
 *
 * Without a listener, `error` and `warning` go to `process.emitWarning`. A started group keeps the process alive unless
 * `unref()` is called.
 *
 * `Partition` is `number`, or the type of the names. `Value` is the type of a partition's published value.
 *
 * @example
 * const group = new Partitions({ name: 'imports', url: 'redis://localhost', partitions: 8 });
 * await group.start();
 * await group.run(async (partition, { draining }) => {
 *   while (!draining.aborted) await poll(partition, draining);
 * });
 */
export class Partitions<Partition extends number | string = number, Value = Json>
  extends EventEmitter<PartitionsEvents<Partition>>
  implements AsyncDisposable
{
  /** @throws `InterrexError` with the code `CONFIG` or `UNSUPPORTED` */
  constructor(options: PartitionsOptions<number | string | readonly Partition[], unknown>);

  /**
   * Joins the group; partitions are assigned afterwards. Rejects with the code `MISMATCH` if the running members have
   * other partitions.
   */
  start(): Promise<void>;
  /** Drains and gives up every partition, and leaves. Allowed in any state; `start()` joins again. */
  stop(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;

  /** All partitions of the group. */
  readonly partitions: Partition[];
  /** The partitions that this member leads now, without those that are draining. */
  owned(): Partition[];
  /** Whether this member leads the partition now. It is a TypeError if the group has no such partition. */
  owns(partition: Partition): boolean;
  /** A key's partition, by the CRC-32 of its UTF-8 bytes. An integer counts as its decimal text. */
  partitionOf(key: string | number | bigint | Uint8Array): Partition;

  /**
   * Calls `handler` as leader work for each partition that this member owns, and again at each new assignment. It must
   * return when `leadership.draining` aborts; a stop waits for that up to `drainLimit`, and rebalancing 30 s longer.
   * If it throws, `error` is emitted and it is called again after a delay that doubles from 100 ms to 30 s. After
   * three failures in a row, the partition is offered to other members.
   *
   * Resolves after `stop()`, once every handler has returned or was given up. Rejects with the code `STOPPED` if the
   * group is not started, or with the error that ended the group.
   */
  run(
    handler: (partition: Partition, leadership: Leadership) => unknown,
    options?: RunOptions,
  ): Promise<void>;

  /**
   * Runs `task` for each listed key whose partition this member owns, until `stop()`, and settles as `run()` does. The task
   * calls `leadership.progress()` once it has started, and must return when `leadership.draining` aborts: its key was
   * removed, or its partition moves. If it throws, `error` is emitted and it alone is restarted. See docs/guides/keys.md.
   */
  runKeys<K extends Key>(
    options: RunKeysOptions<K>,
    task: (key: K, leadership: Leadership) => unknown,
  ): Promise<void>;
  /** Makes all members list their keys now. Resolves when they were told, and this member has applied or reported its listing. */
  refreshKeys(): Promise<void>;
  /** The member that owns the key's partition, as last heard; null while none is known. */
  ownerOf(key: Key | Uint8Array): Owner | null;
  /**
   * Runs a handler on the owner of the key's partition, at most once, as `Election.ask()` does on a leader. It waits while
   * the partition moves or the key's task starts.
   */
  ask<Answer = unknown>(
    key: Key,
    name: string,
    payload?: unknown,
    options?: AskOptions,
  ): Promise<Answer>;
  /** Answers calls for the keys that this member owns; register it on every candidate. Returns a function that removes it. */
  handle<Payload = any, K extends Key = any>(
    name: string,
    handler: CallHandler<Payload, OwnerCallContext<Partition, K>>,
  ): () => void;

  /**
   * A partition's election, for `fence`, `publish` and `value`; always the same object. It takes part only while
   * the partition is assigned here. At other times `value` may be outdated, `whenLeader()` and `lead()` wait, and
   * `runOnce()` resolves with null. Such a call is repeated if the partition is assigned here within its `grace`, and an
   * error of that run is the group's `error`. Its `start()`, `stop()` and `setEligible()` reject with the code `STATE`.
   */
  election(partition: Partition): Election<Json, Value>;

  /** With false, drains and gives up every partition, and takes none until a call with true; it remains a member. */
  setEligible(eligible: boolean): Promise<void>;

  /** The session id in the group, new at each start; null before the first. */
  readonly id: string | null;
  readonly connected: boolean;
  /** The members as last received, in the order in which they joined. */
  members(): GroupMember[];
  /** Returns what keeps the group's work from getting done. The list is empty when all is well. */
  problems(): Promise<Problem[]>;
  /** A snapshot for logs, which `console.log` also shows. It contains no part of the URL. */
  toJSON(): {
    name: string;
    connected: boolean;
    id: string | null;
    partitions: number;
    owned: Partition[];
  };

  /** Keeps the process alive while started (the default). */
  ref(): this;
  /** Lets the process exit while the group is running. A stop in progress is still awaited. */
  unref(): this;
}
