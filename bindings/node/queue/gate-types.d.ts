/** The options of a job, with its origin and the id of its slot. */
export type Sign = (name: any, data: any, opts: any, isRepeated?: boolean) => object;

/** By the name of each method that adds: its arguments, with the jobs signed. */
export type Methods = Record<string, (sign: Sign, args: any[]) => any[]>;
