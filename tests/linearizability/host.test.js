'use strict';
// The published value of a host: election is linearizable under faults. INTERREX_SEEDS is the number of runs of each kind.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { check } = require('./check.js');
const { record } = require('./faults.js');

const SEEDS = Number(process.env.INTERREX_SEEDS ?? 20);

describe('histories', { concurrency: 8 }, () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    for (const saves of [true, false]) {
      const name = `seed ${seed} ${saves ? 'with' : 'without'} saved state`;
      it(name, async (t) => {
        const { history, error, endedEarly } = await record({ seed, saves });
        const { status, verdict } = check(name, history);
        assert.equal(status, 0, verdict);
        assert.ifError(error);
        const leaders = history.filter(({ kind }) => kind === 'inherit').length;
        assert.ok(leaders > 1 || endedEarly, 'the faults caused no failover');
        t.diagnostic(
          `${verdict}, ${leaders} leaders${endedEarly ? ', until a warning of loss' : ''}`,
        );
      });
    }
  }
});
