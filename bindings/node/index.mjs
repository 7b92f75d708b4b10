import interrex from './index.js';

export const { Election, InterrexError, Partitions, schema, version, versions } = interrex;
