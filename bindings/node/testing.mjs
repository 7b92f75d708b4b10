import testing from './testing.js';

export const { TestElection, TestPartitions } = testing;
