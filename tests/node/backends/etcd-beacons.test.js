'use strict';
// Steady elections on etcd, whose leaders renew without a write. The cases mostly wait, so they run side by side.

const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const path = require('node:path');
const { describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { promisify } = require('node:util');
const { run } = require('../support/child.js');
const { leading, namesOf, started, until } = require('../support/elections.js');
const { startEtcd } = require('../support/etcd.js');
const { startProxy } = require('../support/proxy.js');
const { itInFull } = require('../support/share.js');

const [HEARTBEAT, LEASE] = [1000, 4000];
const BOUND = LEASE + 3 * HEARTBEAT + 2000;
const COMMAND = path.join(__dirname, '../../../build/interrex');
const HOLDER = `
  const election = new (require('interrex').Election)(settings);
  election.on('elected', () => election.isLeader() && console.log('leads'));
  election.start();`;

async function setUp(t, more) {
  const server = await startEtcd();
  const options = { name: 'shop', url: server.url, links: 'off', profile: 'steady' };
  Object.assign(options, { heartbeat: HEARTBEAT, timeout: LEASE, drainLimit: 500, ...more });
  t.after(() => server.stop());

  const ask = async (endpoint, body) => {
    const url = `http://127.0.0.1:${server.port}/v3/${endpoint}`;
    return (await fetch(url, { method: 'POST', body: JSON.stringify(body) })).json();
  };
  const range = (key) => ask('kv/range', { key: btoa(key) });
  const record = async (name) => {
    const { kvs } = await range(`interrex/record/${name}`);
    return kvs ? JSON.parse(atob(kvs[0].value)) : {};
  };
  const revision = async () => (await range('none')).header.revision;
  const quiet = (name = 'shop') =>
    until(async () => (await record(name)).beacon, `${name} names a beacon`);
  return { server, options, ask, record, revision, quiet };
}

/** The first renewals are written. */
function stopsAddingRevisions({ revision }) {
  return until(async () => {
    const before = await revision();
    await sleep(LEASE);
    return (await revision()) === before;
  }, 'a whole lease passes without a revision');
}

async function quietHolder(t, { options, quiet }) {
  const holder = run(t, HOLDER, options);
  await holder.line('leads');
  await quiet();
  return holder;
}

async function msUntilLeads(election, since) {
  await until(() => election.isLeader(), 'it leads');
  return performance.now() - since;
}

describe('on etcd', { concurrency: true }, () => {
  it('idle members with a job add no revision', async (t) => {
    const place = await setUp(t);
    const members = [await leading(t, place.options), await started(t, place.options)];
    for (const member of members) member.every('report', 3_600_000, () => {}, { retry: true });
    await Promise.all([place.quiet(), place.quiet('shop.cron')]);
    await stopsAddingRevisions(place);
    assert.deepEqual(namesOf(members[0], 'defeated', 'warning', 'error'), []);
    assert.deepEqual(namesOf(members[1], 'elected', 'warning', 'error'), []);
    assert.equal(members[1].leader.id, members[0].id);
  });

  it("an idle leader's lock names a marker from its claim on, by which others date a crash", async (t) => {
    const place = await setUp(t);
    const leader = await leading(t, place.options);
    await place.quiet();
    await sleep(BOUND);
    await leader.withLock('key', async () =>
      assert.ok((await place.record('shop.lock.key')).marker),
    );
  });

  it('leases that end early admit no second leader', async (t) => {
    const place = await setUp(t);
    const holder = await quietHolder(t, place);
    const standby = await started(t, place.options);
    holder.kill('SIGSTOP');
    const frozen = performance.now();
    const { leases } = await place.ask('lease/leases', {});
    await Promise.all(leases.map((lease) => place.ask('lease/revoke', lease)));
    const newcomer = await started(t, place.options);
    await until(() => standby.isLeader() || newcomer.isLeader(), 'one of them leads');
    assert.ok(performance.now() - frozen >= LEASE);
  });

  it('a newcomer waits only for the rest of the lease', async (t) => {
    const place = await setUp(t);
    (await quietHolder(t, place)).kill('SIGKILL');
    await sleep(BOUND - HEARTBEAT);
    const begun = performance.now();
    assert.ok((await msUntilLeads(await started(t, place.options), begun)) < LEASE);
  });

  for (const takeover of [undefined, 'safe']) {
    itInFull(`a frozen leader is replaced in time, with takeover ${takeover}`, async (t) => {
      const place = await setUp(t, { takeover });
      const holder = await quietHolder(t, place);
      const standby = await started(t, place.options);
      await sleep(2 * HEARTBEAT);
      holder.kill('SIGSTOP');
      const ms = await msUntilLeads(standby, performance.now());
      assert.ok(ms >= LEASE && ms <= BOUND, `${ms} ms`);
    });
  }

  itInFull('a distant leader outlasts a restart, and then writes no more', async (t) => {
    const place = await setUp(t, { timeout: 8000 });
    const proxy = await startProxy(t, place.server.port, 25);
    const options = { ...place.options, url: `etcd://127.0.0.1:${proxy.port}` };
    const members = [await leading(t, options), await started(t, options)];
    await place.quiet();
    await place.server.kill();
    await sleep(3000);
    await place.server.run();
    await sleep(LEASE);
    await stopsAddingRevisions(place);
    assert.deepEqual(namesOf(members[0], 'defeated'), []);
    assert.deepEqual(namesOf(members[1], 'elected'), []);
  });

  itInFull('the command tells a living leader from one that has just died', async (t) => {
    const place = await setUp(t);
    const holder = await quietHolder(t, place);
    const words = ['run', '--no-wait', '--name', 'shop', '--url', place.server.url];
    const attempt = () => promisify(execFile)(COMMAND, [...words, '--', 'echo', 'ran']);
    await assert.rejects(attempt(), { stdout: '' });
    holder.kill('SIGSTOP');
    assert.equal((await attempt()).stdout, 'ran\n');
  });
});
