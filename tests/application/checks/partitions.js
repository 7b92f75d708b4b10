'use strict';

const assert = require('node:assert/strict');
const { until } = require('../support/instance.js');
const { duplicates } = require('../support/journal.js');

const PARTITIONS = 6;
const TENANTS = 12;
const TASKS = {
  'partition-above': PARTITIONS,
  'partition-below': PARTITIONS,
  'tenant-above': TENANTS,
  'tenant-below': TENANTS,
};

exports.keyed = Object.keys(TASKS);

exports.clients = [(site, id) => site.request(`GET /tenants/tenant-${id % TENANTS}`)];

exports.settled = async (site) => {
  for (const [kind, count] of Object.entries(TASKS)) {
    const isRunning = ({ outcome, replica }) => !outcome && replica !== site.killed;
    await until(
      () => site.journal.runs(kind).filter(isRunning).length === count,
      `every "${kind}" runs`,
    );
  }
};

exports.running = {
  async 'the replicas share the partitions evenly'(site) {
    for (const replica of site.serving) {
      const owned = async () =>
        JSON.parse((await site.request('GET /tenants/owned', replica)).body);
      const share = PARTITIONS / site.serving.length;
      await replica.until(async () => (await owned()).length === share, 'it owns its share');
    }
  },
};

exports.afterwards = {
  'a task runs on one replica at a time, and restarts only when its partition moves'(
    { journal },
    t,
  ) {
    for (const [kind, count] of Object.entries(TASKS)) {
      const runs = journal.runs(kind);
      t.diagnostic(`${kind}: ${runs.length} starts of ${count} tasks`);
      assert.deepEqual(journal.overlaps(kind), []);
      assert.deepEqual(duplicates(runs.map(({ key, term }) => `${key} in term ${term}`)), []);
    }
  },

  async 'a draining owner can add to its fenced queue'(site) {
    const drained = site.journal
      .runs()
      .filter(({ kind, outcome }) => kind.startsWith('partition-') && outcome);
    assert.equal(await site.queue('imports').getWaitingCount(), drained.length);
  },
};
