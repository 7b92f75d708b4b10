'use strict';
// The status page's data has no error message, lock key, label or metadata, unless the application asks for them.

const assert = require('node:assert/strict');
const { once } = require('node:events');
const { createServer } = require('node:http');
const { it } = require('node:test');
const { statusPage } = require('interrex/status');
const { leading, until } = require('../support/elections.js');

async function served(t, page) {
  const server = createServer(page).listen(0, '127.0.0.1');
  t.after(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return async () => {
    const url = `http://127.0.0.1:${server.address().port}`;
    const { body } = await fetch(url, { headers: { accept: 'text/event-stream' } });
    let text = '';
    for await (const chunk of body.pipeThrough(new TextDecoderStream())) {
      if (/^data: .*\n/m.test((text += chunk))) break;
    }
    return /^data: (.*)/m.exec(text)[1];
  };
}

it('shows problems and their commands by default, and details only on request', async (t) => {
  const meta = { 'secret-meta': 'amqp://app:hunter2@mq', broken: '\ud800' };
  const election = await leading(t, { name: 'shop', url: 'memory:', label: 'secret-label', meta });
  election.on('error', () => {});
  const error = new Error('secret-error at postgres://app:hunter2@db/app');
  error.name = 'secret-name';
  election.every('report', 1000, () => Promise.reject(error), { retry: false });
  election.poll('orders', 10, () => Promise.reject(error));
  const lock = await election.lock('secret-key https://app:hunter2@api/?token=hunter2');
  const plain = await served(t, statusPage(election));
  const detailed = await served(t, statusPage(election, { details: true }));
  const haveFailed = ({ problemCount, polls }) => problemCount === 1 && polls[0]?.lastFailure;
  await until(async () => haveFailed(JSON.parse(await plain())), 'both fail');

  const text = await plain();
  assert.doesNotMatch(text, /secret|hunter2/);
  const state = JSON.parse(text);
  assert.deepEqual([state.details, state.leader.id], [false, election.id]);
  assert.deepEqual(
    state.problems.map(({ kind, name }) => `${kind} ${name}`),
    ['job-failed report'],
  );
  assert.match(state.problems[0].remedy, /^interrex jobs .*--run report/);
  assert.deepEqual([state.lockCount, state.locks[0].key], [1, null]);

  const whole = await detailed();
  for (const part of ['error', 'name', 'key', 'label', 'meta']) {
    assert.match(whole, new RegExp(`secret-${part}`));
  }
  assert.doesNotMatch(whole, /hunter2/);
  assert.deepEqual(JSON.parse(whole).leader.meta, { ...meta, 'secret-meta': 'amqp://***@mq' });
  await lock.release();
});

it("refuses the text 'false' for details", async (t) => {
  const election = await leading(t, { name: 'typed', url: 'memory:' });
  assert.throws(() => statusPage(election, { details: 'false' }), { code: 'CONFIG' });
});
