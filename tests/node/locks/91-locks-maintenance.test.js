'use strict';
// A reset or a restart of the store lets no second caller into a lock, whatever options that caller has.

const assert = require('node:assert/strict');
const { after, before, describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { freshName, started, until } = require('../support/elections.js');
const { STORES } = require('../support/maintenance.js');
const { startProxy } = require('../support/proxy.js');

const FAST_LEASE_MS = 1000;
const FAULTS = {
  "a reset of the holder's connections": (store, proxy) => proxy.restore(),
  'a reset of all connections': (store) => store.reset(),
  'a restart': (store) => store.restart(() => {}),
};

for (const kind of ['redis', 'postgres']) {
  describe(`${kind}:`, () => {
    let store;
    before(async () => (store = await STORES[kind]()));
    after(() => store.stop());

    async function holderOf(t, options) {
      const proxy = await startProxy(t, store.server.port);
      const url = store.url.replace(`:${store.server.port}`, `:${proxy.port}`);
      return { proxy, holder: await started(t, { ...options, url, label: 'holder' }) };
    }

    for (const [title, fault] of Object.entries(FAULTS)) {
      it(`${title} leaves one caller inside`, async (t) => {
        const options = { name: freshName(), url: store.url, heartbeat: 100, timeout: undefined };
        const { proxy, holder } = await holderOf(t, options);
        const plain = await started(t, options);
        const hasty = await started(t, { ...options, takeover: 'fast' });
        // A key for each, so that each is the first to wait for it.
        const waiters = [
          ['plain', plain, {}],
          ['hasty', hasty, { takeover: 'fast', lease: FAST_LEASE_MS }],
        ];
        const locks = await Promise.all(waiters.map(([key]) => holder.lock(key)));
        const entered = [];
        const waits = waiters.map(([key, election, more]) =>
          election.withLock(key, ({ term }) => (entered.push(key), term), {
            wait: Infinity,
            ...more,
          }),
        );
        const isRefused = async ([key, election, more]) =>
          (await election.withLock(key, () => {}, more).catch(String)) === null;
        for (const waiter of waiters) assert.ok(await isRefused(waiter));

        await fault(store, proxy);
        for (const election of [holder, plain, hasty])
          assert.equal((await election.lockHolder('plain'))?.label, 'holder');
        await sleep(1.3 * FAST_LEASE_MS); // a waiter must go by the holder's lease, not by its own
        assert.deepEqual(entered, []);
        for (const [at, lock] of locks.entries()) {
          assert.deepEqual([lock.check(), lock.signal.aborted], [true, false]);
          await lock.release();
          assert.ok((await waits[at]).value > lock.term);
        }
        await holder.stop(); // while its proxy is open
      });
    }

    it("only a lock with takeover 'fast' ends with its holder's connection", async (t) => {
      const options = { name: freshName(), url: store.url, heartbeat: 100, timeout: 60_000 };
      const { proxy, holder } = await holderOf(t, options);
      const steady = await holder.lock('steady');
      const fast = await holder.lock('fast', { takeover: 'fast' });
      proxy.restore();
      await until(() => fast.signal.aborted, 'it is lost');
      await assert.rejects(fast.release(), { code: 'LOST' });
      const other = await started(t, options);
      assert.deepEqual(await other.withLock('fast', () => 1, { wait: 20_000 }), { value: 1 });
      assert.equal(await other.lock('steady'), null);
      assert.ok(steady.check());
      await steady.release();
      await holder.stop();
    });
  });
}
