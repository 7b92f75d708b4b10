'use strict';
// What rechecks a lock, what its waiters leave behind, and its tokens when the store's clock is behind.
// Heartbeats and leases outlast the tests, so nothing here passes by waiting for one.

const assert = require('node:assert/strict');
const { readFileSync } = require('node:fs');
const { after, before, describe, it } = require('node:test');
const { run } = require('../support/child.js');
const { LIMIT_MS, freshName, started, until } = require('../support/elections.js');
const { STORES } = require('../support/maintenance.js');
const { startPostgres } = require('../support/postgres.js');
const { startProxy } = require('../support/proxy.js');
const { IN_FULL } = require('../support/share.js');

const HOUR = 3_600_000;
const WAITER = `
  const election = new (require('interrex').Election)(settings);
  election.start().then(() => election.lock('key', { wait: Infinity }));`;

/** Its other threads run on, and could take the lock, until one has been scheduled to receive the signal. */
async function freeze(child) {
  child.kill('SIGSTOP');
  if (process.platform !== 'linux') return;
  await until(
    () => readFileSync(`/proc/${child.pid}/stat`, 'utf8').includes(') T '),
    'it is frozen',
  );
}

const inRedis = (server) => {
  const each = (name, body) =>
    server.command(
      'EVAL',
      `local found = {} for _, key in ipairs(redis.call('KEYS', ARGV[1])) do ${body} end return found`,
      '0',
      `*{${name}.lock.*`,
    );
  return {
    names: (name) => each(name, 'found[#found + 1] = key'),
    rows: (name) => each(name, `found[#found + 1] = redis.call('HKEYS', key)`),
    beats: (name) => each(name, `found[#found + 1] = redis.call('HGET', key, 'beat') or nil`),
    lose: (name) => each(name, `redis.call('DEL', key)`),
    age: (name) =>
      each(
        name,
        `if redis.call('HGET', key, 'used') then redis.call('HINCRBY', key, 'used', -${HOUR}) end`,
      ),
    raiseLeastTerm: (space) => server.command('HINCRBY', `${space}:store`, 'least_term', `${HOUR}`),
  };
};

const inPostgres = (server) => {
  const of = (name) => `WHERE name LIKE '${name}.lock.%'`;
  return {
    names: (name, space = 'interrex') => server.say(`SELECT name FROM ${space}_ledger ${of(name)}`),
    rows: (name) =>
      server.say(`SELECT jsonb_object_keys(members) FROM interrex_ledger ${of(name)}`),
    beats: (name) => server.say(`SELECT beat FROM interrex_ledger ${of(name)}`),
    lose: (name) => server.say(`DELETE FROM interrex_ledger ${of(name)}`),
    age: (name) =>
      server.say(
        `UPDATE interrex_ledger SET renewed_at = renewed_at - interval '1 hour' ${of(name)}`,
      ),
    raiseLeastTerm: (space) =>
      server.say(`UPDATE ${space}_ledger SET joins = joins + ${HOUR} WHERE name = ''`),
  };
};

async function pooler() {
  const server = await startPostgres({ pgbouncer: true });
  return { server, url: server.poolerUrl, stop: () => server.stop() };
}

const KINDS = [
  ['redis', STORES.redis, inRedis],
  ['pooler', pooler, inPostgres],
];
if (IN_FULL)
  KINDS.push(['cluster', STORES.cluster, inRedis], ['postgres', STORES.postgres, inPostgres]);

for (const [kind, start, inspect] of KINDS) {
  describe(`${kind}:`, () => {
    let store, stored;
    before(async () => {
      store = await start();
      stored = inspect(store.server);
    });
    after(() => store.stop());

    const optionsOf = (more) => ({
      name: freshName(),
      url: store.url,
      links: 'off',
      candidate: false,
      heartbeat: 60_000,
      stallLimit: 0,
      timeout: 600_000,
      drainLimit: 100,
      ...more,
    });
    const untilRows = ({ name }, count) =>
      until(
        async () => (await stored.rows(name)).match(/[0-9a-f]{32}/g)?.length === count,
        `it has ${count} rows`,
      );
    const untilDeleted = ({ name, namespace }) =>
      until(
        async () => !(await stored.names(name, namespace)).includes('.lock.'),
        'its locks are deleted',
      );
    const termOf = async (election, more) =>
      (await election.withLock('key', ({ term }) => term, { wait: LIMIT_MS, ...more })).value;

    const PATHS = {
      async direct(t, options, election, key) {
        await election.withLock(key, () => {}); // it connects to the key's slot of a cluster
        return election.lock(key);
      },
      async elected(t, options, election, key) {
        const first = await (await started(t, options)).lock(key);
        const before = await stored.rows(options.name);
        const waited = election.lock(key, { wait: Infinity });
        await until(async () => (await stored.rows(options.name)) !== before, 'it waits');
        await first.release();
        return waited;
      },
    };

    for (const [path, take] of kind === 'pooler' ? [] : Object.entries(PATHS)) {
      it(`a reconnect ends each ${path} lock that the store has lost, and no other`, async (t) => {
        const [lost, kept] = [optionsOf(), optionsOf()];
        const locks = new Map();
        for (const options of [kept, lost]) {
          const election = await started(t, options);
          locks.set(options, []);
          for (const key of 'abcd') locks.get(options).push(await take(t, options, election, key));
        }
        await stored.lose(lost.name);
        await store.reset();
        await until(() => locks.get(lost).every(({ signal }) => signal.aborted), 'all are aborted');
        await untilRows(kept, 4);
        assert.ok(locks.get(kept).every((lock) => lock.check()));
        for (const lock of locks.get(lost)) await assert.rejects(lock.release(), { code: 'LOST' });
        await Promise.all(locks.get(kept).map((lock) => lock.release()));
        await untilDeleted(kept);
      });
    }

    if (kind === 'cluster') return;

    for (const isLost of kind === 'pooler' ? [] : [false, true]) {
      it(`a job's lock is direct, and a reconnect ${isLost ? 'ends the run if it was lost' : 'leaves it held'}`, async (t) => {
        const options = optionsOf({ candidate: true, profile: 'steady' });
        const election = await started(t, options);
        let signal, finish;
        const work = (run) => new Promise((resolve) => ([signal, finish] = [run.signal, resolve]));
        const ran = election.runOnce('job', 1, work, { overlap: 'wait' });
        await until(() => signal, 'it runs');
        assert.doesNotMatch(await stored.rows(options.name), /[0-9a-f]{32}/);
        assert.equal(await (await started(t, { ...options, candidate: false })).lock('job'), null);
        if (isLost) await stored.lose(options.name);
        const before = await stored.beats(options.name);
        await store.reset();
        if (isLost) await until(() => signal.aborted, 'it is aborted');
        else await until(async () => (await stored.beats(options.name)) !== before, 'it renews');
        if (!isLost) assert.doesNotMatch(await stored.rows(options.name), /[0-9a-f]{32}/);
        assert.equal(election.isLeader() && !signal.aborted, !isLost);
        finish();
        await ran;
        if (!isLost) await untilDeleted(options);
      });
    }

    /** Leaves a released lock with the row of a frozen waiter, whose presence lasts if it has one. */
    async function leaveRow(t, options) {
      const election = await started(t, options);
      const lock = await election.lock('key');
      const waiter = run(t, WAITER, options);
      await untilRows(options, 1);
      await freeze(waiter);
      await lock.release();
      return { election, waiter };
    }

    it('the next holder removes the row of a waiter that has not taken its turn', async (t) => {
      const options = optionsOf();
      const { election } = await leaveRow(t, options);
      await termOf(election);
      await untilDeleted(options);
    });

    it('a lease later, that row does not even cost a request', async (t) => {
      const options = optionsOf();
      const { election } = await leaveRow(t, options);
      await stored.age(options.name);
      await election.withLock('key', async ({ token }) =>
        assert.equal(token.incarnation, (await election.lockHolder('key')).id),
      );
      await untilDeleted(options);
    });

    it('and it is swept although nobody takes another lock', async (t) => {
      const options = optionsOf({ heartbeat: 100, timeout: 1500 });
      const lock = await (await started(t, options)).lock('key', { wait: LIMIT_MS });
      const waiter = run(t, WAITER, options);
      await untilRows(options, 2);
      await freeze(waiter);
      await lock.release();
      await untilDeleted(options);
    });

    if (kind === 'pooler') return;

    async function cutOffWaiter(t, signal) {
      const options = optionsOf({ heartbeat: 200 });
      const proxy = await startProxy(t, store.server.port);
      const url = store.url.replace(`:${store.server.port}`, `:${proxy.port}`);
      const [holder, waiter] = [await started(t, options), await started(t, { ...options, url })];
      const lock = await holder.lock('key');
      const term = termOf(waiter, { signal });
      await untilRows(options, 2);
      proxy.silence();
      return { options, proxy, holder, waiter, lock, term };
    }

    it('a waiter that gives up in an outage removes its row afterwards', async (t) => {
      const cancel = new AbortController();
      const { options, proxy, waiter, lock, term } = await cutOffWaiter(t, cancel.signal);
      cancel.abort();
      await assert.rejects(term, { name: 'AbortError' });
      await lock.release();
      proxy.restore();
      await untilDeleted(options);
      await waiter.stop();
    });

    it('a waiter that returns gets a lock that was deleted meanwhile', async (t) => {
      const { options, proxy, holder, waiter, lock, term } = await cutOffWaiter(t);
      await lock.release();
      const earlier = await termOf(holder);
      await untilDeleted(options);
      proxy.restore();
      assert.ok((await term) > earlier);
      await waiter.stop();
    });

    // Raising the least term imitates a clock that has stepped back by as much.
    for (const [path, more] of Object.entries({ direct: {}, elected: { takeover: 'fast' } })) {
      it(`the terms of ${path} locks stay above those of deleted records`, async (t) => {
        const options = optionsOf({ namespace: path, heartbeat: 100, timeout: 1000 });
        const election = await started(t, options);
        let last = (await termOf(election, more)) + HOUR;
        await untilDeleted(options);
        await stored.raiseLeastTerm(path);
        for (let round = 0; round < 2; round++) {
          for (const how of [more, more, {}]) {
            const term = await termOf(election, how);
            assert.ok(term > last, `${term} after ${last}`);
            last = term;
          }
          if (round === 0) await untilDeleted(options);
        }
      });
    }
  });
}
