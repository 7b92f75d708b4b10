'use strict';
// Incidents of the whole shop, which run one at a time.

const assert = require('node:assert/strict');
const { until } = require('../support/instance.js');
const { FEATURES } = require('../support/on-call.js');

async function commitsAgain(site, kind) {
  const { length } = await site.effects(kind);
  const hasCommitted = async () => (await site.effects(kind)).length > length;
  await until(hasCommitted, `"${kind}" commits`, { pauseMs: 2000 });
}

async function shopWorks(site) {
  const kinds = Object.values(FEATURES).flatMap(({ recurring = [] }) => recurring);
  await Promise.all(kinds.map((kind) => commitsAgain(site, kind)));
  await FEATURES.feeds.clients[0](site);
  await FEATURES.feeds.finish();
}

module.exports = {
  async 'store-unreachable: Redis is down'({ begin, site }) {
    const incident = await begin('shop');
    await site.redis.kill();
    let problem;
    try {
      problem = await incident.named('store-unreachable', 'shop', 0);
      assert.match(await incident.remedy(problem, [69]), /refused/i);
    } finally {
      await site.redis.run();
    }
    await incident.remedy(problem);
    await incident.cleared();
    await shopWorks(site);
  },

  async 'job-overdue: the replicas with a job crash'({ begin, site, supplier, tell }) {
    await tell(`POST /office/stock/jobs/recount?cron=${encodeURIComponent('* * * * * *')}`);
    await supplier.next('recount');
    const incident = await begin('stock');
    await Promise.all(site.serving.map((replica) => site.kill(replica)));
    await site.start();
    incident.causedAt(Number(supplier.accepted('recount').at(-1).key) + 1000);

    const problem = await incident.named('job-overdue', 'recount', 120, {
      beside: ['job-missed', 'job-failed'],
    });
    assert.match(problem.message, /no instance schedules it/);
    await incident.remedy(problem);
    await incident.cleared();
    await supplier.next('stock');
  },

  async 'no-leader: every replica has stopped'({ begin, site }) {
    const incident = await begin('shop');
    await Promise.all(site.serving.map((replica) => site.retire(replica)));

    const problem = await incident.named('no-leader', 'shop', 30, { beside: ['feed-unowned'] });
    assert.doesNotMatch(await incident.remedy(problem, [1]), /replica/);
    assert.match(problem.message, /start or restart a candidate/);
    await site.start();
    await incident.cleared();
    await shopWorks(site);
  },
};
