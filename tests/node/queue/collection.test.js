'use strict';
// A queue that stays open keeps neither the views that were made of it, nor the elections that have stopped.

const assert = require('node:assert/strict');
const { after, before, it } = require('node:test');
const v8 = require('node:v8');
const vm = require('node:vm');
const { Election } = require('interrex');
const { freshName, leading, until } = require('../support/elections.js');
const { startRedis } = require('../support/redis.js');
const { load } = require('../queues/libraries.js');
const { SHARE } = require('../queues/members.js');

v8.setFlagsFromString('--expose-gc');
const gc = vm.runInNewContext('gc');
const aliveOf = (refs) => (gc(), refs.filter((it) => it.deref()).length);

let server;
before(async () => (server = await startRedis()));
after(() => server.stop());

for (const copy of SHARE) {
  const { open, library } = load(copy);
  const queueOf = (t) => {
    const queue = open(freshName('queue'), { host: '127.0.0.1', port: server.port });
    t.after(() => queue.close());
    return queue;
  };
  const use = async (view) => {
    await view.add('job', {});
    if (library) await view.upsertJobScheduler('report', { every: 3_600_000 });
  };

  it(`${copy}: a view for each request leaves nothing behind`, async (t) => {
    const [leader, queue] = [await leading(t, { name: freshName(), url: 'memory:' }), queueOf(t)];
    const request = async () => {
      const view = leader.fence(queue, { slot: () => null });
      await use(view);
      return new WeakRef(view);
    };
    await request();
    const client = await (queue.backend?.connection ?? queue).client;
    const [listeners, views] = [client.listeners('error').length, []];
    while (views.length < 50) views.push(await request());
    await until(() => aliveOf(views) === 1, 'only the latest view is left');
    assert.equal(client.listeners('error').length, listeners);
  });

  it(`${copy}: elections that have stopped are collected`, async (t) => {
    const queue = queueOf(t);
    const run = async () => {
      const election = new Election({ name: freshName(), url: 'memory:' });
      const view = election.fence(queue);
      await election.start();
      await election.whenLeader();
      await use(view);
      await election.stop();
      return new WeakRef(election);
    };
    const elections = [];
    while (elections.length < 20) elections.push(await run());
    await queue.getJobs(); // BullMQ 5.34 keeps its last parsing error, whose stack holds the caller
    await until(() => aliveOf(elections) === 0, 'all are collected');
  });
}
