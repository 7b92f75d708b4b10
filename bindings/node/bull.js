'use strict';
// interrex/bull: feeds, and the helpers of fenced views, for Bull 4.

const { versionAdvice } = require('./common/borrowed.js');
const { Feed } = require('./feed/feed.js');
const { MOCK_ADVICE } = require('./feed/mock-store.js');
const { claim, during, origin, resourceOf } = require('./queue/gate.js');

/** What a feed needs of the queue, or why it cannot have it. */
function libraryOf(queue) {
  const script = typeof queue?.keyPrefix === 'string' && queue.client?.scriptsSet?.addJob;
  if (typeof script?.lua !== 'string')
    return `it is not a Queue of Bull 4.12.6 or newer. For BullMQ, import from interrex/bullmq. ${MOCK_ADVICE}`;
  return {
    scripts: new Map([['addJob', script]]),
    needsNames: false,
    advice: () => versionAdvice('bull'),
    client: () => queue.client,
    withClient: (client) => Object.create(queue, { client: { value: client } }),
  };
}

function feedQueue(queue, election, options, source) {
  return new Feed(queue, election, options, source, libraryOf);
}

module.exports = { feedQueue, claim, during, origin, resourceOf };
