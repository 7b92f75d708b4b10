'use strict';
// Members that have only a name and a URL, and those that lack the URL.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { Election, Partitions } = require('interrex');
const { freshName, until } = require('../support/elections.js');
const { STORES } = require('../support/maintenance.js');

/** test(join, store), where the store stops after the members that `join` has started. */
function itOn(kind, title, test) {
  it(`${kind}: ${title}`, { timeout: 80_000 }, async (t) => {
    const store = await STORES[kind]();
    const place = { name: freshName(), url: store.url, links: 'off' };
    let members = 0;
    const join = async (options) => {
      // Members with different settings do not share their connections.
      const election = new Election({ ...place, maxMembers: 90 + ++members, ...options });
      t.after(() => election.stop());
      election.on('error', () => {}).on('warning', () => {});
      await election.start();
      return election;
    };
    await test(join, store).finally(() => t.after(store.stop));
  });
}

describe('without a profile', { concurrency: 3 }, () => {
  for (const kind of ['redis', 'postgres', 'etcd']) {
    itOn(kind, 'a leader outlasts a restart, and hands over at once', async (join, store) => {
      const leader = await join();
      const leadership = await leader.whenLeader();
      const standby = await join();
      const next = standby.whenLeader();
      await store.restart(() => sleep(2000));
      const { renewals } = leader.metrics();
      await until(() => leader.metrics().renewals > renewals, 'it renews again');
      assert.deepEqual([leadership.check(), standby.isLeader()], [true, false]);
      await until(() => standby.connected, 'the standby is back');
      await leader.stop();
      await next;
      assert.equal(standby.successions().at(-1).reason, 'stopped');
    });

    itOn(kind, 'a short lease of a lock is renewed in time', async (join) => {
      const [holder, other] = [await join(), await join()];
      await assert.rejects(holder.lock('a', { lease: 899 }), /must be from 900 ms/);
      await (await holder.lock('a', { lease: 900, wait: 20_000 })).release();

      const lock = await holder.lock('a', { lease: 2500, wait: 20_000 });
      await sleep(3500);
      assert.deepEqual([lock.check(), await other.lock('a')], [true, null]);
      await lock.release();
    });
  }

  itOn('redis', 'a fast lock has the lease of the fast profile', async (join) => {
    for (const [options, most] of [
      [{}, 1500],
      [{ heartbeat: 2000 }, 6000],
    ]) {
      const election = await join(options);
      const lock = await election.lock('a', { takeover: 'fast', wait: 20_000 });
      assert.ok(lock.remaining() <= most);
      await lock.release();
    }
  });

  itOn('redis', 'a member shares an election with a fast one', async (join, store) => {
    const fast = await join({ profile: 'fast' });
    const { signal } = await fast.whenLeader();
    const usual = await join();
    const next = usual.whenLeader();
    await fast.transfer(usual.id);
    const leadership = await next;
    await store.reset();
    await sleep(2000);
    assert.deepEqual([signal.aborted, fast.isLeader(), leadership.check()], [true, false, true]);
  });
});

describe('without a URL', () => {
  it('an election and a group are refused, with the remedies', () => {
    delete process.env.INTERREX_URL;
    const refusal = { code: 'CONFIG', message: /INTERREX_URL is not set.*redis:.*local:/ };
    assert.throws(() => new Election({ name: 'a' }), refusal);
    assert.throws(() => new Partitions({ name: 'a', partitions: 2 }), refusal);
  });
});
