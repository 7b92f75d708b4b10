'use strict';
// The programs in examples/node run as they stand.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { onMedium } = require('../support/media.js');
const { runFile } = require('../support/child.js');

onMedium('local', (place) => {
  it('leader.js works, and a second one takes over', async (t) => {
    const environment = { INTERREX_URL: place.url };
    const first = runFile(t, 'examples/node/leader.js', environment);
    await first.line('leading, term');
    await first.line('the singular work');
    const second = runFile(t, 'examples/node/leader.js', environment);
    await second.line(''); // it knows who leads
    assert.ok(!second.lines.some((line) => line.startsWith('leading')));
    first.kill('SIGTERM');
    const { signal } = await first.ended();
    // Windows has no SIGTERM to drain on, so the process just ends.
    if (process.platform !== 'win32') {
      assert.equal(signal, 'SIGTERM');
      assert.ok(first.lines.includes('no longer the leader: stopped'));
    }
    await second.line('leading, term');
  });

  it('lead.mjs does its job', async (t) => {
    const child = runFile(t, 'examples/node/lead.mjs', { INTERREX_URL: place.url });
    assert.equal(await child.line('the sum is'), '55');
    assert.equal((await child.ended()).code, 0);
  });
});
