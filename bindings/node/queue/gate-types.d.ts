import type { Gate } from './gate.js';

/** The options of a job, with its origin and the id of its slot. */
export type Sign = (name: any, data: any, opts: any, isRepeated?: boolean) => object;

/** By the name of each method that adds: its arguments, with the jobs signed. */
export type Methods = Record<string, (sign: Sign, args: any[]) => any[]>;

/** Where a queue keeps its jobs and its register. */
export interface Store {
  /** What the queue's keys begin with on Redis, or its schema on PostgreSQL. */
  readonly prefix: string;
  /** Raises the register of the queue that has this key, to the token of the current call. */
  raise(key: string): Promise<unknown>;
  /** On Redis: the fenced client, or a promise of it. */
  readonly client?: () => any;
}

/** What a library makes of a queue, once for each election. */
export interface Fenced {
  readonly gate: Gate;
  /** An overlay of the queue. Its own properties are the fenced parts, which every view gets. */
  readonly base: object;
  readonly methods: Methods;
  /** For a flow producer: the resources of all queues that the flows add to. */
  readonly flowsOf?: ((flows: any) => string[]) | undefined;
  /** For a call that writes a schedule: a function that finds its job if it is unchanged. */
  readonly scheduleOf?: (
    view: any,
    method: string,
    args: any[],
  ) => (() => Promise<unknown>) | undefined;
}
