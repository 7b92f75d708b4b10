// The contract between a feed and where its jobs go. It is not public. Positions are encoded, and "" is none.
import type { FeedJob } from './types.js';
import type { Json, Token } from '../index.js';

export interface Stored {
  waiting: number;
  /** Changes with every write. Empty if nothing is stored. */
  stamp: string;
  position: string;
  election: string;
  /** How many seeks there have been. */
  seek: number;
  /** If `cause` is not empty, the last write ended at a job of this position. */
  refused: string;
  cause: string;
  /** How many items have moved the position. */
  events: number;
  /** How many of those only gave a starting position. */
  starts: number;
  /** Since when no worker has taken the jobs that are due. Only the owner is told, unless `maxWaiting` is `Infinity`. */
  untakenAt: number | null;
  /** The feed's first start, by its owner's clock. The first job or seek removes it. */
  createdAt?: number | null;
  /** Of the jobs of the event at the position: "*" after a seek, and empty if it is unknown. */
  digest: string;
  /** A `Stop` as JSON, or empty. */
  stop: string;
}

/** Why a feed waits for a seek. Its positions are JSON values. */
export interface Stop {
  cause: string;
  /** Of the refused event. */
  position?: unknown;
  /** What the remedy seeks to, if not the stored position. */
  resumeAt?: unknown;
  /** What the remedy repeats or skips. */
  advice?: string | undefined;
}

/** Orders the stored states of a feed, also where its positions have no order. */
export type Mark = {
  seeks: number;
  events: number;
  position: Json;
};

export interface Batch {
  entries: Entry[];
  digest: string;
  /** Stored together with the entries, unless it is empty. */
  stop: string;
}

export interface Entry {
  position: string;
  /** In the store's own form. */
  jobs: any[];
  bytes: number;
  /** It only gives a starting position, and is no event. */
  isStart?: boolean;
  checkpoints?: string;
  /** Counts its jobs in the queue's telemetry. */
  count?: (() => void) | undefined;
}

/** With a token, a call is fenced. */
export interface Store {
  readonly key: string;
  /** The most items or jobs of one write, if that is not the usual number. */
  readonly batchMax?: number;
  prepare(position: string, jobs: readonly FeedJob[], token: Token): Promise<Entry>;
  read(token?: Token): Promise<Stored>;
  create(token: Token, now: number): Promise<Stored>;
  /** Does nothing if the number of seeks is no longer `expected`, or the position no longer `from`. */
  seek(position: string, expected: number, known: Mark | null, from?: string): Promise<Stored>;
  /** As `seek` does, it depends on `expected`. */
  stop(reason: string, expected: number, token?: Token): Promise<Stored>;
  unfence(): Promise<Stored>;
  /** For how many milliseconds the server has kept its data at least. */
  age(): Promise<number>;
  /** The words that were stored with the entries up to the position, oldest first. */
  checkpoints(extent: 'latest' | 'all'): Promise<string>;
  /** It was applied if the answer has the new stamp. */
  write(batch: Batch, stamp: string, expected: string, token: Token): Promise<Stored>;
}

/** What differs between queue libraries. */
export interface Library {
  /** Those that add a job, by name. */
  scripts: Map<string, { lua: string; numberOfKeys: number }>;
  needsNames: boolean;
  /** Names the library's version and the tested range. */
  advice(): string;
  client(): any;
  /** An object that behaves as the queue, but has this client. */
  withClient(client: object): object;
}
