'use strict';
// Locks with waiters in other processes: their order, and a restart of the store during a handover.

const assert = require('node:assert/strict');
const { after, before, describe, it } = require('node:test');
const { LIMIT_MS, freshName, started, until } = require('../support/elections.js');
const { STORES } = require('../support/maintenance.js');
const { startPostgres } = require('../support/postgres.js');
const { startProxy } = require('../support/proxy.js');

const OPTIONS = { links: 'off', candidate: false, heartbeat: 200, timeout: 600_000 };
const termOf = (election) => election.withLock('key', ({ term }) => term, { wait: 3 * LIMIT_MS });

for (const kind of ['redis', 'postgres']) {
  describe(`${kind}:`, () => {
    let store;
    before(async () => (store = await STORES[kind]()));
    after(() => store.stop());

    async function behindProxy(t, options) {
      const proxy = await startProxy(t, store.server.port);
      const url = store.url.replace(`:${store.server.port}`, `:${proxy.port}`);
      return { proxy, election: await started(t, { ...options, url, drainLimit: 100 }) };
    }

    async function rowCount(name) {
      const text =
        kind === 'postgres'
          ? await store.server.say(
              `SELECT jsonb_object_keys(members) FROM interrex_ledger WHERE name = '${name}.lock.key'`,
            )
          : await store.server.command('HKEYS', `interrex:{${name}.lock.key}:members`);
      return text.match(/[0-9a-f]{32}/g)?.length;
    }

    it('after a restart during a handover, a key is refused until all its waiters are back', async (t) => {
      const options = { ...OPTIONS, name: freshName(), url: store.url };
      const holder = await started(t, options);
      const waiters = [await behindProxy(t, options), await behindProxy(t, options)];
      const lock = await holder.lock('key');
      const terms = waiters.map(({ election }) => termOf(election));
      await until(async () => (await rowCount(options.name)) === 3, 'both wait');
      for (const { proxy } of waiters) proxy.silence();
      await lock.release();
      await store.restart(() => {});

      for (const [at, { proxy }] of waiters.entries()) {
        await until(
          async () => (await rowCount(options.name)) === 2 - at,
          'only the absent have rows',
        );
        assert.equal(await holder.lock('key', { signal: AbortSignal.timeout(LIMIT_MS) }), null);
        proxy.restore();
      }
      for (const result of await Promise.all(terms)) assert.ok(result.value > lock.term);
      await Promise.all(waiters.map(({ election }) => election.stop()));
    });

    it('a distant waiter gets a key that a near caller keeps taking', async (t) => {
      // A waiter that a busy host has kept from its turn gets another after one lease.
      const options = { ...OPTIONS, name: freshName(), url: store.url, timeout: 3000 };
      const near = await started(t, options);
      const { proxy, election: distant } = await behindProxy(t, options);
      proxy.delay(25);
      const lock = await near.lock('key', { wait: LIMIT_MS });
      let isOver = false;
      const result = termOf(distant).finally(() => (isOver = true));
      await until(async () => isOver || (await rowCount(options.name)) === 2, 'it waits');
      await lock.release();
      while (!isOver) await termOf(near);
      assert.ok((await result).value > lock.term);
      await distant.stop();
    });
  });
}

it('behind a pooler, names and labels may look like SQL', async (t) => {
  const server = await startPostgres({ pgbouncer: true });
  const odd = `$1::'"\\--`;
  try {
    const election = await started(t, {
      ...OPTIONS,
      url: server.poolerUrl,
      name: odd,
      label: odd,
      namespace: odd,
    });
    const lock = await election.lock('key');
    assert.deepEqual(await election.lockHolder('key'), { id: lock.token.incarnation, label: odd });
    await lock.release();
    await election.stop();
  } finally {
    await server.stop();
  }
});
