'use strict';
// A leader whose application has never used its leadership hands over to a member that has.

const assert = require('node:assert/strict');
const { once } = require('node:events');
const { createServer } = require('node:http');
const { describe, it } = require('node:test');
const { inspect } = require('node:util');
const { Election } = require('interrex');
const { statusPage } = require('interrex/status');
const { TestElection } = require('interrex/testing');
const { freshName, until } = require('../support/elections.js');
const { sideBySide } = require('../support/media.js');
const { startPostgres } = require('../support/postgres.js');

const nothing = () => {};
const leads = (election) => election.toJSON().role === 'leader';
const place = (url = 'memory:') => ({ name: freshName(), url, profile: 'steady', links: 'off' });

/** Not the shared helper, whose listeners are a use. */
async function join(t, options, use = nothing) {
  const election = new Election(options).on('error', nothing);
  election.warnings = [];
  election.on('warning', ({ code }) => election.warnings.push(code));
  t.after(() => election.stop());
  await election.start();
  Promise.resolve(use(election)).catch(nothing);
  return election;
}

async function idleLeader(t, options) {
  const election = await join(t, options);
  await until(() => leads(election), 'the first member leads');
  return election;
}

async function expectHandover(t, options, use = (it) => it.lead(nothing, { keep: true })) {
  const worker = await join(t, options, use);
  await until(() => leads(worker), 'the member with work leads');
  assert.equal(worker.warnings.includes('JOB_CONFLICT'), false);
  return worker;
}

const USES = {
  isLeader: (it) => it.isLeader(),
  whenLeader: (it) => it.whenLeader(),
  lead: (it) => it.lead(nothing, { keep: true }),
  tryLead: (it) => it.tryLead(nothing),
  runOnce: (it) => it.runOnce('report', 1, nothing),
  every: (it) => it.every('report', 366 * 86_400_000, nothing, { retry: false }),
  poll: (it) => it.poll('due', 86_400_000, nothing),
  handle: (it) => it.handle('refresh', nothing),
  publish: (it) => it.publish(1),
  role: (it) => it.role,
  token: (it) => it.token,
  leader: (it) => it.leader,
  members: (it) => it.members(),
  'on elected': (it) => it.on('elected', nothing),
  'once defeated': (it) => it.once('defeated', nothing),
  'addListener role': (it) => it.addListener('role', nothing),
  'prependListener leader': (it) => it.prependListener('leader', nothing),
  'prependOnceListener members': (it) => it.prependOnceListener('members', nothing),
  'on message, after removeAllListeners': (it) => it.removeAllListeners().on('message', nothing),
};

describe('an idle leader', { concurrency: true }, () => {
  for (const [name, use] of Object.entries(USES)) {
    it(`hands over to a member that has used ${name}`, async (t) => {
      const at = place();
      await idleLeader(t, at);
      await expectHandover(t, at, use);
    });
  }

  it('stays idle through locks, calls, logs and monitoring', async (t) => {
    const at = { ...place(), priority: 5, preempt: true, meta: { zone: 'a' } };
    const web = await idleLeader(t, at);
    await web.withLock('cart', nothing);
    await web.ask('refresh').catch(nothing);
    await Promise.all([web.jobs(), web.problems(), web.whenCaughtUp()]);
    inspect([web, web.metrics(), web.history(), web.successions(), web.value, web.term]);
    web.on('connected', nothing).on('value', nothing);
    const server = createServer(statusPage(web)).listen(0, '127.0.0.1');
    t.after(() => server.close());
    await once(server, 'listening');
    const headers = { accept: 'text/event-stream' };
    await (await fetch(`http://127.0.0.1:${server.address().port}`, { headers })).text();

    const worker = await expectHandover(t, { ...at, priority: -5 });
    assert.deepEqual(worker.members()[0].meta, { zone: 'a' });
  });

  it('hands over again when the worker has restarted', async (t) => {
    const at = place();
    const web = await idleLeader(t, at);
    await (await expectHandover(t, at)).stop();
    await until(() => leads(web), 'the idle member leads');
    await expectHandover(t, at);
  });

  it('is never idle again after one use, and neither is a test election', async (t) => {
    const [used, control] = [place(), place()];
    const leader = await idleLeader(t, used);
    leader.handle('refresh', nothing)();
    await leader.stop();
    await leader.start();
    await until(() => leads(leader), 'it leads again');
    await join(t, used, USES.isLeader);
    const double = new TestElection();
    t.after(() => double.stop());
    await double.start();
    double.isLeader();

    await idleLeader(t, control);
    await (await expectHandover(t, control)).stop();
    await expectHandover(t, control);
    assert.deepEqual([leader.isLeader(), double.isLeader()], [true, false]);
  });

  it('hands over behind a transaction pooler', async (t) => {
    const server = await startPostgres({ pgbouncer: true, fsync: false });
    const at = { ...place(server.poolerUrl), heartbeat: 200, timeout: 3000 };
    const members = [await idleLeader(t, at), await join(t, at), await join(t, at)];
    t.after(() => Promise.all(members.map((it) => it.stop())).then(() => server.stop()));
    members.push(await expectHandover(t, at));
  });
});

sideBySide((medium) => {
  it('a member that only takes locks leaves the leadership to a worker', async (t) => {
    const at = place(medium.url);
    await (await idleLeader(t, at)).withLock('cart', nothing);
    await expectHandover(t, at);
  });
});
