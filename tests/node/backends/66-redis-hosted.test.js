'use strict';
// Elections on a Redis with the restrictions of hosted services (tests/support/hosted_redis.py).

const assert = require('node:assert/strict');
const { spawn } = require('node:child_process');
const { once } = require('node:events');
const path = require('node:path');
const { after, before, describe, it } = require('node:test');
const Redis = require('ioredis');
const fence = require('interrex/fence');
const { freshName, leading, open, started, until } = require('../support/elections.js');
const { startNode, startRedis } = require('../support/redis.js');

const PROXY = path.join(__dirname, '../../support/hosted_redis.py');
// No lease runs out within a test.
const PATIENT = { heartbeat: 100, timeout: 60_000 };

async function startProxy(server, ...options) {
  const command = ['--pdeathsig=KILL', 'python3', PROXY, `${server.port}`, ...options];
  const child = spawn('setpriv', command, { stdio: ['ignore', 'pipe', 'inherit'] });
  const [line] = await once(child.stdout, 'data');
  return { port: parseInt(line, 10), stop: () => child.kill('SIGKILL') };
}

function troubles(election, kind) {
  return election.log.filter(([event]) => event === kind).map(([, trouble]) => trouble);
}

for (const [service, scheme, startServer] of [
  ['cloud', 'redis', startRedis],
  ['serverless', 'redis+cluster', startNode],
]) {
  describe(`an imitation of ${service} Redis`, () => {
    let server, proxy, client, url;
    before(async () => {
      server = await startServer();
      proxy = await startProxy(server, '--service', service);
      client = new Redis(proxy.port, '127.0.0.1');
      url = `${scheme}://127.0.0.1:${proxy.port}`;
    });
    after(async () => {
      client.disconnect();
      proxy.stop();
      await server.stop();
    });

    const fresh = () => ({ ...PATIENT, name: freshName(), url });

    /** Saves an election's record. The result puts it back, as a failover to a lagging replica would. */
    async function checkpoint({ name }) {
      const [key] = /^interrex:.*\}(?=\r)/m.exec(await server.command('KEYS', `*{${name}}`));
      const saved = await client.dumpBuffer(key);
      return () => client.restore(key, 0, saved, 'REPLACE');
    }

    it('reports the guarantee that is left, with one warning', async (t) => {
      const election = await started(t, { ...fresh(), takeover: 'safe' });
      assert.equal(election.guarantee, 'term');
      await until(() => troubles(election, 'warning').length > 0, 'the warning');
      const [warning, ...others] = troubles(election, 'warning');
      assert.equal(warning.code, 'UNSUPPORTED');
      assert.match(warning.message, /INFO.*failover.*the guarantee is term/);
      assert.deepEqual(others, []);
    });

    it('never repeats a token after a failover that loses a claim', async (t) => {
      const options = fresh();
      await (await leading(t, options)).stop();
      const rollBack = await checkpoint(options);
      const lost = await leading(t, options);
      const { term } = await lost.whenLeader();
      await lost.stop();
      await rollBack();
      const next = await leading(t, options);
      assert.ok((await next.whenLeader()).term > term);
    });

    it('delivers a value that is published after a failover lost the one before', async (t) => {
      const options = fresh();
      const leader = await leading(t, options);
      const standby = await started(t, options);
      await leader.publish('first');
      const rollBack = await checkpoint(options);
      await leader.publish('lost');
      await until(() => standby.value === 'lost', 'the value that will be lost');
      await rollBack();
      await leader.publish('next');
      await until(() => standby.value === 'next', 'the next value');
    });

    it('takes terms from the clock and leaves no expiry on a key', async (t) => {
      const earliest = Date.now();
      const { term } = await (await leading(t, fresh())).whenLeader();
      assert.ok(earliest <= term && term <= Date.now());
      assert.match(await server.command('INFO', 'keyspace'), /expires=0,/);
    });

    it('fences a former leader', async (t) => {
      const options = fresh();
      const former = await leading(t, options);
      const { token } = await former.whenLeader();
      await former.stop();
      const successor = await (await leading(t, options)).whenLeader();
      const script = "return redis.call('SET', KEYS[1], ARGV[1])";
      const write = (by, value) =>
        fence.redis.run(client, {
          resource: 'stock',
          token: by,
          script,
          keys: ['{stock}'],
          args: [value],
        });
      await write(successor.token, 'new');
      await assert.rejects(write(token, 'stale'), { code: 'FENCED' });
      assert.equal(await client.get('{stock}'), 'new');
    });

    it('runs a tick once across a handover', async (t) => {
      const options = fresh();
      const first = await leading(t, options);
      const second = await started(t, options);
      const run = (election, tick) => election.runOnce('job', tick, () => tick, { grace: 60_000 });
      const tick = Date.now();
      assert.deepEqual(await run(first, tick), { value: tick });
      await first.stop();
      await second.whenLeader();
      assert.equal(await run(second, tick), null);
      assert.deepEqual(await run(second, tick + 1), { value: tick + 1 });
    });
  });
}

describe('what the greeting finds out', () => {
  let server;
  before(async () => (server = await startRedis()));
  after(() => server.stop());

  async function behind(t, ...options) {
    const proxy = await startProxy(server, ...options);
    t.after(proxy.stop);
    return `127.0.0.1:${proxy.port}`;
  }

  async function refusal(t, url, kind = 'error') {
    const election = open(t, { name: freshName(), url });
    election.start().catch(() => {});
    const found = () => troubles(election, kind).find(({ code }) => code === 'UNSUPPORTED');
    return (await until(found, () => JSON.stringify(election.log))).message;
  }

  for (const [what, options, guarantee] of [
    ['a placeholder as its run_id', ['--info', 'run_id:%x+', 'run_id:0'], 'term'],
    ['no TIME in scripts', ['--barred', 'TIME'], 'exclusive'],
    ['version 6.0', ['--info', 'redis_version:[%d.]+', 'redis_version:6.0.14'], 'exclusive'],
  ]) {
    it(`a server with ${what} gives the guarantee ${guarantee}`, async (t) => {
      const url = `redis://${await behind(t, ...options)}`;
      const election = await started(t, { name: freshName(), url, takeover: 'safe' });
      assert.equal(election.guarantee, guarantee);
      await election.stop();
    });
  }

  it('a command that scripts cannot do without is named', async (t) => {
    const url = `redis://${await behind(t, '--barred', 'PUBSUB')}`;
    assert.match(await refusal(t, url), /scripts.*PUBSUB NUMSUB/);
  });

  it('a server that cannot identify itself does not count towards a majority', async (t) => {
    const host = await behind(t, '--service', 'cloud');
    const others = [await behind(t, '--service', 'cloud'), await behind(t, '--service', 'cloud')];
    assert.match(await refusal(t, `redis+quorum://${[host, ...others]}`), /INFO.*redis\+quorum/);
  });

  it('a replica is refused without INFO in scripts too', async (t) => {
    const replica = await startRedis();
    t.after(() => replica.stop());
    await replica.command('REPLICAOF', '127.0.0.1', `${server.port}`);
    await replica.command('CONFIG', 'SET', 'replica-read-only', 'no');
    const proxy = await startProxy(replica, '--service', 'cloud');
    t.after(proxy.stop);
    const election = open(t, { name: freshName(), url: `redis://127.0.0.1:${proxy.port}` });
    election.start().catch(() => {});
    await until(
      () =>
        troubles(election, 'error').some(({ message }) => /the server is a replica/.test(message)),
      'the refusal',
    );
  });
});
