'use strict';
// The sources that the manual of 0.5 gave to copy. Programs that contain them must keep working.

const streamRecipe = (redis) =>
  async function* ({ after = '0', signal }) {
    const reader = redis.duplicate({
      retryStrategy: null,
      commandTimeout: 15_000,
      lazyConnect: true,
    });
    let cause;
    reader.on('error', (error) => (cause = error));
    signal.addEventListener('abort', () => reader.disconnect());
    try {
      while (!signal.aborted) {
        const reply = await reader.xread('COUNT', 500, 'BLOCK', 5000, 'STREAMS', 'orders', after);
        for (const [id, fields] of reply?.[0][1] ?? []) {
          yield { position: id, jobs: [{ name: 'order', data: { fields } }] };
          after = id;
        }
      }
    } catch (error) {
      throw cause ?? error; // a failed command says only that the connection is closed
    }
  };

const kurrentRecipe = (client) =>
  async function* ({ after, signal }) {
    const options = { fromRevision: after ?? 'start', resolveLinkTos: true };
    const subscription = client.subscribeToStream('$ce-order', options, { signal });
    try {
      for await (const { link, event } of subscription) {
        const entry = link ?? event;
        if (!entry) continue;
        const jobs = event?.isJson ? [{ name: event.type, data: event.data }] : [];
        yield { position: entry.revision, jobs };
      }
    } finally {
      await subscription.unsubscribe();
    }
  };

module.exports = { kurrentRecipe, streamRecipe };
