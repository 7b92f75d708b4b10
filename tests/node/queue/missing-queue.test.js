'use strict';
// A fenced queue counts as work: a standby that has one replaces a leader that has none, or else reports it.

const assert = require('node:assert/strict');
const { after, before, describe, it } = require('node:test');
const { Partitions } = require('interrex');
const { TestElection } = require('interrex/testing');
const { freshName, leading, started, until } = require('../support/elections.js');
const { startRedis } = require('../support/redis.js');
const { Redis, load } = require('../queues/libraries.js');

let server;
before(async () => (server = await startRedis()));
after(() => server.stop());

const options = () => ({
  name: freshName(),
  url: server.url,
  links: 'off',
  heartbeat: 200,
  timeout: 20_000,
});
const warnings = ({ log }) =>
  log.filter(([kind]) => kind === 'warning').map(([, it]) => it.message);

function queueOf(t, copy = 'bullmq-6', connection = { host: '127.0.0.1', port: server.port }) {
  const queue = load(copy).open(freshName('queue'), connection);
  t.after(() => queue.close());
  return queue;
}

/** A leader and a standby, each of which has been given its work. */
async function pair(t, lead, standBy) {
  const own = options();
  const leader = await leading(t, own);
  await lead(leader);
  const standby = await started(t, own);
  await standBy(standby);
  return { leader, standby };
}

const nothing = () => {};
const waits = (election) => void election.lead(() => new Promise(nothing)).catch(nothing);

/** A report that begins later than whatever should stay quiet, so that its arrival ends the wait. */
async function control(t) {
  const { standby } = await pair(t, waits, (it) => it.fence(queueOf(t)));
  await until(() => standby.jobConflict, 'the control is reported');
}

describe('a standby', { concurrency: true }, () => {
  for (const [way, fence] of Object.entries({
    'a view': (t, election) => election.fence(queueOf(t)),
    'a view of Bull': (t, election) => election.fence(queueOf(t, 'bull')),
  }))
    it(`with ${way} takes over from a leader without one`, async (t) => {
      const { standby } = await pair(t, nothing, (it) => fence(t, it));
      await standby.whenLeader();
      assert.deepEqual(warnings(standby), []);
    });

  it('with a queue warns once of a leader that only runs other work, and moves no leadership', async (t) => {
    const { leader, standby } = await pair(t, waits, (it) => it.fence(queueOf(t)));
    await until(() => warnings(standby).length > 0, 'it warns');
    assert.match(
      standby.jobConflict,
      /lacks this standby's supervised work \(fenced queue\).*to another election/,
    );
    leader.fence(queueOf(t));
    await until(() => standby.jobConflict === null, 'the conflict ends');
    assert.equal(warnings(standby).length, 1);
    assert.equal(leader.metrics().elected, 1);
  });

  it('with a waiting lead() still reports a leader that only has a queue', async (t) => {
    const { standby } = await pair(t, (it) => it.fence(queueOf(t)), waits);
    await until(() => /supervised work, so nobody/.test(standby.jobConflict), 'it is reported');
  });

  it('that fenced its queue as the leader expects none of its successor, and lists it when it leads again', async (t) => {
    const { leader, standby } = await pair(t, (it) => it.fence(queueOf(t)), nothing);
    await Promise.all([standby.whenLeader(), leader.resign()]);
    await control(t);
    assert.deepEqual([leader.jobConflict, warnings(leader)], [null, []]);

    await Promise.all([leader.whenLeader(), standby.resign()]);
    standby.fence(queueOf(t));
    await control(t);
    assert.deepEqual([standby.jobConflict, warnings(standby)], [null, []]);
  });

  it('reads the note of failing work beside the queue of its leader', async (t) => {
    const fence = (it) => it.fence(queueOf(t));
    const { leader, standby } = await pair(t, fence, fence);
    await control(t);
    leader[Symbol.for('interrex.work')].noteWorking('import', false);
    const named = async () => (await standby.problems()).map(({ kind, name }) => `${kind} ${name}`);
    await until(async () => (await named()).length > 0, 'the note arrives');
    assert.deepEqual(await named(), ['work-failing import']);
  });

  it('stops reporting once its last queue is closed, even on a shared connection', async (t) => {
    const client = new Redis(server.port);
    t.after(() => client.disconnect());
    const queues = [queueOf(t, 'bullmq-6', client), queueOf(t, 'bullmq-5', client)];
    const fenceAll = (it) =>
      queues.forEach((queue) => [1, 2].forEach((chunk) => it.fence(queue, { chunk })));
    const { standby } = await pair(t, waits, fenceAll);
    await queues[0].close();
    await until(() => standby.jobConflict, 'the other is reported');
    await queues[1].close();
    await until(() => standby.jobConflict === null, 'the conflict ends');
  });

  it('is quiet if the leader has any queue, if it is no candidate, or in a test or a group', async (t) => {
    const fence = (it) => it.fence(queueOf(t));
    const { leader, standby } = await pair(t, fence, fence);
    const own = options();
    await leading(t, own);
    const worker = await started(t, { ...own, candidate: false });
    fence(worker);

    const double = new TestElection();
    const groups = [1, 2].map(
      () => new Partitions({ ...own, name: `${own.name}-group`, partitions: 2 }),
    );
    for (const group of groups) group.on('assigned', nothing);
    const heard = [];
    for (const it of [double, ...groups]) {
      t.after(() => it.stop());
      await it.on('warning', (warning) => heard.push(warning.message)).start();
    }
    fence(double);
    const partitions = [0, 1].map((partition) => groups[1].election(partition));
    for (const partition of partitions)
      fence(partition.on('warning', ({ message }) => heard.push(message)));

    await control(t);
    assert.deepEqual([...warnings(standby), ...warnings(worker), ...heard], []);
    assert.deepEqual([...(await leader.problems()), ...(await standby.problems())], []);
  });
});
