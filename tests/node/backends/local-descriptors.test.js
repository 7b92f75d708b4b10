'use strict';
// What a stopped election keeps of local:. It has no close(), so it may be long before it is collected.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { after, it } = require('node:test');
const { run } = require('../support/child.js');
const { freshName, started, until } = require('../support/elections.js');

const url = `local://${fs.mkdtempSync(path.join(os.tmpdir(), 'irx-'))}`;
after(() => fs.rmSync(new URL(url).pathname, { recursive: true, force: true }));
const LINUX = { skip: process.platform !== 'linux' };
const isPortable = /\bportable\b/.test(process.env.INTERREX_ADDON ?? ''); // that build has no inotify
const HELD = ['/irx-', 'socket:', ...(isPortable ? [] : ['inotify'])];

/** The open directories and files of elections, inotify instances, and sockets. */
function descriptors() {
  const targets = fs.readdirSync('/proc/self/fd').flatMap((fd) => {
    try {
      return Number(fd) > 2 ? fs.readlinkSync(`/proc/self/fd/${fd}`) : [];
    } catch {
      return []; // it was closed after the listing
    }
  });
  return targets.filter((target) => /\/irx-|inotify|^socket:/.test(target));
}

it('a stopped election holds no directory, watch or socket, and starts again', LINUX, async (t) => {
  const options = { name: freshName(), url, timeout: 300_000 };
  const leader = run(
    t,
    `const election = new (require('interrex').Election)(settings);
     election.on('elected', () => console.log('elected'));
     election.on('message', ({ data }) => election.publish(data));
     election.start();`,
    options,
  );
  await leader.line('elected');
  const before = descriptors();
  const election = await started(t, options);
  for (const round of ['first', 'second']) {
    await election.start();
    await until(() => election.leader, 'it knows the leader');
    await election.send('leader', round);
    await until(() => election.value === round, 'it sees the answer');
    for (const kind of HELD)
      assert.ok(descriptors().join().includes(kind), `${kind} in the ${round} round`);
    await election.stop();
    await until(
      () => descriptors().length === before.length,
      () => `it closes ${descriptors()}`,
    );
  }
});

it('messages that a paused process has yet to read outlast the stop', LINUX, async (t) => {
  const options = { name: freshName(), url, timeout: 300_000 };
  const count = 100; // more than a socket's buffer takes
  const leader = run(
    t,
    `const election = new (require('interrex').Election)(settings.options);
     let received = 0;
     election.on('elected', () => console.log('elected'));
     election.on('message', () => ++received === settings.count && console.log('all'));
     election.start();`,
    { options, count },
  );
  await leader.line('elected');
  const before = descriptors();
  const election = await started(t, options);
  await until(() => election.leader, 'it knows the leader');
  leader.kill('SIGSTOP');
  for (let sent = 0; sent < count; sent++) await election.send('leader', 'x'.repeat(10_000));
  await election.stop();
  leader.kill('SIGCONT');
  await leader.line('all');
  await until(
    () => descriptors().length === before.length,
    () => `it closes ${descriptors()}`,
  );
});
