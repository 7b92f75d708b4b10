'use strict';
// runCoordinator() refuses a node-cron that lacks an undocumented field, instead of running with a weaker guarantee.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const cron = require('node-cron');
const { Election } = require('interrex');
const { runCoordinator } = require('interrex/node-cron');

const coordinate = () => runCoordinator(new Election({ name: 'billing', url: 'memory:' }));

it('the check leaves no task behind, and accepts a mock', (t) => {
  coordinate();
  assert.equal(cron.getTasks().size, 0);
  t.mock.method(cron, 'createTask', () => ({ start() {} }));
  coordinate();
});

for (const field of [
  'runner',
  'timeMatcher',
  'emitter',
  'noOverlap',
  'onMatch',
  'forkProcess',
  'inFlight',
]) {
  it(`a task without ${field} is refused`, (t) => {
    const { createTask } = cron;
    t.mock.method(cron, 'createTask', (...args) => {
      const task = createTask(...args);
      delete task.runner?.[field];
      delete task[field];
      return task;
    });
    const message = new RegExp(`${field}. This is node-cron 4[\\d.]+, and versions .* are tested`);
    assert.throws(coordinate, { code: 'CONFIG', message });
  });
}
