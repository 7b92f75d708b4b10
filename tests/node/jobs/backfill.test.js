'use strict';
// Many ticks of one job, asked for at once.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { freshName, leading } = require('../support/elections.js');

const ticks = Array.from({ length: 3000 }, (_, index) => index + 1);

for (const retry of [false, true]) {
  it(`a backfill ${retry ? 'with' : 'without'} retry runs in order, under one leadership`, async (t) => {
    const election = await leading(t, { name: freshName(), url: 'memory:' });
    const { term } = election;
    const ran = [];
    const work = ({ tick }) => ran.push(tick);
    await Promise.all(ticks.map((tick) => election.runOnce('export', tick, work, { retry })));
    assert.deepEqual(ran, ticks);
    assert.equal(election.term, term);
  });
}
