'use strict';
// A leader whose subscription stays open but delivers nothing, while its other connection works.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { freshName, leading, namesOf, started, until } = require('../support/elections.js');
const { onMedia } = require('../support/media.js');
const { startProxy } = require('../support/proxy.js');
const { oneOf } = require('../support/share.js');

/** @param {{ url: string, server: { port: number } }} place */
function cases(place) {
  for (const profile of ['fast', 'steady']) {
    it(`a ${profile} leader reconnects, and answers the call that waits`, async (t) => {
      const afterMembers = {
        after: (/** @type {() => void} */ close) => t.signal.addEventListener('abort', close),
      };
      const proxy = await startProxy(afterMembers, place.server.port);
      const url = place.url.replace(`:${place.server.port}`, `:${proxy.port}`);
      const name = freshName();
      const leader = await leading(t, { name, url, profile });
      const caller = await started(t, { name, url: place.url, candidate: false });
      let warnings = '';
      leader.on('warning', (warning) => (warnings += warning.message));
      leader.handle('greet', () => 'hello');
      assert.equal(await caller.ask('greet'), 'hello');

      proxy.jamSubscriptions();
      const waiting = caller.ask('greet', null, { timeout: 60_000 });
      assert.equal(await waiting, 'hello');
      assert.match(warnings, /delivers no messages/);
      if (profile === 'steady') assert.deepEqual(namesOf(leader, 'defeated'), []);
    });
  }

  it('a leader to which nobody talks keeps its subscription', async (t) => {
    const leader = await leading(t, { name: freshName(), url: place.url, namespace: 'quiet' });
    await until(() => leader.metrics().renewals > 60, 'three timeouts have passed');
    assert.deepEqual(namesOf(leader, 'warning', 'defeated'), []);
    assert.equal(leader.metrics().messagesSent, 0);
  });
}

onMedia(oneOf(['redis', 'postgres']), cases, 3);
