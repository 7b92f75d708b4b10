'use strict';
// The ways of adding. Each yields calls, which a producer begins at once: `method` names one of its functions, and `size` is the
// number of jobs.

const { upTo } = require('../node/support/feeds.js');

/** On Redis each has a register of its own. Every call adds to the first. */
const QUEUES = ['{main}', '{side}'];
const CHUNK = 4;

function waysOf({ copy, store }, random) {
  const [main, side] = QUEUES;
  const flow = (root, leaves) => [{ method: 'flow', size: 3, root, leaves }];
  const onlyBullMQ = {
    flow: () => flow(main, main),
    'flow over two tags': () => (random.chance(0.5) ? flow(main, side) : flow(side, main)),
    scheduler: () => [{ method: 'schedule', size: 1 }],
  };
  return {
    single: () => [{ method: 'add', size: 1 }],
    'view per request': () => [{ method: 'request', size: 1 }],
    // Node.js merges up to 20 into one script.
    burst: () => upTo(23).map(() => ({ method: 'add', size: 1 })),
    bulk: () => [{ method: 'bulk', size: 2 + random.below(10) }],
    chunks: () => [{ method: 'chunks', size: 3 * CHUNK + 1, chunk: CHUNK }],
    ...(copy.startsWith('bullmq') && onlyBullMQ),
    // Too many jobs for one script, or too many bytes of ids for a plain query.
    'large bulk': () => [
      { method: 'bulk', ...(store === 'Redis' ? { size: 5001 } : { size: 150, padding: 500 }) },
    ],
  };
}

module.exports = { CHUNK, QUEUES, waysOf };
