'use strict';
// peers:// with no option: never two leaders, and no job or value that a restart of all peers would forget.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const net = require('node:net');
const os = require('node:os');
const path = require('node:path');
const { describe, it } = require('node:test');
const { feedQueue } = require('interrex/bullmq');
const { freshName, open, until } = require('../support/elections.js');
const { freePort } = require('../support/redis.js');

/** Three peers. `member` is one of them, or without `self` a member that does not vote. */
async function network(t, scheme = 'peers') {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'peers-'));
  process.once('exit', () => fs.rmSync(directory, { recursive: true }));
  const address = async (name) =>
    scheme === 'peers' ? `127.0.0.1:${await freePort()}` : path.join(directory, name);
  const sockets = await Promise.all(['a', 'b', 'c'].map(address));
  const name = freshName();
  const member = (query, options) =>
    open(t, { name, url: `${scheme}://${sockets}?${query}`, links: 'off', ...options });
  const voters = (more, options) => sockets.map((self) => member(`self=${self}${more}`, options));
  return { directory, sockets, member, voters };
}

const start = (elections) => Promise.all(elections.map((election) => election.start()));
const leaderOf = (elections) => until(() => elections.find((it) => it.isLeader()), 'one leads');

/** Stands before the sockets from now on. The result resets the peers' side of each connection, and tells the other side nothing. */
async function firewall(t, sockets) {
  const inner = [];
  let isOpen = true;
  for (const socket of sockets) {
    fs.renameSync(socket, `${socket}.real`);
    const server = net.createServer((outer) => {
      t.after(() => outer.destroy());
      outer.on('error', () => {});
      if (!isOpen) return;
      const peer = net.connect(`${socket}.real`).on('error', () => {});
      outer.pipe(peer).pipe(outer, { end: false });
      inner.push(peer);
    });
    await new Promise((resolve) => server.listen(socket, resolve));
    t.after(() => void server.close());
  }
  return () => {
    isOpen = false;
    for (const peer of inner) peer.destroy();
  };
}

describe('a leader whose connections are reset', () => {
  async function leadsBesideItsSuccessor(t, options) {
    const { sockets, member, voters } = await network(t, 'peers+unix');
    const peers = voters('', options);
    await Promise.all(peers.map((peer) => peer.setEligible(false)));
    await start(peers);
    await until(() => peers.every((peer) => peer.members().length === 3), 'the peers have met');
    const reset = await firewall(t, sockets);
    const old = member('', options);
    await old.start();
    await old.whenLeader();
    await peers[0].setEligible(true);
    await Promise.all(peers.map((peer) => peer.whenCaughtUp()));
    assert.ok(old.isLeader());
    reset();
    await peers[0].whenLeader();
    return old.isLeader();
  }

  it('has ended before its successor leads', async (t) => {
    assert.equal(await leadsBesideItsSuccessor(t, {}), false);
  });

  it("leads beside its successor with takeover: 'fast'", async (t) => {
    assert.equal(await leadsBesideItsSuccessor(t, { takeover: 'fast' }), true);
  });
});

it("a member beside a leader with takeover: 'fast' is told both ways to go on", async (t) => {
  const { member, voters } = await network(t);
  const peers = voters('', { takeover: 'fast' });
  await start(peers);
  await leaderOf(peers);
  const newcomer = member('');
  newcomer.start().catch(() => {});
  const isMismatch = ([, error]) => error?.code === 'MISMATCH';
  const [, { message }] = await until(() => newcomer.log.find(isMismatch), 'it is refused');
  assert.match(message, /set takeover to "fast" here, or stop all members once/);
});

describe('a voter', () => {
  const refusal = { code: 'CONFIG', message: /add &dir=/ };

  it('without dir refuses a scheduled job and a feed before it starts', async (t) => {
    const [peer] = (await network(t)).voters('');
    assert.throws(() => peer.every('invoices', 1000, assert.fail, { retry: false }), refusal);
    assert.throws(() => feedQueue({}, peer, { name: 'orders' }, async function* () {}), refusal);
  });

  it('without dir leads, but runs no tick and publishes nothing', async (t) => {
    const peers = (await network(t)).voters('');
    await start(peers);
    const leader = await leaderOf(peers);
    await assert.rejects(leader.runOnce('invoices', 1, assert.fail), refusal);
    await assert.rejects(leader.publish(1), refusal);
    assert.equal(leader.value, null);
    assert.deepEqual(await leader.jobs(), []);
  });

  it('with dir repeats no tick and keeps the value after all have restarted', async (t) => {
    const { directory, voters } = await network(t);
    const found = [];
    let runs = 0;
    for (const round of [1, 2]) {
      const peers = voters(`&dir=${directory}/state`);
      await start(peers);
      const leader = await leaderOf(peers);
      found.push(leader.value);
      await leader.runOnce('invoices', 1, () => void runs++);
      await leader.publish(round);
      await Promise.all(peers.map((peer) => peer.stop()));
    }
    assert.deepEqual({ runs, found }, { runs: 1, found: [null, 1] });
  });
});
