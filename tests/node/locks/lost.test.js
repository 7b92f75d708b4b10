'use strict';
// A store that comes back empty while a lock is held: what the holder is told, and who gets the key next.

const assert = require('node:assert/strict');
const { once } = require('node:events');
const fs = require('node:fs');
const path = require('node:path');
const { after, before, describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { inspect } = require('node:util');
const { run } = require('../support/child.js');
const { LIMIT_MS, freshName, open, started, until } = require('../support/elections.js');
const { startEtcd } = require('../support/etcd.js');
const { startPostgres } = require('../support/postgres.js');
const { startProxy } = require('../support/proxy.js');
const { startRedis } = require('../support/redis.js');

// Longer than a call waits for a silent store.
const LEASE_MS = 7000;
const ENDLESS = { timeout: 600_000 };

const HOLDER = `
  const election = new (require('interrex').Election)(settings);
  election.on('error', () => {}).start().then(() => election.lock('key')).then(() => console.log('holds'));`;

const STORES = {
  async redis() {
    const server = await startRedis();
    return {
      server,
      async restart({ isEmpty }) {
        if (isEmpty) fs.rmSync(server.file('dump.rdb'), { force: true });
        else await server.command('SAVE');
        await server.kill();
        await server.run();
      },
    };
  },
  async postgres() {
    const server = await startPostgres({ fsync: false });
    return {
      server,
      async restart({ isEmpty }) {
        if (isEmpty) await server.say('TRUNCATE interrex_ledger');
        await server.shutdown();
        await server.restart();
      },
    };
  },
  async etcd() {
    const server = await startEtcd();
    return {
      server,
      async restart({ isEmpty }) {
        await server.kill();
        if (isEmpty) fs.rmSync(path.join(server.directory, 'data'), { recursive: true });
        await server.run();
      },
    };
  },
};

for (const [kind, start] of Object.entries(STORES)) {
  describe(`${kind}:`, () => {
    let store;
    before(async () => (store = await start()));
    after(() => store.server.stop());

    /** Members reach the store through proxies, which are silent while it restarts. */
    function scene(t, more) {
      const { url, port } = store.server;
      const shared = { name: freshName(), links: 'off', profile: 'steady', candidate: false };
      const proxies = [];
      async function place(delayMs) {
        const proxy = await startProxy(t, port, delayMs);
        const through = url.replace(`:${port}`, `:${proxy.port}`);
        const timing = { heartbeat: 500, timeout: LEASE_MS, drainLimit: 100 };
        return { proxy, options: { ...shared, ...timing, url: through, ...more } };
      }
      return {
        place,
        async member(delayMs, prepare = () => {}) {
          const { proxy, options } = await place(delayMs);
          proxies.push(proxy);
          const election = open(t, options);
          await prepare(election);
          await election.start();
          return election;
        },
        /** Resolves with a time before which no member has seen the new store. */
        async restart(how) {
          for (const proxy of proxies) proxy.silence();
          await store.restart(how);
          const at = performance.now();
          for (const proxy of proxies) proxy.restore();
          return at;
        },
      };
    }

    it('a caller 50 ms away outlasts a holder that is cut off, through two restarts', async (t) => {
      const { place, member, restart } = scene(t);
      const { proxy, options } = await place();
      const [holder, caller] = [await started(t, options), await member(25)];
      const lock = await holder.lock('key');
      proxy.silence();
      const at = await restart({ isEmpty: true });
      await caller.lockHolder('other');
      await sleep(500); // so that it has written its row again
      await restart({ isEmpty: false });
      const enter = () => [lock.check(), performance.now() - at >= LEASE_MS];
      const calls = [caller.withLock('key', enter)];
      if (kind === 'redis') calls.push(caller.withLock('elected', enter, { takeover: 'fast' }));
      for (const result of await Promise.all(calls)) assert.deepEqual(result.value, [false, true]);
      await assert.rejects(lock.release(), { code: 'LOST' });
    });

    if (kind !== 'etcd')
      it('a job outlasts the lease of a holder that is frozen', async (t) => {
        const { place, member, restart } = scene(t, { candidate: true });
        const holder = run(t, HOLDER, { ...(await place()).options, candidate: false });
        await holder.line('holds');
        // It has never seen a leader, so it is elected at once.
        const runner = await member(0, (election) => election.setEligible(false));
        holder.kill('SIGSTOP');
        const at = await restart({ isEmpty: true });
        await runner.setEligible(true);
        const job = () => performance.now() - at >= LEASE_MS;
        const result = await runner.runOnce('key', 1, job, { overlap: 'skip', grace: LIMIT_MS });
        assert.equal(result.value, true);
      });

    it('withLock() fails with LOST, and its member takes the key back at once', async (t) => {
      const { member, restart } = scene(t, ENDLESS);
      const holder = await member();
      let entered = 0;
      const hold = (key, end) =>
        holder
          .withLock(key, ({ signal }) => (entered++, once(signal, 'abort').then(end)))
          .catch((error) => error);
      const own = new Error('its own');
      const calls = [hold('key', () => 'private'), hold('throws', () => Promise.reject(own))];
      const lock = await holder.lock('released');
      await until(() => entered === 2, 'both hold their locks');
      await restart({ isEmpty: true });

      const [lost, thrown] = await Promise.all(calls);
      assert.deepEqual([lost.code, lost.reason, lost.value], ['LOST', 'record-lost', 'private']);
      assert.match(lost.message, /the lock "key" was lost/);
      assert.doesNotMatch(inspect(lost), /private/);
      assert.equal(thrown, own);
      await until(() => lock.signal.aborted, 'it is lost');
      await assert.rejects(lock.release(), { code: 'LOST' });

      await sleep(200);
      const again = { signal: AbortSignal.timeout(LIMIT_MS) };
      assert.deepEqual(await holder.withLock('key', () => 1, again), { value: 1 });
      const other = holder.lock('other', { signal: AbortSignal.timeout(700) });
      await assert.rejects(other, { name: 'TimeoutError' });
    });

    if (kind !== 'etcd')
      it('a restart that lost nothing delays nobody, also 50 ms away', async (t) => {
        const { member, restart } = scene(t, { ...ENDLESS, candidate: true });
        const members = [await member(), await member(25)];
        await until(() => members.some((it) => it.isLeader()), 'one leads');
        for (const round of [1, 2]) {
          await restart({ isEmpty: false });
          for (const [at, election] of members.entries()) {
            const options = { wait: LIMIT_MS, signal: AbortSignal.timeout(LIMIT_MS) };
            assert.ok(await election.withLock(`${round}/${at}`, () => {}, options));
          }
        }
      });

    if (kind === 'redis')
      it('a flush delays no lock', async (t) => {
        const election = await scene(t, ENDLESS).member();
        await election.withLock('key', () => {});
        await store.server.command('FLUSHALL');
        const options = { signal: AbortSignal.timeout(LIMIT_MS) };
        assert.deepEqual(await election.withLock('key', () => 1, options), { value: 1 });
      });
  });
}

it('the release of a lost lock rejects once, and only for a caller that awaits it', async (t) => {
  const server = await startRedis();
  t.after(() => server.stop());
  const proxy = await startProxy(t, server.port);
  const election = await started(t, { name: freshName(), url: `redis://127.0.0.1:${proxy.port}` });
  const take = (key) => election.lock(key, { lease: 1000 });
  const locks = await Promise.all(['released', 'disposed', 'unawaited'].map(take));
  proxy.silence();
  await until(() => locks.every(({ signal }) => signal.aborted), 'the locks are lost');
  proxy.restore();
  const [released, disposed, unawaited] = locks;
  void unawaited.release();
  await assert.rejects(released.release(), { code: 'LOST' });
  await released[Symbol.asyncDispose]();
  await assert.rejects(disposed[Symbol.asyncDispose](), { code: 'LOST' });
});
