'use strict';
// Worker threads open elections of their own; one that ends, whichever way, leaves nothing behind.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { Worker } = require('node:worker_threads');
const { file: addonFile } = require('../../../bindings/node/native/native.js');
const { run } = require('../support/child.js');
const { freshName, next, started, until } = require('../support/elections.js');
const { onEveryMedium } = require('../support/media.js');
const { IN_FULL } = require('../support/share.js');

const entry = JSON.stringify(
  path.join(__dirname, '..', '..', '..', 'bindings', 'node', 'index.js'),
);

function work(t, settings, source) {
  const worker = new Worker(
    `const { Election } = require(${entry});
     const { parentPort, workerData: settings } = require('node:worker_threads');
     const election = new Election(settings);
     ${source}`,
    { eval: true, workerData: settings },
  );
  t.after(() => worker.terminate());
  return worker;
}

const LEAD = `election.on('elected', ({ term }) => parentPort.postMessage(term)); election.start();`;
// Long enough that only a release, or the end of a presence, can explain a succession.
const patient = { heartbeat: 1000, timeout: 60_000 };

onEveryMedium((place) => {
  it('members in several threads contend like others', async (t) => {
    const name = freshName();
    const worker = work(t, { name, url: place.url, label: 'worker' }, LEAD);
    await next(worker, 'message');
    const mine = await started(t, { name, url: place.url });
    await until(() => mine.leader?.label === 'worker', 'the worker leads');
    assert.equal(mine.isLeader(), false);
  });

  it('threads of one process have labels that tell them apart', async (t) => {
    const name = freshName();
    const mine = await started(t, { name, url: place.url });
    const workers = [0, 1].map(() => work(t, { name, url: place.url }, 'election.start();'));
    const labels = await until(() => {
      const members = mine.members();
      return members.length === 3 && members.map(({ label }) => label).sort();
    }, 'all are known');
    const self = `${os.hostname()}:${process.pid}`;
    assert.deepEqual(
      labels,
      [self, ...workers.map(({ threadId }) => `${self}:w${threadId}`)].sort(),
    );
    work(t, { name, url: place.url, label: 'named' }, 'election.start();');
    await until(() => mine.members().some(({ label }) => label === 'named'), 'its own label');
  });

  for (const [how, source, end] of [
    ['terminate()', LEAD, (worker) => worker.terminate()],
    [
      'process.exit() in it',
      `${LEAD} parentPort.once('message', () => process.exit(0));`,
      (w) => w.postMessage(0),
    ],
    [
      'an error in it',
      `${LEAD} parentPort.once('message', () => { throw new Error('x'); });`,
      (w) => w.postMessage(0),
    ],
  ]) {
    it(`a worker ended by ${how} while leading is succeeded`, async (t) => {
      const name = freshName();
      const worker = work(t, { ...patient, name, url: place.url }, source);
      worker.on('error', () => {});
      const [term] = await next(worker, 'message');
      const mine = await started(t, { ...patient, name, url: place.url });
      assert.equal(mine.isLeader(), false);
      await end(worker);
      await mine.whenLeader();
      assert.ok(mine.term > term);
    });
  }

  it('workers come and go in any state', async (t) => {
    const name = freshName();
    const sources = [
      '',
      'parentPort.postMessage(0);',
      'election.start(); parentPort.postMessage(0);',
      'election.start(); election.stop(); parentPort.postMessage(0);',
      `${LEAD} election.lead(() => new Promise(() => {}));`,
      `election.on('elected', () => {
         for (let i = 0; i < 50; i++) {
           election.publish(i);
           election.send('all', i);
           election.setMeta(i);
         }
         parentPort.postMessage(0);
       });
       election.start();`,
    ];
    for (const source of [...sources, ...sources]) {
      const worker = work(
        t,
        { name: `${name}-${sources.indexOf(source)}`, url: place.url },
        source,
      );
      const gone = new Promise((resolve) => worker.once('exit', resolve));
      await Promise.race([next(worker, 'message').catch(() => {}), gone]);
      await worker.terminate();
    }
  });
});

it('a worker may be terminated while it opens an election', async (t) => {
  const source = `election.start();
    parentPort.postMessage(0);
    for (const kept = []; ; ) kept.push(new Election(settings));`;
  // Only some of them are hit inside the addon's constructor.
  for (let round = 0; round < (IN_FULL ? 100 : 30); round++) {
    const worker = work(t, { name: freshName(), url: 'memory:' }, source);
    await next(worker, 'message');
    await sleep(round % 5);
    assert.equal(await worker.terminate(), 1);
  }
});

/** The addon as it is published. g++ exports a GNU_UNIQUE symbol, for which glibc never unloads a library. */
function unloadableAddon() {
  const [DYNSYM, GNU_UNIQUE, WEAK] = [11, 10, 2];
  const bytes = fs.readFileSync(addonFile);
  if (bytes.toString('latin1', 0, 6) !== '\x7fELF\x02\x01') return bytes;
  const offset = (at) => Number(bytes.readBigUInt64LE(at));
  for (let i = 0; i < bytes.readUInt16LE(60); i++) {
    const section = offset(40) + i * 64;
    if (bytes.readUInt32LE(section + 4) !== DYNSYM) continue;
    const start = offset(section + 24);
    for (let info = start + 4; info < start + offset(section + 32); info += 24) {
      if (bytes[info] >> 4 === GNU_UNIQUE) bytes[info] = (WEAK << 4) | (bytes[info] & 15);
    }
  }
  return bytes;
}

// Node.js closes an addon with the last worker that loaded it. A name lookup or a credential plugin may still be running on a
// detached thread, which would return into unmapped code.
it('the addon stays loaded after the last worker that used it, and serves the next', async (t) => {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'interrex-addon-'));
  t.after(() => fs.rmSync(directory, { recursive: true, maxRetries: 5 }));
  const copy = path.join(directory, 'unloadable.node');
  fs.writeFileSync(copy, unloadableAddon());
  const source = `
    const election = new (require(${entry}).Election)({ name: 'pinned', url: 'memory:' });
    election.start().then(() => election.whenLeader()).then(() => election.stop()).then(() => console.log('led'));`;
  const code = `
    const { once } = require('node:events');
    const { Worker } = require('node:worker_threads');
    process.report.excludeNetwork = true;
    (async () => {
      for (let round = 0; round < 2; round++) {
        await once(new Worker(settings.source, { eval: true }), 'exit');
        const isLoaded = process.report.getReport().sharedObjects.some((file) => file.endsWith('unloadable.node'));
        console.log(isLoaded ? 'loaded' : 'unloaded');
      }
    })();`;
  const ended = await run(t, code, { source }, [], { INTERREX_ADDON: copy }).ended();
  assert.deepEqual(ended.lines.sort(), ['led', 'led', 'loaded', 'loaded'], ended.errors);
  assert.equal(ended.code, 0);
});
