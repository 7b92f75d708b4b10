'use strict';
// Incidents of the service in docs/start/production.md. Each has its own instance and its own Redis.

const assert = require('node:assert/strict');

module.exports = {
  async 'feed-stopped: an unread order is trimmed'({ begin, startBilling }) {
    const billing = await startBilling('trimmed', { persists: true, password: 'made-up' });
    const incident = await begin('billing', billing);
    await billing.redis.command('XADD', 'orders', 'MAXLEN', '0', '*', 'n', 'lost');
    await billing.orders.append(2);

    const problem = await incident.named('feed-stopped', 'orders', 0);
    assert.doesNotMatch(JSON.stringify(problem), /made-up/);
    await incident.remedy(problem);
    await incident.cleared();
    await billing.works();
  },

  async 'feed-unowned: the only instance is killed'({ begin, startBilling }) {
    const billing = await startBilling('killed', { persists: true });
    const incident = await begin('billing', billing);
    await billing.retire(billing.serving[0], 'SIGKILL');
    await billing.orders.append(2);

    const problem = await incident.named('feed-unowned', 'orders', 30, { beside: ['no-leader'] });
    await incident.remedy(problem, [0, 1]); // the killed member may still be listed
    assert.match(problem.message, /Start one that has it/);
    await billing.start();
    await incident.cleared();
    await billing.works();
  },

  async 'work-failing: the event loop of a standby is blocked'({ begin, site, startBilling }) {
    const billing = await startBilling('blocked', { persists: true });
    await billing.start();
    const [leader, standby] = billing.serving;
    const incident = await begin('billing', billing);
    const { body: label } = await site.request('POST /hang', standby);

    const inMetric = (await incident.idOf(label)).slice(0, 8);
    const problem = await incident.named('work-failing', label, 60, {
      members: [leader],
      inMetric,
    });
    assert.ok((await incident.remedy(problem)).includes(label));
    assert.match(problem.message, /Restart that process/);
    await billing.retire(standby, 'SIGKILL');
    await billing.start();
    await incident.cleared();
    await billing.works();
  },

  async 'store-lost-data: Redis restarts without persistence'({ begin, startBilling }) {
    const billing = await startBilling('emptied', { persists: false });
    const { redis, orders } = billing;
    const incident = await begin('billing', billing);
    await orders.stopWorker();
    await redis.kill();
    await redis.run();
    orders.startWorker();

    const beside = ['store-lost-data', 'feed-stopped'];
    const problem = await incident.named('store-lost-data', 'billing', 15, { beside });
    assert.match(await incident.remedy(problem), /appendonly to yes/);
    await redis.command('CONFIG', 'SET', 'appendonly', 'yes');
    await orders.append();
    await incident.remedy(await incident.named('feed-stopped', 'orders', 0, { beside }));
    // The stream was in that Redis too, which the feed finds out once it has a position again.
    await incident.shows('feeds', /was deleted or replaced/);
    await incident.remedy(await incident.named('feed-stopped', 'orders', 0, { beside }));
    await billing.works();
    await incident.cleared(300);
  },
};
