'use strict';
// A process that starts after a holder has fallen silent. Leases outlast the tests.

const assert = require('node:assert/strict');
const { spawn, spawnSync } = require('node:child_process');
const { once } = require('node:events');
const { after, before, describe, it } = require('node:test');
const { freshName, leading, started, until } = require('../support/elections.js');
const { STORES } = require('../support/maintenance.js');

const STEADY = { profile: 'steady', heartbeat: 100, timeout: 600_000 };
const ON_WINDOWS = process.platform === 'win32';
// The store stays reachable, but the files and the process ids are those of another container.
const CONTAINER = [
  ...['unshare', '-Urpf', '--kill-child', '--mount-proc', 'sh', '-c'],
  'mount -t tmpfs tmpfs /dev/shm && exec "$0" "$@"',
];
const HAS_CONTAINERS = spawnSync(CONTAINER[0], [...CONTAINER.slice(1), 'true']).status === 0;

/** A process that leads, and runs a job under its lock. */
async function holder(t, options, prefix = []) {
  const program = `const election = new (require('interrex').Election)(${JSON.stringify({ ...options, label: 'former' })});
    const work = () => new Promise(() => console.log('runs'));
    election.start().then(() => election.runOnce('job', 1, work, { overlap: 'wait' }));`;
  const [command, ...words] = [...prefix, process.execPath, '-e', program];
  const child = spawn(command, words, { cwd: __dirname, stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = once(child, 'close');
  const kill = () => (child.kill('SIGKILL'), ended);
  t.after(kill);
  await once(child.stdout, 'data');
  return { kill, freeze: () => child.kill('SIGSTOP') };
}

async function newcomer(t, options) {
  const election = await started(t, options);
  const waits = [];
  election.on('warning', ({ message }) => /waiting \d+ s/.test(message) && waits.push(message));
  return { election, waits };
}

async function assertWaits(t, options) {
  const { election, waits } = await newcomer(t, options);
  await until(() => waits.length > 0, 'it says why it waits');
  assert.match(waits[0], /waiting [56]\d\d s for the lease of former/);
  const { operations } = election.metrics();
  election.runOnce('job', 2, () => {}).catch(() => {});
  await until(() => election.metrics().operations > operations + 2, 'it has read again');
  assert.deepEqual([election.isLeader(), waits.length], [false, 1]);
}

for (const kind of ['redis', 'postgres']) {
  describe(`a newcomer on ${kind}`, { concurrency: true, timeout: 120_000 }, () => {
    let store;
    let maxMembers = 50; // members with different settings do not share their connections
    const fresh = () => ({
      name: freshName(),
      url: store.url,
      maxMembers: maxMembers++,
      ...STEADY,
    });
    before(async () => (store = await STORES[kind]()));
    after(() => store.stop());

    it('replaces a killed process of its host at once', { skip: ON_WINDOWS }, async (t) => {
      const options = fresh();
      await (await holder(t, options)).kill();
      const { election, waits } = await newcomer(t, options);
      assert.notEqual(await election.runOnce('job', 2, () => {}, { overlap: 'wait' }), null);
      assert.deepEqual([election.successions().at(-1).reason, waits], ['presence-lost', []]);
    });

    it('waits for a frozen process, and says so once', { skip: ON_WINDOWS }, async (t) => {
      const options = fresh();
      (await holder(t, options)).freeze();
      await assertWaits(t, options);
    });

    it('has no proof of a process without links', async (t) => {
      const options = fresh();
      await (await holder(t, { ...options, links: 'off' })).kill();
      await assertWaits(t, options);
    });

    it('has no proof of a process in another container', { skip: !HAS_CONTAINERS }, async (t) => {
      const options = fresh();
      await (await holder(t, options, CONTAINER)).kill();
      await assertWaits(t, options);
    });

    it('says nothing under a live leader', async (t) => {
      const options = { ...fresh(), links: 'off' };
      const leader = await leading(t, options);
      const standbys = [await newcomer(t, options), await newcomer(t, options)];
      const { renewals } = leader.metrics();
      await until(() => leader.metrics().renewals > renewals + 25, 'they have read again');
      assert.deepEqual(
        standbys.flatMap(({ waits }) => waits),
        [],
      );
    });
  });
}
