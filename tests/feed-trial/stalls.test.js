'use strict';
// The judge on made-up stalls: silence is noticed, and no other problem excuses it.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { LIMIT_MS, RESUMING_MS, Stalls } = require('./stalls.js');

/** The queue has had one job of two since the time 0. */
function stalled() {
  const stalls = new Stalls('events');
  stalls.observe(0, 1, 2);
  return stalls;
}

function judged(problems, lengthAfterwards = 1) {
  const stalls = stalled();
  stalls.checked(LIMIT_MS, problems);
  stalls.observe(LIMIT_MS + RESUMING_MS - 1, 1, 3);
  stalls.observe(LIMIT_MS + RESUMING_MS, lengthAfterwards, 3);
  return [stalls.named.length, stalls.unnamed.length];
}

it('a check is due once events have waited for the documented time', () => {
  assert.equal(stalled().observe(LIMIT_MS - 1, 1, 2), false);
  assert.equal(stalled().observe(LIMIT_MS, 1, 2), true);
  assert.equal(stalled().observe(LIMIT_MS, NaN, 2), true);
});

it('a slow feed and an idle one need no check', () => {
  assert.equal(stalled().observe(LIMIT_MS, 2, 9), false);
  assert.equal(stalled().observe(LIMIT_MS, 1, 1), false);
});

it('a check has to name the feed or the store', () => {
  assert.deepEqual(judged([{ kind: 'feed-hung', name: 'events' }]), [1, 0]);
  assert.deepEqual(judged([{ kind: 'store-unreachable', name: 'shop' }]), [1, 0]);
  assert.deepEqual(judged([]), [0, 1]);
  assert.deepEqual(judged([{ kind: 'feed-hung', name: 'refunds' }]), [0, 1]);
  assert.deepEqual(judged([{ kind: 'no-leader', name: 'shop' }]), [0, 1]);
  assert.deepEqual(judged([{ kind: 'store-lost-data', name: 'events' }]), [0, 1]);
});

it('a check just before the feed resumes is not judged', () => {
  assert.deepEqual(judged([], 2), [0, 0]);
});

it('the time begins anew with a remedy', () => {
  const stalls = stalled();
  stalls.remedied();
  stalls.checked(LIMIT_MS, []);
  assert.equal(stalls.observe(2 * LIMIT_MS, 1, 2), false);
  assert.equal(stalls.observe(3 * LIMIT_MS, 1, 2), true);
  assert.deepEqual(stalls.unnamed, []);
});
