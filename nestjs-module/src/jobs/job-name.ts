/**
 * The ledger keeps a job's record and its pause under its name. A method that several providers inherit needs a function,
 * which gets the provider, as in `(it: Sync) => it.region`.
 */
export type JobName = string | ((instance: never) => string);
