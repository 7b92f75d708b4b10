'use strict';
// The defaults of every(), where tests/effects/jobs.json cannot show them: refusals, test doubles and a backend without locks.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { inspect } = require('node:util');
const { Election } = require('interrex');
const { TestElection } = require('interrex/testing');
const { freshName, until } = require('../support/elections.js');

const PERIOD = 50;
const transport = { send() {}, persist() {}, restore() {} };
const MEMBERS = {
  'an election': () => new Election({ name: freshName(), url: 'memory:', timeout: 10_000 }),
  'a test election': () => new TestElection(),
  'a backend without locks': () =>
    new Election({ name: freshName(), url: 'host:a?self=a', transport }),
};

for (const [kind, create] of Object.entries(MEMBERS)) {
  it(`${kind}: a job must say whether it may be repeated`, () => {
    const election = create();
    const add = (options) => () => election.every('bill', PERIOD, assert.fail, options);
    const refusal = (message) => ({ name: 'TypeError', code: 'ERR_INVALID_ARG_VALUE', message });
    for (const options of [undefined, {}, { retry: undefined }, { catchUp: true, overlap: 'wait' }])
      assert.throws(add(options), refusal(/"bill".* retry: true .* retry: false /));
    for (const retry of [false, 'false'])
      assert.throws(add({ attempts: 2, retry }), refusal(/"bill".*retry: false forbids/));
    for (const options of [{ retry: 'false' }, { attempts: 2 }, { attempts: 2, retry: true }])
      add(options)().stop();
  });

  for (const options of [{ retry: false }, { retry: true }, { retry: false, timeLimit: Infinity }])
    it(`${kind}: ticks wait for a slow run, with ${inspect(options)}`, async (t) => {
      const [election, steps, reports] = [create(), [], []];
      t.after(() => election.stop());
      for (const event of ['warning', 'error'])
        election.on(event, ({ code }) => reports.push(code));
      await election.start();
      await (election.elect?.() ?? election.whenLeader());
      const work = async ({ tick, signal }) => {
        if (steps.push(tick) === 1) await sleep(4 * PERIOD, null, { signal });
        steps.push(tick);
      };
      election.every('bill', PERIOD, work, options);
      await until(() => steps.length >= 10);
      const expected = [0, 0, 1, 1, 2, 2, 3, 3, 4, 4].map((n) => steps[0] + n * PERIOD);
      assert.deepEqual(steps.slice(0, 10), expected);
      assert.deepEqual(reports, kind.includes('without locks') ? ['UNSUPPORTED'] : []);
    });
}
