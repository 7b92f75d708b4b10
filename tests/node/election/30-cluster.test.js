'use strict';
// A worker of node:cluster whose primary disconnects it ends, as it would with only a server.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { run } = require('../support/child.js');
const { freshName, started } = require('../support/elections.js');
const { onMedium } = require('../support/media.js');

// Nothing but a release, or the end of a presence, can explain a succession within a test.
const patient = { heartbeat: 1000, timeout: 60_000 };

/** A cluster of one worker, which SIGUSR2 disconnects. */
async function cluster(t, options, body) {
  const child = run(
    t,
    `const cluster = require('node:cluster');
     const fs = require('node:fs');
     const os = require('node:os');
     const path = require('node:path');
     const program = path.join(fs.mkdtempSync(path.join(os.tmpdir(), 'interrex-cluster-')), 'worker.js');
     fs.writeFileSync(program, settings.program);
     cluster.setupPrimary({ exec: program, execArgv: [] });
     const worker = cluster.fork();
     console.log('worker', worker.process.pid);
     worker.on('message', (line) => console.log(line));
     worker.on('exit', (code, signal) => {
       fs.rmSync(path.dirname(program), { recursive: true });
       console.log('worker ended', code, signal);
       process.exit();
     });
     process.on('SIGUSR2', () => worker.disconnect());`,
    {
      program: `
        const { Election } = require(${JSON.stringify(require.resolve('interrex'))});
        const election = new Election(${JSON.stringify(options)});
        require('node:net').createServer().listen(0);
        election.start();
        ${body}`,
    },
  );
  const pid = Number(await child.line('worker'));
  t.after(() => {
    if (!child.lines.some((line) => line.startsWith('worker ended'))) process.kill(pid, 'SIGKILL');
  });
  return child;
}

onMedium('redis', (place) => {
  it('its election stops, and is succeeded at once', async (t) => {
    const options = { ...patient, name: freshName(), url: place.url };
    const child = await cluster(
      t,
      options,
      `election.on('elected', () => process.send('leading'));`,
    );
    await child.line('leading');
    const mine = await started(t, options);
    assert.equal(mine.isLeader(), false);
    child.kill('SIGUSR2');
    assert.equal(await child.line('worker ended'), '0 null');
    await mine.whenLeader();
  });

  it('work that still runs is finished, under a leadership that holds', async (t) => {
    const options = { ...patient, name: freshName(), url: place.url };
    const child = await cluster(
      t,
      options,
      `election.lead(async (leadership) => {
         process.send('leading');
         await new Promise((resolve) => process.once('disconnect', resolve));
         await new Promise((resolve) => setTimeout(resolve, 500));
         if (!leadership.check() || !leadership.draining.aborted) process.exitCode = 7;
       }).then(() => process.exitCode ??= 5);`,
    );
    await child.line('leading');
    child.kill('SIGUSR2');
    assert.equal(await child.line('worker ended'), '5 null');
  });
});
