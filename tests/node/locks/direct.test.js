'use strict';
// Locks that need no election: their requests and tokens, dead holders, and outages of the store.

const assert = require('node:assert/strict');
const net = require('node:net');
const { after, before, describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { run } = require('../support/child.js');
const { LIMIT_MS, freshName, started, until } = require('../support/elections.js');
const { STORES } = require('../support/maintenance.js');
const { startProxy } = require('../support/proxy.js');

const HOLDER = `
  const election = new (require('interrex').Election)(settings);
  election.start().then(async () => {
    await Promise.all(Array.from({ length: 70 }, (_, key) => election.lock('k' + key)));
    console.log('holds');
  });`;

// No lock becomes an election by its age, and no pause of this process looks like a step of its clock.
const RARELY = { heartbeat: 30_000 };

const AGE_BY_AN_HOUR = `
  for _, key in ipairs(redis.call('KEYS', ARGV[1])) do
    for _, at in ipairs({{key, 'beat'}, {key, 'used'}, {'interrex:store', key}}) do
      redis.call('HSET', at[1], at[2], string.format('%.0f', redis.call('HGET', at[1], at[2]) - 3600000))
    end
  end`;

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
      const options = optionsOf(RARELY);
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
      it('a request that the server delays is granted, and stores no term below a later holder', async (t) => {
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
            RETURN NEW;
          END $$;
          CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
            INSERT INTO terms SELECT term FROM delayed_ledger WHERE name = NEW.name;
            RETURN NULL;
          END $$;
          CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON delayed_ledger INITIALLY DEFERRED
            FOR EACH ROW WHEN (NEW.label = 'slow') EXECUTE FUNCTION note();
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
        // Only a direct attempt inserts a row with a label.
        const committed = await say('SELECT term FROM terms');
        assert.deepEqual(committed.match(/\d{13}/g), [`${(await late).value}`]);
        assert.deepEqual(
          slow.log.filter(([event]) => event === 'error'),
          [],
        );
      });

    it('short locks go on after a restart, although their lease outlasts the test', async (t) => {
      // Otherwise a busy disk delays the writes, and a kill loses the member's row.
      if (kind !== 'postgres') await store.server.command('CONFIG', 'SET', 'appendfsync', 'always');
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
      const options = optionsOf();
      const { server } = store;
      const holder = run(t, HOLDER, options);
      await holder.line('holds');
      const ours = `name LIKE '${options.name}.lock.%'`;
      const pattern = `interrex:{${options.name}.lock.*}`;
      const withRows = () =>
        kind === 'postgres'
          ? server.say(`SELECT name FROM interrex_ledger WHERE ${ours} AND members <> '{}'`)
          : server.command('KEYS', `${pattern}:members`);
      await until(
        async () => (await withRows()).match(/\.lock\./g)?.length === 70,
        'all are renewed',
      );
      holder.kill('SIGKILL');
      if (kind === 'postgres') {
        const clients = () => server.say('SELECT application_name FROM pg_stat_activity');
        const locks = () => server.say('SELECT locktype FROM pg_locks');
        await until(
          async () => !/interrex|advisory/.test((await clients()) + (await locks())),
          'it is gone',
        );
        await server.say(
          `UPDATE interrex_ledger SET beat = beat - 3600000, renewed_at = renewed_at - interval '1 hour' WHERE ${ours}`,
        );
      } else {
        await until(
          async () => /connected_clients:1\s/.test(await server.command('INFO', 'clients')),
          'it is gone',
        );
        await server.command('EVAL', AGE_BY_AN_HOUR, '0', pattern);
      }
      const election = await started(t, { ...options, ...RARELY });
      assert.ok((await stored(options.name)).length >= 70);
      assert.ok(await isDirect(election, 'k0'));
      await until(async () => (await stored(options.name)).length === 0, 'they are deleted');
    });

    for (const [clock, field, column] of [
      ["store's", ['used', '1'], "renewed_at = 'epoch'"],
      ["holder's", ['beat', '1000000000000'], 'beat = 1000000000000'],
    ]) {
      it(`a lock that is old only by the ${clock} clock is neither taken nor swept`, async (t) => {
        const options = optionsOf(RARELY);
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

    /** Resolves with a function that gives all commands which the server has run since. */
    async function monitor(t) {
      let text = '';
      const socket = net.connect(store.server.port, '127.0.0.1');
      t.after(() => socket.destroy());
      socket.on('data', (data) => (text += data)).write('MONITOR\r\n');
      await until(() => text.includes('+OK'), 'it is monitored');
      return async () => {
        const mark = freshName();
        await store.server.command('ECHO', mark);
        await until(() => text.includes(mark), 'all commands are seen');
        return text;
      };
    }

    it('a free lock is two requests, and callers share them', async (t) => {
      const election = await started(t, optionsOf(RARELY));
      await election.withLock('first', () => {}); // it also sweeps
      const commands = await monitor(t);
      const requests = async () => (await commands()).match(/"eval(sha)?".*\.lock\.k/gi).length;
      const passTerm = ({ term }) => until(() => Date.now() > term, 'its record can be deleted');
      await election.withLock('k', passTerm);
      assert.equal(await requests(), 2);

      // The calls are concurrent only if the server cannot answer each before the next.
      let calls;
      await store.stall(() => {
        calls = Array.from({ length: 500 }, (_, key) =>
          election.lock(`k${key}`, { wait: Infinity }),
        );
      });
      const locks = await Promise.all(calls);
      await Promise.all(locks.map(passTerm));
      await store.stall(async () => {
        calls = locks.map((lock) => lock.release());
        await sleep(0);
      });
      await Promise.all(calls);
      assert.ok((await requests()) < 500);
    });

    it("every renewal names the holder's presence, by which a waiter proves its exit", async (t) => {
      const election = await started(t, optionsOf());
      const commands = await monitor(t);
      await election.withLock('key', () =>
        until(
          async () => (await commands()).match(/"HSET" "\S+\.lock\.key\}".* "beat"/g).length > 2,
          'it is renewed',
        ),
      );
      const whileHeld = (await commands()).split('"session" ""')[0];
      assert.match(whileHeld, /"process" "\w{32}"/);
      assert.doesNotMatch(whileHeld, /"process" ""/);
    });

    it('it works with the minimal ACL, and after the scripts or the data were flushed', async (t) => {
      const page = require('node:fs').readFileSync(
        `${__dirname}/../../../docs/stores/redis.md`,
        'utf8',
      );
      await store.server.command(.../^ACL SETUSER .*/m.exec(page)[0].split(' '));
      const options = optionsOf({
        ...RARELY,
        url: store.url.replace('//', '//interrex:password@'),
      });
      const election = await started(t, options);
      // Without ASYNC, Redis 8 blocks the client, and drops one that has closed its side.
      for (const command of [['PING'], ['SCRIPT', 'FLUSH'], ['FLUSHALL', 'ASYNC']]) {
        await store.server.command(...command);
        assert.ok(await isDirect(election, 'key'));
        await until(async () => (await stored(options.name)).length === 0, 'it is deleted');
      }
    });

    it('a lock that was lost does not take its key again', async (t) => {
      const options = optionsOf();
      const lock = await (await started(t, options)).lock('key', { lease: 600, wait: Infinity });
      await store.stall(() => until(() => lock.signal.aborted, 'it is lost'));
      await sleep(300);
      const other = await started(t, options);
      assert.deepEqual(await other.withLock('key', () => 1, { wait: LIMIT_MS }), { value: 1 });
      await assert.rejects(lock.release(), { code: 'LOST' });
    });

    it('a try fails in an outage, although the timeout outlasts the test', async (t) => {
      const proxy = await startProxy(t, store.server.port);
      const cut = await started(
        t,
        optionsOf({ url: `redis://127.0.0.1:${proxy.port}`, drainLimit: 100 }),
      );
      const stalled = await started(t, optionsOf());
      await store.reset();
      await until(() => stalled.log.some(([event]) => event === 'error'), 'it has had trouble');
      await stalled.withLock('recovered', () => {}, { wait: Infinity });
      await stalled.lockHolder('recovered');
      proxy.restore();
      proxy.silence();
      const calls = (election) => [
        election.lock('key'),
        election.lock('fast', { takeover: 'fast' }),
        election.lockHolder('key'),
      ];
      await store.stall(() =>
        Promise.all([
          ...calls(cut).map((call) => assert.rejects(call, { code: 'TIMEOUT' })),
          // Its earlier trouble is over, and is not quoted.
          ...calls(stalled).map((call) =>
            assert.rejects(call, { code: 'TIMEOUT', message: /\.lock\.\w+$/ }),
          ),
        ]),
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
