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
