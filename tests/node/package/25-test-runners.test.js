'use strict';
// What test runners look at: handles that are still open, several copies of the library in one process, other contexts.

const assert = require('node:assert/strict');
const { createHook } = require('node:async_hooks');
const { it } = require('node:test');
const { Election } = require('interrex');
const { freshName, leading, started, until } = require('../support/elections.js');
const { run } = require('../support/child.js');
const { onEveryMedium, onMedium } = require('../support/media.js');
const { itInFull } = require('../support/share.js');

/** The library's own async resources that exist, as the hook of `jest --detectOpenHandles` counts them. */
function watchResources(t) {
  const open = new Set();
  const hook = createHook({
    init: (id, type) => /interrex/i.test(type) && open.add(id),
    destroy: (id) => open.delete(id),
  }).enable();
  t.after(() => hook.disable());
  return open;
}

onEveryMedium((place) => {
  it('a stopped election is no open handle, and can be started again', async (t) => {
    const open = watchResources(t);
    const name = freshName();
    const election = await leading(t, { name, url: place.url });
    assert.equal(open.size, 2, 'its events and the watch for SIGTERM');
    for (let i = 0; i < 3; i++) {
      await election.stop();
      await until(() => open.size === 0, 'nothing is open');
      await election.start();
      assert.equal(open.size, 2);
      await election.whenLeader();
    }
    const follower = await started(t, { name, url: place.url });
    await Promise.all([election.stop(), follower.stop()]);
    await until(() => open.size === 0, 'nothing is open');
  });
});

onMedium('memory', (place) => {
  it('one that was never started is none either', (t) => {
    const open = watchResources(t);
    const election = new Election({ name: freshName(), url: place.url });
    assert.equal(election.role, 'stopped');
    assert.equal(open.size, 0);
  });

  itInFull(
    'thousands that came and went leave little behind: V8 knows what they hold',
    async (t) => {
      const child = run(
        t,
        `const { Election } = require('interrex');
       (async () => {
         const before = process.memoryUsage.rss();
         for (let i = 0; i < 12_000; i++) {
           const election = new Election({ name: 'cycle-' + i, url: 'memory:' });
           await election.start();
           await election.stop();
         }
         console.log('grown by', process.memoryUsage.rss() - before);
       })();`,
      );
      const grown = Number(await child.line('grown by', 600_000)); // minutes under Wine
      assert.ok(grown < 200e6, `${Math.round(grown / 1e6)} MB`);
    },
  );

  it('a start that fails leaves no open handle', async (t) => {
    const open = watchResources(t);
    const election = new Election({
      name: freshName(),
      url: 'redis://127.0.0.1:1',
      startTimeout: 100,
    }).on('error', () => {});
    await assert.rejects(election.start(), { code: 'TIMEOUT' });
    await until(() => open.size === 0, 'nothing is open');
  });
});
