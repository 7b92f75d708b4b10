'use strict';

const assert = require('node:assert/strict');
const { until } = require('../support/instance.js');
const { duplicates } = require('../support/journal.js');

const merge = (site, id) => site.request(`POST /merges/${id}`);
const order = (site, id) => site.request(`POST /orders/${id}`);

async function assertCommitted(site, kind, mayRepeat = []) {
  const committed = await site.effects(kind);
  const confirmed = site.load.answers.filter(
    ({ route, status }) => route.startsWith(`POST /${kind}s/`) && status === 201,
  );
  assert.deepEqual(
    confirmed.filter(({ id }) => !committed.includes(id)),
    [],
  );
  assert.deepEqual(
    duplicates(committed).filter((id) => !mayRepeat.includes(id)),
    [],
  );
}

exports.keyed = ['lock'];

exports.clients = [merge, merge, order, order];

exports.finish = (site) => {
  const open = () => site.queue('orders').getJobCountByTypes('waiting', 'active');
  return until(async () => (await open()) === 0, 'the workers empty the queue');
};

exports.afterwards = {
  async 'no job fails, and only those of the killed worker run again'(site, t) {
    const completed = await site.queue('orders').getCompleted();
    const failed = await site.queue('orders').getFailed();
    const stalled = completed.filter((job) => job.stalledCounter > 0).map(({ data }) => data.id);
    t.diagnostic(
      `${completed.length} jobs completed, ${failed.length} failed, ${stalled.length} stalled`,
    );
    assert.deepEqual(
      failed.map((job) => job.failedReason),
      [],
    );
    const survivors = site.journal.events('order').filter(({ replica }) => replica !== site.killed);
    assert.deepEqual(duplicates(survivors.map(({ id }) => id)), []);
    await assertCommitted(site, 'order', stalled);
  },

  'every confirmed request has written once': (site) => assertCommitted(site, 'merge'),

  'a lock has one holder at a time'({ journal }) {
    assert.deepEqual(journal.overlaps('lock'), []);
  },
};
