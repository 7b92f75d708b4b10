'use strict';
// A Nest application under Windows Node.js shares an election and a fenced queue with one on Linux.

const assert = require('node:assert/strict');
const { after, before, it } = require('node:test');
const { startPostgres } = require('../../node/support/postgres.js');
const { startRedis } = require('../../node/support/redis.js');
const { startInstance } = require('./instances.js');

let redis;
let postgres;
let elections = 0;
before(
  async () => ([redis, postgres] = await Promise.all([startRedis({ tls: true }), startPostgres()])),
);
after(() => Promise.all([redis.stop(), postgres.stop()]));

const BACKENDS = {
  Redis: () => redis.url,
  'Redis over TLS': () => `${redis.tlsUrl}?ssl_ca_certs=${redis.file('ca.pem')}`,
  PostgreSQL: () => postgres.url,
};

function cluster(t, url) {
  const name = `invoices-${++elections}`;
  return async (platform) => {
    const instance = await startInstance(platform, { redisUrl: redis.url, url, name });
    t.after(() => instance.kill());
    const ready = await instance.next('ready');
    assert.equal(ready.platform, platform);
    if (platform === 'win32') assert.match(ready.addon, /@interrex\\win32-x64\\interrex\.node$/);
    return instance;
  };
}

/** Who wrote to the queue, in order, with each run of jobs from one term counted once. */
async function writers(instance) {
  const jobs = (await instance.ask('jobs')).sort((a, b) => a.id - b.id);
  const runs = jobs.filter((job, index) => job.term !== jobs[index - 1]?.term);
  runs.slice(1).forEach((run, index) => assert.ok(run.term > runs[index].term, 'a stale write'));
  // A leader that a busy machine stalls may be elected again, in a new term.
  return runs.map((run) => run.platform).filter((name, index, all) => name !== all[index - 1]);
}

for (const [backend, url] of Object.entries(BACKENDS)) {
  it(`on ${backend}, each takes over when the other is killed`, async (t) => {
    const start = cluster(t, url());
    const first = await start('win32');
    await first.next('added');
    const second = await start('linux');
    assert.equal(await second.ask('add'), 'NOT_LEADER');
    await first.kill();
    await second.next('added');

    const third = await start('win32');
    assert.equal(await third.ask('add'), 'NOT_LEADER');
    await second.kill();
    await third.next('added');
    assert.deepEqual(await writers(third), ['win32', 'linux', 'win32']);
  });
}

it('Ctrl-C on Windows shuts the application down and hands over', async (t) => {
  const start = cluster(t, redis.url);
  const windows = await start('win32');
  await windows.next('added');
  const linux = await start('linux');
  windows.child.kill('SIGINT'); // Wine delivers it as CTRL_C_EVENT
  assert.equal((await windows.next('shutdown')).signal, 'SIGINT');
  await Promise.all([windows.gone, linux.next('added')]);
  assert.deepEqual(await writers(linux), ['win32', 'linux']);
});

it('a Windows leader that was frozen adds nothing after its successor', async (t) => {
  const start = cluster(t, redis.url);
  const windows = await start('win32');
  await windows.next('added');
  const linux = await start('linux');
  windows.child.kill('SIGSTOP');
  await linux.next('added');
  const late = windows.ask('add');
  windows.child.kill('SIGCONT');
  assert.equal(await late, 'NOT_LEADER');
  assert.deepEqual(await writers(linux), ['win32', 'linux']);
});
