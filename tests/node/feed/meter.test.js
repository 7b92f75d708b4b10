'use strict';
// BullMQ's count of added jobs has only those that a feed has stored.

const assert = require('node:assert/strict');
const { once } = require('node:events');
const { it } = require('node:test');
const { feedQueue } = require('interrex/bullmq');
const { load } = require('../queues/libraries.js');
const { freshName, leading, until } = require('../support/elections.js');
const { onMedia } = require('../support/media.js');

const { Queue, createPostgresBackend } = load('bullmq-6').library;

function telemetryOf(add) {
  const span = { setAttributes() {}, setSpanOnContext: (context) => context, end() {} };
  return {
    tracer: { startSpan: () => span },
    contextManager: { active: () => ({}), with: (_, call) => call(), getMetadata: () => '' },
    meter: { createCounter: () => ({ add }) },
  };
}

onMedia(['redis', 'postgres'], (place, medium) => {
  it('an event that is delivered twice counts once', async (t) => {
    let count = 0;
    const telemetry = telemetryOf((added) => (count += added));
    const connection = { connectionString: place.url, migrate: true };
    const queue =
      medium === 'redis'
        ? new Queue('q', { connection: { url: place.url }, telemetry })
        : new Queue('q', { connection, telemetry }, createPostgresBackend);
    const election = await leading(t, { name: freshName(), url: 'memory:' });
    t.after(() => queue.close());
    feedQueue(queue, election, { name: 'orders' }, async function* ({ signal }) {
      for (const position of [1, 2, 2, 3]) yield { position, jobs: [{ name: 'a', data: {} }] };
      await once(signal, 'abort');
    });
    await until(async () => (await queue.count()) === 3 && count >= 3, 'all are stored');
    assert.equal(count, 3);
  });
});
