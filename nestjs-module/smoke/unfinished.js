'use strict';
// A job and a lock that outlast a shutdown stay locked while their process lives, and no longer.
// It loads the Nest that is installed beside it, and takes the tests' helpers from the checkout that it is started in.

const assert = require('node:assert/strict');
const { fork } = require('node:child_process');
const { once } = require('node:events');
const path = require('node:path');
const { it } = require('node:test');
const { Election } = require('interrex');

// By default, a closed connection frees no lock.
const OPTIONS = { links: 'off', drainLimit: 50 };
const OVERLAP = { overlap: 'skip' };
const survived = () => process.send('survived');

/** How each application prepares for SIGTERM. All but the first survive it once. */
const ENDINGS = {
  hooks: (app) => app.enableShutdownHooks(),
  close: (app) => process.once('SIGTERM', (signal) => app.close(signal).then(survived)),
  listener(app) {
    app.enableShutdownHooks();
    process.once('SIGTERM', () => process.once('SIGTERM', survived));
  },
};

async function application({ url, name }) {
  const { NestFactory } = require('@nestjs/core');
  const { LeaderElectionModule, LeaderElectionService } = require('@interrex/nestjs');
  const module = LeaderElectionModule.forRoot({ ...OPTIONS, url, name });
  const app = await NestFactory.createApplicationContext(module, { logger: false });
  ENDINGS[name](app);
  process.on('message', () => process.kill(process.pid, 'SIGTERM'));
  const { election } = app.get(LeaderElectionService);
  await election.whenLeader();
  await election.lock('export');
  await election.runOnce('report', 1, () => new Promise(() => process.send('works')), OVERLAP);
}

async function check(t, name) {
  const { startRedis } = require(path.resolve('tests/node/support/redis.js'));
  const redis = await startRedis();
  const { url } = redis;
  const successor = new Election({ ...OPTIONS, url, name });
  const child = fork(__filename, [JSON.stringify({ url, name })]);
  const exit = once(child, 'exit');
  t.after(async () => {
    child.kill('SIGKILL');
    await successor.stop();
    await redis.stop();
  });
  await once(child, 'message');
  await successor.start();

  child.kill('SIGTERM');
  if (name !== 'hooks') {
    await once(child, 'message');
    assert.notEqual(await successor.lockHolder('export'), null);
    child.send('end');
  }
  assert.deepEqual(await exit, [null, 'SIGTERM']);
  assert.equal(await successor.lockHolder('export'), null);
  await successor.whenLeader();
  assert.deepEqual(await successor.runOnce('report', 2, () => 'ran', OVERLAP), { value: 'ran' });
}

if (process.send) application(JSON.parse(process.argv[2]));
else for (const name in ENDINGS) it(name, { timeout: 120_000 }, (t) => check(t, name));
