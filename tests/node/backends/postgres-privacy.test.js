'use strict';
// PostgreSQL lets any role listen on any channel, so only channels with secret names may carry what members say.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { Client } = require('pg');
const { acquainted, freshName, leading, started, until } = require('../support/elections.js');
const { withServer } = require('../support/postgres.js');
const { startProxy } = require('../support/proxy.js');

describe('a role without privileges', () => {
  const place = withServer({ fsync: false });

  it('learns no message, and no channel that carries any', async (t) => {
    const { server } = place;
    const proxy = await startProxy(t, server.port);
    let sent = '';
    proxy.watch((data) => (sent += data));
    const options = { name: freshName(), url: server.url.replace(server.port, proxy.port) };
    const leader = await leading(t, options);
    const standby = await started(t, { ...options, url: server.url });
    await acquainted(leader, standby);

    await server.say('CREATE ROLE stranger LOGIN');
    const stranger = new Client({
      host: '127.0.0.1',
      port: server.port,
      user: 'stranger',
      database: 'postgres',
    });
    await stranger.connect();
    t.after(() => stranger.end());
    const overheard = [];
    stranger.on('notification', ({ payload }) => overheard.push(Buffer.from(payload, 'base64')));
    // It can compute this name from the election's.
    await stranger.query(/LISTEN "interrex:\d+:\w+"/.exec(sent)[0]);
    const processes = await server.say(
      "SELECT split_part(m.value, ' ', 2) FROM interrex_ledger, jsonb_each_text(members) m",
    );

    const heard = [];
    for (const member of [leader, standby]) member.on('message', ({ data }) => heard.push(data));
    leader.handle('echo', (payload) => payload);
    await leader.send('all', 'secret 1');
    await leader.send('followers', 'secret 2');
    await standby.send('followers', 'secret for nobody');
    await standby.send('all', 'secret 3');
    assert.equal(await standby.ask('echo', 'secret 4'), 'secret 4');
    await until(() => heard.length === 3, 'the members have their messages');
    assert.deepEqual(heard.sort(), ['secret 1', 'secret 2', 'secret 3']);
    await leader.resign();
    await until(() => overheard.some((it) => it.length > 0), 'the end of the term is broadcast');

    const all = Buffer.concat(overheard);
    assert.ok(!all.includes('secret'));
    for (const id of processes.split('\n')) assert.ok(!all.includes(Buffer.from(id, 'hex')));
  });
});
