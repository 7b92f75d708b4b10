'use strict';
// TestElection: the code under test sees an election, and the test decides it, with every timer faked.

const assert = require('node:assert/strict');
const { it, mock } = require('node:test');
const { Election } = require('interrex');
const { TestElection } = require('interrex/testing');
const { run } = require('../support/child.js');
const { freshName, open, until } = require('../support/elections.js');
const { startRedis } = require('../support/redis.js');

const TOLD = ['elected', 'defeated', 'role'];

/** What an election tells of itself, and the reasons of its aborted signals, in order. */
function record(election) {
  const log = [];
  for (const event of TOLD) {
    election.on(event, (about, previous) => {
      log.push(
        [event, previous ?? about.reason ?? '', typeof about === 'string' ? about : ''].join(' '),
      );
      if (event !== 'elected') return;
      for (const name of ['draining', 'signal'])
        about[name].addEventListener('abort', ({ target }) =>
          log.push(`${name} ${target.reason.reason}`),
        );
    });
  }
  return log;
}

it('elects and deposes at once, as often as asked, while time stands still', async (t) => {
  mock.timers.enable();
  t.after(() => mock.timers.reset());
  const election = new TestElection({
    name: 'billing',
    label: 'me',
    url: 'redis://production.example',
  });
  t.after(() => election.stop());
  assert.ok(election instanceof Election);
  const started = [];
  const ended = [];
  await election.start();
  assert.equal(election.role, 'follower');
  assert.equal(election.leader.label, 'another');
  const work = election.lead(async (leadership) => {
    started.push(leadership);
    await new Promise((resolve) => leadership.signal.addEventListener('abort', resolve));
    ended.push(leadership.signal.reason.reason);
  });
  for (const reason of ['superseded', 'cut-off']) {
    const leadership = await election.elect();
    assert.equal(election.isLeader(), true);
    assert.equal(election.leader.label, 'me');
    assert.equal(leadership, started.at(-1));
    const deposed = reason === 'superseded' ? election.depose() : election.depose(reason);
    assert.equal(election.isLeader(), false);
    assert.equal(leadership.check(), false);
    await deposed;
    assert.equal(ended.at(-1), reason);
    assert.equal(election.leader.label, 'another');
  }
  assert.ok(started[1].term > started[0].term);
  await election.depose();
  await assert.rejects(election.depose('resigned'), {
    code: 'ERR_INVALID_ARG_VALUE',
    message: /cut-off/,
  });
  await election.stop();
  await assert.rejects(work, { code: 'STOPPED' });
});

it('a leadership that the code gives up is drained, and stays with another', async (t) => {
  const election = new TestElection();
  t.after(() => election.stop());
  await election.elect();
  let finish;
  const work = election.tryLead(() => new Promise((resolve) => (finish = resolve)));
  const resigned = election.resign();
  await until(() => election.role === 'draining', 'it waits for the work');
  finish('done');
  await resigned;
  assert.deepEqual(await work, { value: 'done' });
  await until(() => election.leader?.label === 'another', 'another leads');
  await election.stop();
  await election.elect();
  assert.equal(election.isLeader(), true);
});

// Work that a loss did not wait for must neither end later work's draining, nor be waited for twice.
it('a loss tells the same as a real one, whatever runs', async (t) => {
  const server = await startRedis();
  t.after(() => server.stop());
  const real = open(t, { name: freshName(), url: server.url, heartbeat: 100, timeout: 300 });
  const faked = new TestElection();
  t.after(() => faked.stop());
  const [told, toldByFake] = [record(real), record(faked)];
  await Promise.all([real.start(), faked.elect()]);
  await real.whenLeader();
  const finish = [];
  const work = () => new Promise((resolve) => finish.push(resolve));
  const results = [real.tryLead(work), faked.tryLead(work)];
  await server.kill();
  await until(() => told.some((line) => line.startsWith('role leader')), 'it is lost');
  await faked.depose(told.find((line) => line.startsWith('defeated')).split(' ')[1]);
  const end = (log) => log.slice(log.findIndex((line) => /^(defeated|draining|signal)/.test(line)));
  assert.deepEqual(end(toldByFake), end(told));

  await faked.elect();
  results.push(faked.tryLead(work));
  const resigned = faked.resign();
  for (const each of finish.slice(0, 2)) each();
  await Promise.all(results.slice(0, 2));
  assert.equal(faked.role, 'draining');
  finish[2]();
  await resigned;
});

it('keeps the process alive until stop(), or not at all', async (t) => {
  const program = `const { TestElection } = require('interrex/testing');
    (async () => {
      const election = new TestElection();
      if (settings.unref) election.unref();
      await election.elect();
      await election.depose();
      if (!settings.unref) await election.stop();
      console.log('done');
    })();`;
  for (const unref of [false, true]) {
    const { code, lines, errors } = await run(t, program, { unref }).ended();
    assert.deepEqual({ code, lines, errors }, { code: 0, lines: ['done'], errors: '' });
  }
});

it(
  'stores one meta after another within the usual limit of a unit test',
  { timeout: 10_000 },
  async (t) => {
    const election = new TestElection({ label: 'me' });
    t.after(() => election.stop());
    await election.elect();
    await election.setMeta({ step: 1 });
    await election.setMeta({ step: 2 });
    assert.deepEqual(election.members().find(({ label }) => label === 'me').meta, { step: 2 });
  },
);
