import interrex from './index.js';

export const { Election, InterrexError, Partitions, current, schema, version, versions } = interrex;
