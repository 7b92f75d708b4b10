'use strict';
// In a large election on Redis, a distant standby fetches the member list only when it is asked for.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { freshName, open } = require('../support/elections.js');
const { startRedis } = require('../support/redis.js');

it('knows the leader and its metadata without the list, and lists everybody on demand', async (t) => {
  const server = await startRedis();
  const options = { name: freshName(), url: server.url, heartbeat: 30_000, timeout: 300_000 };
  const members = [];
  try {
    // Only elections with the same maxMembers share a connection and a table.
    for (let n = 0; n < 40; n++) {
      members.push(open(t, { ...options, maxMembers: 100 + n, meta: { n } }));
      await members[n].removeAllListeners('members').start();
      await members[0].whenLeader();
    }
  } finally {
    t.after(() => server.stop());
  }
  const last = members.at(-1);
  assert.deepEqual(last.leader.meta, { n: 0 });

  await server.command('CONFIG', 'RESETSTAT');
  assert.deepEqual(
    last.members().map((member) => member.meta.n),
    members.map((_, n) => n),
  );
  assert.match(await server.command('INFO', 'commandstats'), /cmdstat_hgetall:calls=1,/);
});
