import sources from './sources.js';

export const { kurrentStream, outboxSchema, postgresOutbox, redisStream } = sources;
