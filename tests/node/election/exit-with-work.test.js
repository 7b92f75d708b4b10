'use strict';
// An exit releases nothing while its work can still run in a worker thread, and everything after that.
// On etcd a presence outlives its process by the timeout, so only a release frees anything in time.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { it } = require('node:test');
const { freshName, started, until } = require('../support/elections.js');
const { onMedium } = require('../support/media.js');
const { run } = require('../support/child.js');

const patient = { heartbeat: 1000, timeout: 120_000 };

const WORKS = {
  lock: 'election.withLock("key", work)',
  job: 'election.every("key", 50, work, { overlap: "wait", retry: false })',
  attempt: 'election.runOnce("key", 1, work, { attempts: 1 })',
  leadership: 'election.lead(work)',
};
const ENDS = {
  'process.exit()': ['process.exit()', 0],
  'an uncaught error': ['throw new Error("uncaught")', 1],
  'a natural end': ['election.unref(), worker.unref()', 0],
};

/** Its last 'exit' listener stands for a slow one, and lasts until `leave`. */
async function exiting(t, options, kind, end, isInWorker) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'interrex-exit-'));
  t.after(() => fs.rmSync(folder, { recursive: true }));
  const file = path.join(folder, 'leave');
  const source = `
    const fs = require('node:fs');
    const { Worker } = require('node:worker_threads');
    const election = new (require('interrex').Election)(${JSON.stringify({ ...options, label: 'child', drainLimit: 3_600_000 })});
    const work = () => new Promise(() => {
      const worker = new Worker('setInterval(() => {}, 10)', { eval: true });
      worker.once('online', () => { ${end}; });
    });
    process.on('exit', () => {
      fs.writeSync(1, 'exiting\\n');
      while (!fs.existsSync(${JSON.stringify(file)})) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
    });
    election.start().then(() => election.whenLeader()).then(() => ${WORKS[kind]});`;
  const inWorker = 'new (require("node:worker_threads").Worker)(settings, { eval: true })';
  const child = isInWorker ? run(t, inWorker, source) : run(t, source);
  await child.line('exiting');
  return () => (fs.writeFileSync(file, ''), child.ended());
}

onMedium('etcd', (place) => {
  function check(kind, how, isInWorker = false) {
    const [end, status] = ENDS[how];
    it(`a ${kind} outlasts the listeners after ${how}${isInWorker ? ' in a worker' : ''}`, async (t) => {
      const options = { ...patient, name: freshName(), url: place.url };
      const leave = await exiting(t, options, kind, end, isInWorker);
      const heir = await started(t, options);
      const holder = async () =>
        (kind === 'leadership' ? heir.leader : await heir.lockHolder('key'))?.label;
      if (kind === 'lock') await until(() => heir.isLeader(), 'no work needs the leadership');
      assert.equal(await holder(), 'child');
      const { code, errors } = await leave();
      assert.equal(code, status, errors);
      await until(() => heir.isLeader(), 'it is succeeded');
      assert.equal(await heir.lockHolder('key'), null);
    });
  }

  it('an exit during a job counts as an attempt, since the job may have caused it', async (t) => {
    const options = { ...patient, name: freshName(), url: place.url };
    const leave = await exiting(t, options, 'attempt', ENDS['an uncaught error'][0]);
    const heir = await started(t, options);
    const [{ tick }] = await heir.jobs();
    await leave();
    assert.equal(await heir.runOnce('key', tick, () => 'repeated', { attempts: 1 }), null);
    assert.match((await heir.jobs())[0].lastFailure.message, /no attempt is left/);
  });

  for (const kind of ['lock', 'job', 'leadership']) check(kind, 'process.exit()');
  check('lock', 'an uncaught error');
  check('leadership', 'a natural end');
  check('lock', 'process.exit()', true);
});
