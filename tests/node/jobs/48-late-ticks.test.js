'use strict';
// A call that comes when the job's record has moved on, as on an instance whose clock is slow.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { freshName, leading, started } = require('../support/elections.js');

for (const asker of ['leader', 'standby']) {
  it(`a ${asker} reports a tick that was passed over several runs ago, and no other`, async (t) => {
    const options = { name: freshName(), url: 'memory:' };
    const leader = await leading(t, options);
    const late = asker === 'leader' ? leader : await started(t, options);
    const missed = [];
    late.on('warning', ({ code, message }) => code === 'MISSED' && missed.push(message));
    const idle = async () => {};
    for (const tick of [10, 40, 50, 60, 70]) {
      assert.notEqual(await leader.runOnce('job', tick, idle), null);
      assert.equal(await late.runOnce('job', tick, idle), null);
    }
    for (const tick of [10, 20, 40, 50]) assert.equal(await late.runOnce('job', tick, idle), null);
    await late.stop();
    assert.equal(missed.length, 1, missed.join('\n'));
    assert.match(missed[0], /job "job": tick 20 was missed: a later tick was started first/);
  });
}
