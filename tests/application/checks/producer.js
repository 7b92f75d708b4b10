'use strict';
// A fenced view beside Observe, whose proxies bind a queue's methods to the queue itself.

const assert = require('node:assert/strict');
const { origin } = require('../../../bindings/node/bullmq.js');

exports.clients = [
  (site) => site.request('POST /emails/welcome'),
  (site) => site.request('POST /emails/remind'),
];

exports.afterwards = {
  async 'every replica adds to the queue, and only its leaders add through the view'(site) {
    const jobs = await site.queue('emails').getWaiting();
    jobs.sort((one, other) => one.id - other.id);
    const originsOf = (name) => jobs.filter((job) => job.name === name).map(origin);
    assert.deepEqual(new Set(originsOf('welcome')), new Set([null]));
    const terms = originsOf('remind').map(({ term }) => term);
    assert.ok(new Set(terms).size > 1);
    assert.deepEqual(
      terms,
      terms.toSorted((one, other) => one - other),
    );
  },
};
