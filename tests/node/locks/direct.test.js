'use strict';
// Locks that need no election: their requests and tokens, dead holders, and outages of the store.

const assert = require('node:assert/strict');
const { after, before, describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { run } = require('../support/child.js');
const { freshName, started, until } = require('../support/elections.js');
const { STORES } = require('../support/maintenance.js');
const { startProxy } = require('../support/proxy.js');

const HOLDER = `
  const election = new (require('interrex').Election)(settings);
  election.start().then(async () => {
    await Promise.all(Array.from({ length: 70 }, (_, key) => election.lock('k' + key)));
    setTimeout(() => console.log('holds'), 300);
  });`;

for (const kind of ['redis', 'cluster', 'postgres']) {
  describe(`${kind}:`, () => {
    let store;
    before(async () => (store = await STORES[kind]()));
    after(() => store.stop());
    const optionsOf = (more) => ({
      name: freshName(),
      url: store.url,
      links: 'off',
      candidate: false,
      heartbeat: 100,
      timeout: 600_000,
      ...more,
    });

    async function stored(name) {
      const text =
        kind === 'postgres'
          ? await store.server.say('SELECT name FROM interrex_ledger')
          : (await store.server.command('KEYS', '*')) +
            (await store.server.command('HKEYS', 'interrex:store'));
      return text.split('\n').filter((line) => line.includes(`${name}.lock.`));
    }

    /** Only a direct lock's incarnation is its holder's id. */
    const isDirect = async (election, key) =>
      (
        await election.withLock(
          key,
          async ({ token }) => token.incarnation === (await election.lockHolder(key)).id,
        )
      ).value;

    it('free keys are taken directly, also by a member that has just waited for them', async (t) => {
      const options = optionsOf();
      const [one, other] = [await started(t, options), await started(t, options)];
      for (const key of 'abcd') {
        const lock = await one.lock(key);
        const waited = other.withLock(key, ({ term }) => term, { wait: Infinity });
        assert.equal(await other.lock(key), null);
        await lock.release();
        assert.ok((await waited).value > lock.term);
        await until(() => isDirect(other, key), 'it is taken directly');
      }
    });

    it('holders within one millisecond get rising terms that stay near the clock', async (t) => {
      const options = optionsOf();
      const members = [await started(t, options), await started(t, options)];
      for (let n = 0, last = 0; n < 200; n++) {
        const { value } = await members[n % 2].withLock('key', ({ term }) => term, {
          wait: Infinity,
        });
        assert.ok(value > last && value < Date.now() + 25, `${value} after ${last}`);
        last = value;
      }
      await until(async () => (await stored(options.name)).length === 0, 'it is deleted');
    });

    if (kind === 'cluster') return;

    if (kind === 'postgres')
      it('a request that the server delays stores no term below a later holder', async (t) => {
        const options = optionsOf({ namespace: 'delayed' });
        const [slow, quick] = [
          await started(t, { ...options, label: 'slow', heartbeat: 110 }), // on its own connection
          await started(t, options),
        ];
        const say = (sql) => store.server.say(sql);
        await say(`
          CREATE TABLE terms (term bigint);
          CREATE TABLE go ();
          CREATE FUNCTION delay() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
            WHILE NOT EXISTS (SELECT FROM go) LOOP PERFORM pg_sleep(0.02); END LOOP;
            INSERT INTO terms VALUES (NEW.term);
            RETURN NEW;
          END $$;
          CREATE TRIGGER delay BEFORE INSERT ON delayed_ledger FOR EACH ROW WHEN (NEW.label = 'slow') EXECUTE FUNCTION delay()`);
        const late = slow.withLock('key', ({ term }) => term, { wait: Infinity });
        await until(
          async () => /PgSleep/.test(await say('SELECT wait_event FROM pg_stat_activity')),
          'it is delayed',
        );
        const { value: term } = await quick.withLock('key', (lock) => lock.term);
        await until(
          async () => !/\.lock\./.test(await say('SELECT name FROM delayed_ledger')),
          'it is deleted',
        );
        await say('INSERT INTO go DEFAULT VALUES');
        assert.ok((await late).value > term);
        assert.doesNotMatch(await say(`SELECT 'stale' FROM terms WHERE term <= ${term}`), /stale/);
        assert.deepEqual(
          slow.log.filter(([event]) => event === 'error'),
          [],
        );
      });

    it('short locks go on after a restart, although their lease outlasts the test', async (t) => {
      const election = await started(t, optionsOf());
      const rounds = Array(8).fill(0);
      let isOver = false;
      t.after(() => (isOver = true));
      const workers = rounds.map(async (_, key) => {
        for (; !isOver; rounds[key]++)
          await election.withLock(`k${key}`, () => key % 2 && sleep(2), { wait: Infinity });
      });
      await until(() => Math.min(...rounds) > 5, 'all work');
      await store.restart(() => rounds.fill(0));
      await until(() => Math.min(...rounds) > 5, 'all work again');
      isOver = true;
      await Promise.all(workers);
    });

    it("a dead holder's key is granted to a try, and its other records go away", async (t) => {
      const options = optionsOf({ timeout: 1500 });
      const holder = run(t, HOLDER, options);
      await holder.line('holds');
      holder.kill('SIGKILL');
      await sleep(2000);
      const election = await started(t, { ...options, timeout: 600_000 });
      assert.ok((await stored(options.name)).length >= 70);
      assert.ok(await isDirect(election, 'k0'));
      await until(async () => (await stored(options.name)).length === 0, 'they are deleted');
    });

    for (const [clock, field, column] of [
      ["store's", ['used', '1'], "renewed_at = 'epoch'"],
      ["holder's", ['beat', '1000000000000'], 'beat = 1000000000000'],
    ]) {
      it(`a lock that is old only by the ${clock} clock is neither taken nor swept`, async (t) => {
        const options = optionsOf({ heartbeat: 30_000 });
        const name = `${options.name}.lock.key`;
        const lock = await (await started(t, options)).lock('key');
        if (kind === 'postgres') {
          await store.server.say(
            `UPDATE interrex_ledger SET process = '', ${column} WHERE name = '${name}'`,
          );
        } else {
          await store.server.command('HSET', `interrex:{${name}}`, 'process', '', ...field);
          await store.server.command('HSET', 'interrex:store', `interrex:{${name}}`, '0');
        }
        const other = await started(t, options);
        for (let n = 0; n < 2; n++) {
          const found = await other
            .lock('key', { signal: AbortSignal.timeout(200) })
            .catch(({ name }) => name);
          assert.ok(found === null || found === 'TimeoutError');
        }
        await lock.release();
      });
    }

    if (kind !== 'redis') return;

    it('a free lock is two requests, and callers share them', async (t) => {
      const election = await started(t, optionsOf({ heartbeat: 30_000 }));
      const scripts = async () =>
        Number(/evalsha:calls=(\d+)/.exec(await store.server.command('INFO', 'commandstats'))[1]);
      const use = (key) => election.withLock(`k${key}`, () => sleep(5));
      await use(0); // the first one also sweeps
      const before = await scripts();
      await use(1);
      assert.equal((await scripts()) - before, 2);
      await Promise.all(Array.from({ length: 500 }, (_, key) => use(key)));
      assert.ok((await scripts()) - before < 500);
    });

    it('it works with the minimal ACL, and after the scripts or the data were flushed', async (t) => {
      const page = require('node:fs').readFileSync(`${__dirname}/../../../docs/redis.md`, 'utf8');
      await store.server.command(.../^ACL SETUSER .*/m.exec(page)[0].split(' '));
      const options = optionsOf({ url: store.url.replace('//', '//interrex:password@') });
      const election = await started(t, options);
      for (const command of [['PING'], ['SCRIPT', 'FLUSH'], ['FLUSHALL']]) {
        await store.server.command(...command);
        assert.ok(await isDirect(election, 'key'));
        await until(async () => (await stored(options.name)).length === 0, 'it is deleted');
      }
    });

    it('a lock that was lost does not take its key again', async (t) => {
      const options = optionsOf();
      const lock = await (await started(t, options)).lock('key', { lease: 600 });
      await store.stall(() => until(() => lock.signal.aborted, 'it is lost'));
      await sleep(300);
      const other = await started(t, options);
      assert.deepEqual(await other.withLock('key', () => 1, { wait: 10_000 }), { value: 1 });
      await lock.release();
    });

    it('a try fails in an outage, although the timeout outlasts the test', async (t) => {
      const proxy = await startProxy(t, store.server.port);
      const cut = await started(
        t,
        optionsOf({ url: `redis://127.0.0.1:${proxy.port}`, drainLimit: 100 }),
      );
      const stalled = await started(t, optionsOf());
      proxy.restore();
      proxy.silence();
      const calls = (election) => [
        election.lock('key'),
        election.lock('fast', { takeover: 'fast' }),
        election.lockHolder('key'),
      ];
      await store.stall(() =>
        Promise.all(
          [cut, stalled].flatMap(calls).map((call) => assert.rejects(call, { code: 'TIMEOUT' })),
        ),
      );
      proxy.restore();
      assert.ok(await isDirect(stalled, 'key'));
      await cut.stop();
    });

    it('a signal that is first read after the release has its reason', async (t) => {
      const election = await started(t, optionsOf());
      const { value: lock } = await election.withLock('key', (held) => held);
      for (const view of [new Proxy(lock, {}), { ...lock }, lock]) {
        assert.equal(view.signal.reason.reason, 'resigned');
        assert.equal(view.draining.reason, lock.signal.reason);
      }
    });
  });
}
