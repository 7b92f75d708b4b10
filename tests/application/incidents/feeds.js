'use strict';

const assert = require('node:assert/strict');
const { setTimeout: sleep } = require('node:timers/promises');

module.exports = {
  async 'feed-failing: an event is malformed'({ begin, events, site }) {
    const reviews = events('reviews');
    reviews.startWorker();
    await reviews.append();
    await reviews.delivered();
    const incident = await begin('reviews');
    await site.redis.command('XADD', 'reviews', '*', 'n', '{');
    await reviews.append(2);

    const problem = await incident.named('feed-failing', 'reviews', 30);
    assert.match(problem.message, /JSON.*skip this event/);
    await incident.remedy(problem);
    await incident.cleared();
    await reviews.delivered();
  },

  async 'feed-hung: a request of the source is never answered'({ begin, events, supplier }) {
    const parcels = events('parcels');
    parcels.startWorker();
    await parcels.delivered(2);
    const incident = await begin('parcels');
    const { key } = await supplier.hangOnce('parcels');

    await incident.remedy(await incident.named('feed-hung', 'parcels', 30));
    await incident.cleared();
    await parcels.delivered(Number(key) + 1);
  },

  async 'feed-full: the queue has no worker'({ begin, events }) {
    const labels = events('labels');
    const incident = await begin('labels');
    await labels.append(10);

    // The first job was due a moment before the queue was full, so its message can come first.
    const problem = await incident.named('feed-full', 'labels', 300, {
      says: /Start or add workers/,
    });
    assert.match(await incident.remedy(problem), /labels\s+full/);
    labels.startWorker();
    await incident.cleared();
    await labels.delivered();
  },

  async 'feed-full: no worker takes the few jobs that are due'({ begin, events }) {
    const receipts = events('receipts');
    const incident = await begin('receipts');
    await receipts.append(2);

    const problem = await incident.named('feed-full', 'receipts', 300);
    assert.match(await incident.remedy(problem), /receipts\s+running/);
    assert.match(problem.message, /no worker has taken or run any/);
    receipts.startWorker();
    await incident.cleared();
    await receipts.delivered();
  },

  async 'feed-behind: the source is slower than its events'({ begin, events, supplier }) {
    const prices = events('prices');
    prices.startWorker();
    const incident = await begin('prices');
    supplier.faults.set('prices', () => sleep(10_000, 200));
    await prices.append(60);

    const problem = await incident.named('feed-behind', 'prices', 300);
    assert.match(await incident.remedy(problem), /prices\s+behind/);
    supplier.faults.delete('prices');
    await incident.cleared();
    assert.match(await incident.remedy(problem), /prices\s+running/);
    await prices.delivered();
  },

  async 'no problem: a feed was removed'({ begin, site, tell }) {
    const incident = await begin('coupons');
    await tell('DELETE /office/coupons/feed');

    await incident.shows('check', /^no problems\nremoved-feed: coupons$/m);
    await incident.remedy({
      remedy: `interrex purge coupons.feed.coupons --url ${site.redis.url}`,
    });
    await incident.shows('check', /^no problems\n$/);
    await incident.cleared();
  },
};
