'use strict';
// A member that takes locks on local: deletes the abandoned ones of its election, and nothing else.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { after, it } = require('node:test');
const { run } = require('../support/child.js');
const { started, until } = require('../support/elections.js');

const PATIENT = { wait: Infinity };
const HOLDER = `(async () => {
  const election = new (require('interrex').Election)(settings.options);
  await election.start();
  let lock;
  for (const key of settings.keys) lock = await election.lock(key, { wait: Infinity });
  console.log('holds ' + lock.term);
})();`;

const base = fs.mkdtempSync(path.join(os.tmpdir(), 'irx-'));
after(() => fs.rmSync(base, { recursive: true, force: true }));
const url = `local://${base}`;
const root = path.join(base, 'interrex');
const fileOf = (name, file) => path.join(root, name.replaceAll('.', '%2E'), file);

async function hold(t, name, keys) {
  const holder = run(t, HOLDER, { options: { name, url, timeout: 300_000 }, keys });
  return { holder, term: Number(await holder.line('holds')) };
}

async function crash(t, name, keys) {
  const { holder, term } = await hold(t, name, keys);
  holder.kill('SIGKILL');
  await holder.ended();
  return term;
}

it("deletes a killed holder's locks, and keeps all others", async (t) => {
  await hold(t, 'jobs', ['live']);
  await crash(t, 'jobs.locks', ['key']);
  const term = await crash(t, 'jobs', ['damaged', 'present', `dead${'.'.repeat(100)}`, 'dead']);
  fs.writeFileSync(fileOf('jobs.lock.damaged', 'record'), 'not a record');
  // A waiter that is present, but has not claimed the lock yet.
  const session = fs.readdirSync(fileOf('jobs.lock.live', '')).find((file) => file.length === 32);
  fs.linkSync(fileOf('jobs.lock.live', session), fileOf('jobs.lock.present', session));

  const dead = () => fs.readdirSync(root).filter((entry) => entry.includes('%2Edead'));
  assert.equal(dead().length, 2);
  const election = await started(t, { name: 'jobs', url, heartbeat: 50, timeout: 500 });
  await election.withLock('other', () => {}, PATIENT);
  await until(() => dead().length === 0, 'the files are deleted');
  // Only the next pass finds this one, so the first is complete by then.
  fs.mkdirSync(fileOf('jobs.lock.dead', ''));
  await until(() => dead().length === 0, 'an empty directory is deleted');

  for (const name of ['lock.live', 'lock.damaged', 'lock.present', 'locks.lock.key']) {
    assert.ok(fs.existsSync(fileOf(`jobs.${name}`, 'record')), name);
  }
  const next = await election.withLock('dead', (lock) => lock.term, PATIENT);
  assert.ok(next.value > term);
});
