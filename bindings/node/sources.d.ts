export * from './sources/outbox-types.js';
export * from './sources/stream-types.js';
