'use strict';
// How elections and leaderships show themselves to people and logs: what they are now, and never a credential.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { inspect } = require('node:util');
const { Election } = require('interrex');
const { Candidate } = require('interrex/compat/node-raft-redis');
const { freshName, leading, open } = require('../support/elections.js');
const { onEveryMedium } = require('../support/media.js');

onEveryMedium((place) => {
  it('an election and its leadership say what they are', async (t) => {
    const name = freshName();
    const election = await leading(t, { name, url: place.url, label: 'shown' });
    const leadership = await election.whenLeader();
    const { id, term, token, guarantee } = election;
    assert.deepEqual(JSON.parse(JSON.stringify(election)), {
      ...{ name, connected: true, role: 'leader', id, term, token, guarantee },
      leader: { id, label: 'shown', term, meta: null },
    });
    assert.match(
      inspect(election),
      new RegExp(
        `^Election {\\s+name: '${name}',\\s+connected: true,\\s+role: 'leader',\\s+id: '${id}',[^_#]*}$`,
      ),
    );
    assert.match(inspect({ election }, { depth: 0 }), /\[Election\]/);
    assert.deepEqual(JSON.parse(JSON.stringify({ leadership })).leadership.token, token);
    assert.equal(leadership.toJSON().state, 'leading');
    assert.match(inspect(leadership), /^Leadership {\s+term: \d+,[^_#]*state: 'leading'/);
    await election.stop();
    assert.equal(leadership.toJSON().state, 'over');
    assert.equal(election.toJSON().role, 'stopped');
  });
});

it('never a credential', () => {
  const meta = { key: 's3cret' };
  for (const shown of [
    new Election({ name: 'shown', url: 'redis://someone:s3cret@localhost' }),
    new Election({ name: 'shown', redis: { username: 'someone', password: 's3cret' }, meta }),
    new Election({ name: 'shown', url: 'postgres://someone@localhost/app?password=s3cret' }),
    new Candidate({ redis: { username: 'someone', password: 's3cret' } }),
  ]) {
    for (const text of [inspect(shown, { depth: 9, showHidden: true }), JSON.stringify(shown)])
      assert.ok(!/s3cret|someone/.test(text), text);
  }
});

it('what a subclass is called is what is shown', (t) => {
  class Billing extends Election {}
  assert.match(inspect(new Billing({ name: 'shown', url: 'memory:' })), /^Billing {/);
  assert.match(inspect(open(t, { name: 'shown', url: 'memory:' }), { colors: true }), /Election {/);
});

it('what only stands for an election is shown, too', async (t) => {
  const election = open(t, { name: 'shown', url: 'redis://someone:s3cret@localhost' });
  const leadership = await (await leading(t, { name: freshName(), url: 'memory:' })).whenLeader();
  for (const it of [election, leadership]) {
    for (const standIn of [new Proxy(it, {}), Object.create(it)]) {
      const text = inspect(standIn, { depth: 9 });
      assert.match(text, /Election|Leadership/);
      assert.doesNotMatch(text, /s3cret/);
    }
  }
});
