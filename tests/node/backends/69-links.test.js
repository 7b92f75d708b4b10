'use strict';
// A standby finds the leader on its own host by a link, which each system provides in its own way.

const { it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { run } = require('../support/child.js');
const { freshName, started, until } = require('../support/elections.js');
const { startRedis } = require('../support/redis.js');

/** A leader in another process and a standby in this one, on a server of their own. */
async function pair(t, links) {
  const server = await startRedis();
  const options = {
    name: freshName(),
    url: server.url,
    profile: 'fast',
    links,
    probe: 5,
    timeout: 60_000,
  };
  const leader = run(
    t,
    `new (require('interrex').Election)(settings).on('elected', () => console.log('elected')).start();`,
    options,
  );
  try {
    await leader.line('elected');
    return { server, leader, standby: await started(t, options) };
  } finally {
    t.after(() => server.stop());
  }
}

/** How often the standby asks for the leader's presence in half a second. */
async function polls({ server }) {
  await server.command('CONFIG', 'RESETSTAT');
  await sleep(500);
  const statistics = await server.command('INFO', 'commandstats');
  return Number(/cmdstat_pubsub\|numsub:calls=(\d+)/.exec(statistics)?.[1] ?? 0);
}

it('a linked standby polls far less, and takes over when the leader is killed', async (t) => {
  const [linked, unlinked] = await Promise.all([pair(t, 'host'), pair(t, 'off')]);
  await until(async () => {
    const [few, many] = await Promise.all([polls(linked), polls(unlinked)]);
    return few > 0 && few * 5 < many;
  }, 'the linked standby polls less');
  linked.leader.kill('SIGKILL');
  await until(() => linked.standby.isLeader(), 'the standby leads');
});
