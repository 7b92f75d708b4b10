'use strict';
// Who replaced whom, and why: as the successor, a bystander, a member that starts later and `interrex status` tell it.

const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const path = require('node:path');
const { describe, it } = require('node:test');
const { promisify } = require('node:util');
const { run } = require('../support/child.js');
const { acquainted, freshName, leading, open, started, until } = require('../support/elections.js');
const { onMedia, onMedium } = require('../support/media.js');
const { freePort, startRedis } = require('../support/redis.js');

const COMMAND = path.join(__dirname, '..', '..', '..', 'build', 'interrex');
const LEADER = `
  const election = new (require('interrex').Election)({ heartbeat: 100, timeout: 2000, ...settings });
  election.once('elected', () => console.log('leads', election.id));
  election.start();`;

const CAUSES = {
  'presence-lost': 'died or lost its connection',
  expired: 'stopped renewing its lease',
};

const interrex = async (...words) => (await promisify(execFile)(COMMAND, words)).stdout;
const last = (election) => election.successions().at(-1);
const facts = ({ label, reason, predecessor, text }) => [label, reason, predecessor, text];

/** What a leader knows at its `elected` event. */
const atElection = (election) =>
  new Promise((resolve) => election.once('elected', () => resolve(last(election))));

async function agrees(election, expected) {
  const knows = () => last(election)?.term === expected.term && last(election).predecessor;
  await until(knows, () => `it knows the predecessor: ${JSON.stringify(election.successions())}`);
  assert.deepEqual(last(election), expected);
}

/** Ends a leader's process by this signal, and checks what its successor says. */
async function replaceProcess(t, place, signal, reasons) {
  const first = run(t, LEADER, { ...place, label: 'web-1' });
  const id = await first.line('leads');
  const second = await started(t, { ...place, label: 'web-2' });
  // On Windows, only a member that already follows the leader sees its process end.
  if (process.platform === 'win32') {
    const { operations } = second.metrics();
    await until(() => second.metrics().operations > operations + 2, 'it has read again');
  }
  const elected = atElection(second);
  const before = Date.now();
  first.kill(signal);
  const began = await elected;
  const text = `replaced web-1, which ${CAUSES[began.reason]}`;
  assert.ok(reasons.includes(began.reason), began.reason);
  assert.deepEqual([began.label, began.predecessor, began.text], ['web-2', 'web-1', text]);
  assert.deepEqual(
    [began.id, began.term, began.predecessorId],
    [second.id, second.term, id.slice(0, 8)],
  );
  assert.ok(before <= began.since && began.since <= Date.now(), `since ${began.since}`);
  assert.ok(second.history().some((line) => line.endsWith(`Z web-2 ${text}`)));
  return began;
}

describe('successions', { concurrency: true }, () => {
  onMedia(
    ['local', 'redis', 'postgres', 'etcd'],
    (store, medium) => {
      it('name a killed leader, also to those who come later', async (t) => {
        const place = { name: freshName(), url: store.url };
        // On etcd a presence is a lease, which may outlast the leader's own.
        const reasons = medium === 'etcd' ? ['presence-lost', 'expired'] : ['presence-lost'];
        const began = await replaceProcess(t, place, 'SIGKILL', reasons);

        const later = await started(t, { ...place, label: 'web-3' });
        await agrees(later, began);
        assert.equal(later.successions().length, 1);
        const asked = ['status', '--url', place.url, '--name', place.name];
        assert.deepEqual(JSON.parse(await interrex(...asked, '--json')).succession, began);
        const [, since, what] = /\nsince (\S+), when it (.*)\n$/.exec(await interrex(...asked));
        assert.deepEqual(
          [Date.parse(since), what],
          [began.since - (began.since % 1000), began.text],
        );
      });

      it('tell a resignation from a transfer and from a stop', async (t) => {
        const place = { name: freshName(), url: store.url };
        const one = await leading(t, { ...place, label: 'web-1', meta: { zone: 'a' } });
        assert.deepEqual(facts(last(one)), ['web-1', 'first', null, 'became the first leader']);
        const two = await started(t, { ...place, label: 'web-2' });
        const bystander = await started(t, { ...place, label: 'reports', candidate: false });
        await acquainted(one, two, bystander);
        for (const [end, next] of [
          [() => one.resign(), two],
          [() => two.transfer(one.id), one],
          [() => one.stop(), two],
        ]) {
          // A successor names only a predecessor that it has seen lead.
          await until(() => last(next)?.term === last(bystander)?.term, 'it has seen the leader');
          const [began] = await Promise.all([atElection(next), end()]);
          await agrees(bystander, began);
        }
        assert.deepEqual(bystander.successions().map(facts), [
          ['web-1', 'first', null, 'became the first leader'],
          ['web-2', 'resigned', 'web-1', 'replaced web-1, which resigned'],
          ['web-1', 'transferred', 'web-2', 'replaced web-2, which transferred the leadership'],
          ['web-2', 'stopped', 'web-1', 'replaced web-1, which shut down'],
        ]);
        assert.deepEqual(two.successions(), bystander.successions());
        assert.equal(bystander.metrics().messagesDropped, 0);
      });
    },
    2,
  );

  onMedia(
    ['redis'],
    (store) => {
      it('name a frozen leader', async (t) => {
        await replaceProcess(t, { name: freshName(), url: store.url }, 'SIGSTOP', ['expired']);
      });

      it('name a leader whose application stalled', async (t) => {
        const place = { name: freshName(), url: store.url };
        const stalls = `${LEADER}
          election.on('message', () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0));`;
        await run(t, stalls, { ...place, label: 'web-1', stallLimit: 2000 }).line('leads');
        const second = await started(t, { ...place, label: 'web-2' });
        const [began] = await Promise.all([atElection(second), second.send('leader', 'stall')]);
        assert.deepEqual([began.reason, began.predecessor], ['host-stalled', 'web-1']);
      });
    },
    2,
  );

  onMedia(
    ['memory'],
    () => {
      const url = 'memory:';

      it('name a preempted leader', async (t) => {
        const place = { name: freshName(), url, timeout: 1000 };
        await leading(t, { ...place, label: 'low' });
        const high = open(t, { ...place, label: 'high', priority: 1, preempt: true });
        const [began] = await Promise.all([atElection(high), high.start()]);
        assert.deepEqual(facts(began), [
          ...['high', 'preempted', 'low'],
          'replaced low, which handed over to a higher priority',
        ]);
      });

      it('give the reason of a predecessor that nobody saw', async (t) => {
        const place = { name: freshName(), url };
        await started(t, { ...place, candidate: false });
        await (await leading(t, { ...place, label: 'web-1' })).stop();
        const began = last(await leading(t, { ...place, label: 'web-2' }));
        assert.deepEqual(facts(began), [
          'web-2',
          'stopped',
          null,
          'replaced an earlier leader, which shut down',
        ]);
      });

      it('keep the last twenty', async (t) => {
        const alone = await leading(t, { name: freshName(), url, label: 'web-1' });
        for (let i = 0; i < 22; i++) await Promise.all([atElection(alone), alone.resign()]);
        const terms = Array.from({ length: 20 }, (_, i) => alone.term - 19 + i);
        assert.deepEqual(
          alone.successions().map(({ term }) => term),
          terms,
        );
        assert.equal(last(alone).text, 'was elected again after it resigned');
      });
    },
    3,
  );

  onMedium('redis', (store) => {
    it('say when the backend lost its data', async (t) => {
      const alone = await leading(t, { name: freshName(), url: store.url, label: 'web-1' });
      const elected = atElection(alone);
      await promisify(execFile)('redis-cli', ['-p', store.server.port, 'flushall']);
      assert.equal((await elected).reason, 'store-changed');
    });
  });

  it('name a killed leader on redis+quorum://, which carries no messages of applications', async (t) => {
    const servers = await Promise.all([startRedis(), startRedis(), startRedis()]);
    const url = `redis+quorum://${servers.map(({ port }) => `127.0.0.1:${port}`)}`;
    const place = { name: freshName(), url };
    try {
      const began = await replaceProcess(t, place, 'SIGKILL', ['expired']);
      const status = () => interrex('status', '--url', url, '--name', place.name, '--json');
      assert.deepEqual(JSON.parse(await status()).succession, began);

      // A server that the leader takes after its claim has no note.
      const field = [`interrex:{${place.name}}`, 'successor'];
      const read = ({ port }) => promisify(execFile)('redis-cli', ['-p', port, 'hget', ...field]);
      const notes = (await Promise.all(servers.map(read))).map(({ stdout }) => stdout.trim());
      const note = notes.find(
        (it) => it.startsWith('fff') && parseInt(it.slice(5, 16), 16) === began.since,
      );
      await Promise.all(
        servers.map((server, i) => server.command('HSET', ...field, i === 0 ? '' : note)),
      );
      assert.deepEqual(JSON.parse(await status()).succession, began);
    } finally {
      t.after(() => Promise.all(servers.map((server) => server.stop())));
    }
  });

  it('name a killed leader on peers://', async (t) => {
    const hosts = [];
    while (hosts.length < 3) hosts.push(`127.0.0.1:${await freePort()}`);
    const name = freshName();
    const at = (i) => ({ name, url: `peers://${hosts}?self=${hosts[i]}`, label: `web-${i + 1}` });
    const witness = open(t, { ...at(2), candidate: false });
    const second = open(t, at(1));
    await second.setEligible(false);
    const first = run(t, LEADER, at(0));
    await Promise.all([first.line('leads'), second.start(), witness.start()]);
    await Promise.all([second.setEligible(true), second.whenCaughtUp(), witness.whenCaughtUp()]);
    const elected = atElection(second);
    first.kill('SIGKILL');
    const began = await elected;
    assert.equal(began.predecessor, 'web-1');
    assert.match(began.reason, /^(presence-lost|expired)$/);
    await agrees(witness, began);
    const status = await interrex('status', '--url', `peers://${hosts}`, '--name', name, '--json');
    assert.deepEqual(JSON.parse(status).succession, began);
  });
});
