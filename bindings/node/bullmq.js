'use strict';
// interrex/bullmq: feeds, and the helpers of fenced views, for BullMQ 5 and 6.

const { versionAdvice } = require('./common/borrowed.js');
const { Feed } = require('./feed/feed.js');
const { MOCK_ADVICE } = require('./feed/mock-store.js');
const { scriptsOf } = require('./queue/bullmq.js');
const { claim, during, origin, resourceOf } = require('./queue/gate.js');
const { isPostgres } = require('./queue/postgres.js');

/** What a feed needs of a queue on Redis, or why it cannot have it. Null for a queue on PostgreSQL. */
function libraryOf(queue) {
  if (isPostgres(queue?.backend) && typeof queue.upsertJobScheduler === 'function') return null;
  const { connection } = queue?.backend ?? queue ?? {};
  if (typeof connection?.packageVersion !== 'string' || typeof queue.toKey !== 'function')
    return `it is not a Queue of BullMQ 5.34 or newer. For Bull 4, import from interrex/bull. ${MOCK_ADVICE}`;
  const replacing = (object, key, value) => Object.create(object, { [key]: { value } });
  return {
    scripts: scriptsOf(connection),
    needsNames: true,
    advice: () => versionAdvice('bullmq', connection.packageVersion),
    client: () => connection.client,
    withClient(client) {
      const { backend } = queue;
      if (!backend) return replacing(queue, 'client', client);
      const inner = replacing(backend.queue, 'client', client);
      return replacing(queue, 'backend', replacing(backend, 'queue', inner));
    },
  };
}

function feedQueue(queue, election, options, source) {
  return new Feed(queue, election, options, source, libraryOf);
}

module.exports = { feedQueue, claim, during, origin, resourceOf };
