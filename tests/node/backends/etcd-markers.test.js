'use strict';
// A newcomer on etcd that finds a dead holder's steady records. Its own lease outlasts the test.

const assert = require('node:assert/strict');
const { after, before, it } = require('node:test');
const { run } = require('../support/child.js');
const { freshName, started, until } = require('../support/elections.js');
const { startEtcd } = require('../support/etcd.js');

const HOLDER = `
  const election = new (require('interrex').Election)(settings);
  election.once('elected', () => election.lock('key').then(() => console.log('holds')));
  election.start();`;

let server;
before(async () => (server = await startEtcd()));
after(() => server.stop());

const read = async (key) => JSON.parse(await server.say('get', '--print-value-only', key));

/** The etcd lease of a marker, in hexadecimal. */
async function leaseOf(id) {
  const fields = await server.say('get', '-w', 'fields', `interrex/news/process/${id}`);
  return BigInt(/"Lease" : (\d+)/.exec(fields)[1]).toString(16);
}

/** Kills a leader that holds a lock. */
async function crash(t) {
  const options = {
    name: freshName(),
    url: server.url,
    links: 'off',
    profile: 'steady',
    heartbeat: 100,
    timeout: 600_000,
  };
  const keys = ['', '.lock.key'].map((suffix) => `interrex/record/${options.name}${suffix}`);
  const holder = run(t, HOLDER, options);
  await holder.line('holds');
  // A renewal that is late names no marker, so the test writes back records that do.
  const records = [];
  for (const [at, key] of keys.entries()) {
    await until(async () => (records[at] = await read(key)).marker, 'the record has a marker');
  }
  holder.kill('SIGKILL');
  await holder.ended();
  return {
    options,
    lease: await leaseOf(records[0].marker),
    async rewrite(ageMs, changes) {
      for (const [at, key] of keys.entries()) {
        const beat = `${records[at].beat - ageMs}`;
        await server.say('put', key, JSON.stringify({ ...records[at], beat, ...changes }));
      }
    },
  };
}

async function assertWaits(t, options) {
  const election = await started(t, options);
  await assert.rejects(election.lock('key', { wait: Infinity, signal: AbortSignal.timeout(400) }), {
    name: 'TimeoutError',
  });
  assert.equal(election.isLeader(), false);
  await election.stop();
}

it('a lease has run out only if its beat is old and its marker is gone', async (t) => {
  const { options, lease, rewrite } = await crash(t);
  assert.match(await server.say('lease', 'timetolive', lease), /TTL\(610s\)/);
  await rewrite(3_600_000);
  await assertWaits(t, options);
  await server.say('lease', 'revoke', lease);
  await rewrite(0);
  await assertWaits(t, options);
  await rewrite(3_600_000, { marker: undefined });
  await assertWaits(t, options);

  await rewrite(3_600_000);
  const election = await started(t, options);
  await until(() => election.isLeader(), 'it leads');
  assert.deepEqual(await election.withLock('key', () => 1), { value: 1 });
});
