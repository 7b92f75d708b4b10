'use strict';
// Behind a transaction pooler, a member's missed beat is enough for its partitions to move.

const assert = require('node:assert/strict');
const { spawn } = require('node:child_process');
const { once } = require('node:events');
const { test } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { Partitions } = require('interrex');
const { startPostgres } = require('../support/postgres.js');

const OWNER = `
const group = new (require('interrex').Partitions)(JSON.parse(process.argv[1]));
group.on('error', () => {}).on('assigned', () => console.log('assigned'));
group.start();
`;

// An eviction for silence takes three leases. Without any, the test needs no stopwatch.
const FORBID_EVICTION = `
CREATE FUNCTION keep_members() RETURNS trigger LANGUAGE plpgsql
  AS 'BEGIN NEW.members := OLD.members; RETURN NEW; END';
CREATE TRIGGER keep_victim BEFORE UPDATE ON interrex_ledger FOR EACH ROW
  WHEN (OLD.name = 'pooled' AND NEW.members::text NOT LIKE '%victim%')
  EXECUTE FUNCTION keep_members();
`;

test('partitions move before their dead owner is evicted', { timeout: 120_000 }, async (t) => {
  const server = await startPostgres({ pgbouncer: true, fsync: false });
  const options = {
    name: 'pooled',
    url: server.poolerUrl,
    partitions: 2,
    profile: 'steady',
    heartbeat: 200,
    timeout: 3000,
    links: 'off',
  };
  const settings = JSON.stringify({ ...options, label: 'victim' });
  const victim = spawn(process.execPath, ['-e', OWNER, settings], { cwd: __dirname });
  const group = new Partitions({ ...options, label: 'survivor' }).on('error', () => {});
  t.after(async () => {
    victim.kill('SIGKILL');
    await group.stop();
    await server.stop();
  });
  /** @param {number} count */
  const ownsAtLeast = async (count) => {
    while (group.owned().length < count) await sleep(20, undefined, { signal: t.signal });
  };
  await once(victim.stdout, 'data');
  await server.say(FORBID_EVICTION);
  await group.start();
  await ownsAtLeast(1);

  victim.kill('SIGKILL');
  await ownsAtLeast(2);
  const members = await server.say("SELECT members FROM interrex_ledger WHERE name = 'pooled'");
  assert.match(members, /victim/);
});
