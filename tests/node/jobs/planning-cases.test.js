'use strict';
// Runs the cases that tests/jobs/README.md describes.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { setImmediate: nextTurn } = require('node:timers/promises');
const { Period, ScheduleTable, TickPlanner } = require('../../../bindings/node/internal.js');
const { SCHEDULER } = require('../../../bindings/node/jobs/once.js');
const { OFFER_JOBS } = require('../../../bindings/node/jobs/run-now.js');
const { GRACE_EXTENSION } = require('../../../bindings/node/jobs/schedule/lateness.js');
const table = require('../../jobs/cases.json');

function fakeElection({ record, hasElder, extension = 0 }, schedule) {
  return {
    id: 'self',
    leader: null,
    asked: [],
    isLeader() {
      return this.leader?.id === this.id;
    },
    members: () => (hasElder ? ['other', 'self'] : ['self']).map((id) => ({ id, candidate: true })),
    jobs: async () => (record ? [{ job: 'job', schedule, ...record }] : []),
    async runOnce(_job, tick, _fn, { next, [SCHEDULER]: { mode } }) {
      this.asked.push(
        `${mode} ${tick}${mode === 'manual' || next === tick + table.period ? '' : ` next ${next}`}`,
      );
    },
    [OFFER_JOBS]() {},
    [GRACE_EXTENSION]: () => extension,
  };
}

for (const each of table.cases)
  it(each.name, async (t) => {
    let now = table.start;
    let wake;
    t.mock.method(Date, 'now', () => now);
    t.mock.method(globalThis, 'setTimeout', (callback) => {
      wake = callback;
      return 0;
    });
    const period = new Period(table.period, 0);
    const election = fakeElection(each, period.schedule);
    const job = { name: 'job', calendar: () => period, refused: assert.ifError };
    const policy = { overlap: 'allow', ...each.options };
    const planner = new TickPlanner(new ScheduleTable(election), job, policy);
    planner.restart(period.start((due) => planner.fire(period, due)));
    for (const [term, { at, leader, runTick, asks }] of each.steps.entries()) {
      now = at;
      if (leader) election.leader = { id: leader, term };
      wake();
      if (leader) planner.announce();
      if (runTick)
        planner
          .runManually(undefined, () => {}, runTick)
          .catch(({ code }) => election.asked.push(code));
      await nextTurn();
      const asked = election.asked.splice(0);
      const found = asks.count ? { count: asked.length, first: asked[0] } : asked;
      assert.deepEqual({ at, asks: found }, { at, asks: (each.difference && asks.node) || asks });
    }
  });
