'use strict';
// host: where the application carries what members say to one another.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { Election } = require('interrex');
const { freshName, until } = require('../support/elections.js');

const NAMES = ['a', 'b', 'c'];
const urlOf = (self) => `host:${NAMES}?self=${self}`;

it('the application is the network', async (t) => {
  const name = freshName();
  const members = new Map();
  for (const self of NAMES) {
    const election = new Election({
      name,
      url: urlOf(self),
      label: self,
      heartbeat: 100,
      timeout: 1000,
      transport: { send: (to, bytes) => members.get(to)?.receive(self, bytes) },
    });
    members.set(self, election);
    t.after(() => election.stop());
  }
  await Promise.all([...members.values()].map((election) => election.start()));
  const leader = await until(
    () => [...members.values()].find((one) => one.isLeader()),
    'one leads',
  );
  assert.equal(leader.guarantee, 'majority');
  await leader.publish({ to: 'all' });
  const others = [...members.values()].filter((one) => one !== leader);
  await until(() => others.every((one) => one.value?.to === 'all'), 'all have the value');
  await assert.rejects(leader.send('all', 1), {
    code: 'UNSUPPORTED',
    message: /does not support messages/,
  });
  leader.setVoters(NAMES);
  await leader.stop();
  await until(() => others.some((one) => one.isLeader()), 'another one leads');
});

// Three voters by the option, whose states are in `disk`.
async function startPersisting(t, disk) {
  const members = new Map();
  for (const self of NAMES) {
    const transport = {
      send: (to, bytes) => members.get(to)?.receive(self, bytes),
      persist: async (state) => disk.set(self, await sleep(2, state)),
      restore: () => sleep(self === 'a' ? 100 : 0, disk.get(self)), // packets come meanwhile
    };
    const election = new Election({
      name: 'saved',
      url: 'host:',
      voters: NAMES,
      label: self,
      protocol: 'quorum',
      heartbeat: 100,
      timeout: 1000,
      transport,
    });
    members.set(self, election);
    t.after(() => election.stop());
  }
  const all = [...members.values()];
  await Promise.all(all.map((election) => election.start()));
  return all;
}

it('a value that was persisted outlives all voters', async (t) => {
  const disk = new Map();
  const before = await startPersisting(t, disk);
  const leader = await until(() => before.find((one) => one.isLeader()), 'one leads');
  await leader.publish('kept');
  const after = await startPersisting(t, new Map(disk));
  await until(() => after.every((one) => one.value === 'kept'), 'all have the value');
});

function alone(t, persister) {
  const transport = { send() {}, persist() {}, restore() {}, ...persister };
  const election = new Election({ name: 'alone', url: 'host:?self=a', voters: ['a'], transport });
  t.after(() => election.stop());
  return election;
}

it('a persister that fails is told of', async (t) => {
  const said = [];
  const election = alone(t, { persist: () => Promise.reject(new Error('on strike')) });
  for (const kind of ['warning', 'error']) election.on(kind, ({ message }) => said.push(message));
  election.start();
  await until(() => said.some((text) => text.includes('on strike')), 'it says why');
  assert.equal(election.isLeader(), false);
});

it('a start fails without its state, and may be stopped or tried again', async (t) => {
  const states = [
    () => Promise.reject(new Error('away')),
    () => Buffer.from('torn to pieces'),
    () => 'text',
    () => new Promise(() => {}),
    () => null,
  ];
  const election = alone(t, { restore: () => states.shift()() });
  await assert.rejects(election.start(), /away/);
  await assert.rejects(election.start(), { code: 'FOREIGN' });
  await assert.rejects(election.start(), { code: 'CONFIG' });
  const hanging = election.start();
  await election.stop();
  await assert.rejects(hanging, { code: 'STOPPED' });
  await election.start();
});

it('voters are added and removed', (t) => {
  const election = alone(t);
  election.addVoter('b');
  election.removeVoter('a');
  assert.throws(() => election.removeVoter('b'), /1 to 7 voters/);
  assert.throws(() => new Election({ name: 'x', url: 'memory:' }).addVoter('b'), /only host:/);
});

it('what can not be is refused', () => {
  const refused = (options, pattern) =>
    assert.throws(() => new Election({ name: 'x', ...options }), {
      code: 'CONFIG',
      message: pattern,
    });
  refused({ url: urlOf('a') }, /transport is undefined: .*send\(to, bytes\)/);
  refused({ url: urlOf('a'), transport: {} }, /send\(to, bytes\)/);
  refused({ url: urlOf('a'), transport: { send() {}, persist() {} } }, /both of the methods/);
  refused({ url: urlOf('a'), voters: NAMES }, /lists no voters/);
  refused({ url: 'host:', voters: NAMES }, /give a label/);
  refused({ url: 'host:', voters: 'a,b' }, /array of names/);
  refused({ url: 'memory:', transport: { send() {} } }, /host:a,b,c/);
  const election = new Election({ name: 'x', url: urlOf('a'), transport: { send() {} } });
  assert.throws(() => election.receive('a', 'text'), { code: 'ERR_INVALID_ARG_TYPE' });
  assert.throws(() => election.setVoters('a,b'), { code: 'ERR_INVALID_ARG_TYPE' });
  assert.throws(() => election.setVoters(['a', '']), { code: 'ERR_INVALID_ARG_TYPE' });
  assert.throws(() => election.setVoters(['a', 'b/c']), { code: 'CONFIG' });
});

it('a send that never works is told of', async (t) => {
  const warnings = [];
  process.on('warning', ({ message }) => warnings.push(message));
  const transport = { send: () => Promise.reject(new Error('no such route')) };
  const election = new Election({ name: freshName(), url: 'host:a,b,c,d,e,f,g?self=a', transport });
  t.after(() => election.stop());
  election.start().catch(() => {});
  await until(() => warnings.join().includes('no such route'), 'a warning');
});
