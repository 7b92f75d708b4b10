'use strict';
// SIGTERM to a program without a listener drains and hands over; one with a listener is left alone.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { Election } = require('interrex');
const { run } = require('../support/child.js');
const { freshName, started, until } = require('../support/elections.js');
const { onMedium } = require('../support/media.js');
const { asProcess1 } = require('../support/namespaces.js');
const { startRedis } = require('../support/redis.js');

// Within a test's time, neither the lease nor the drain limit can end anything.
const PATIENT = { profile: 'steady', links: 'off', timeout: 600_000, drainLimit: 600_000 };
const ALONE = { name: 'alone', url: 'memory:', drainLimit: 600_000 };
const BRIEF = { ...ALONE, drainLimit: 200 };

const HEAD = `
  const { once } = require('node:events');
  const { setTimeout: sleep } = require('node:timers/promises');
  const { Election, Partitions } = require('interrex');
  const say = (line) => require('node:fs').writeSync(1, line + '\\n');
  const later = (call) => call.finally(() => say('later code'));
  const work = async ({ draining }) => {
    say('ready');
    await once(draining, 'abort');
    await sleep(100);
    say('finished');
  };
  const stuck = async ({ draining }) => {
    say('ready');
    await once(draining, 'abort');
    say('draining');
    await new Promise(() => {});
  };`;
const STARTED = 'const election = new Election(settings); await election.start();';
const program = (body, start = STARTED) => `${HEAD} (async () => { ${start} ${body} })();`;

async function assertEnd(child, lines, end = [null, 'SIGTERM']) {
  const { code, signal, errors } = await child.ended();
  assert.deepEqual([[code, signal], child.lines, errors], [end, lines, '']);
}

async function terminated(t, source, settings = ALONE) {
  const child = run(t, source, settings);
  await child.line('ready');
  child.kill('SIGTERM');
  return child;
}

onMedium('redis', (place) => {
  const options = () => ({ ...PATIENT, name: freshName(), url: place.url });

  for (const [kind, body] of Object.entries({
    'lead()': 'later(election.lead(work));',
    'tryLead()': 'await election.whenLeader(); later(election.tryLead(work));',
    'runOnce()': `later(election.runOnce('job', Date.now(), (run) => work(run.leadership)));`,
  })) {
    it(`the function of ${kind} finishes, and a standby takes over`, async (t) => {
      const settings = options();
      const child = run(t, program(body), settings);
      await child.line('ready');
      const standby = await started(t, settings);
      child.kill('SIGTERM');
      await assertEnd(child, ['ready', 'finished']);
      await until(() => standby.isLeader(), 'the standby leads');
    });
  }

  for (const [kind, body] of Object.entries({
    'withLock()': `later(election.withLock('key', work));`,
    'lock()': `const lock = await election.lock('key'); await work(lock); later(lock.release());`,
  })) {
    it(`the holder of ${kind} finishes, and releases it`, async (t) => {
      const settings = options();
      await assertEnd(await terminated(t, program(body), settings), ['ready', 'finished']);
      assert.equal(await (await started(t, settings)).lockHolder('key'), null);
    });
  }

  it("a partition's handler finishes, and another member takes it", async (t) => {
    const settings = { ...options(), partitions: 1 };
    const start = 'const group = new Partitions(settings); await group.start();';
    const source = program('later(group.run((_, leadership) => work(leadership)));', start);
    await assertEnd(await terminated(t, source, settings), ['ready', 'finished']);
    await run(t, source, settings).line('ready');
  });

  it('work that outlasts drainLimit is handed over', async (t) => {
    const settings = { ...options(), drainLimit: 200 };
    const child = await terminated(t, program('later(election.lead(stuck));'), settings);
    await assertEnd(child, ['ready', 'draining']);
    const standby = await started(t, settings);
    await until(() => standby.isLeader(), 'the standby leads');
  });

  it('a feed hands over after its last job', async (t) => {
    const settings = options();
    const source = program(`
      const { Queue } = require('bullmq');
      const queue = new Queue(settings.name, { connection: { url: settings.url } });
      require('interrex/bullmq').feedQueue(queue, election, { name: 'orders' }, async function* ({ after, signal }) {
        if (after === undefined) yield { position: 1, jobs: [{ name: 'order', data: {} }] };
        while ((await queue.count()) === 0) await sleep(10);
        say('ready after ' + after);
        await once(signal, 'abort');
      });`);
    await assertEnd(await terminated(t, source, settings), ['ready after undefined']);
    await assertEnd(await terminated(t, source, settings), ['ready after 1']);
  });

  it("a standby's calls never settle, also those that it makes during the drain", async (t) => {
    const settings = options();
    const leader = await started(t, { ...settings, drainLimit: 200 });
    await leader.whenLeader();
    await leader.lock('taken');
    const source = program(`
      later(election.whenLeader());
      later(election.lead(() => {}));
      later(election.withLock('taken', () => {}, { wait: 600_000 }));
      const lock = await election.lock('own');
      await work(lock);
      for (const call of ['start', 'whenLeader', 'resign', 'jobs']) later(election[call]());
      later(election.publish(1));
      later(election.ask('name'));
      later(election.lock('other'));
      await sleep(100);
      await lock.release();`);
    await assertEnd(await terminated(t, source, settings), ['ready', 'finished']);
  });
});

describe('without a listener', () => {
  it('calls inside leader work settle, and its failure is reported', async (t) => {
    const source = program(`later(election.lead(async (leadership) => {
      await work(leadership);
      await election.whenLeader().catch((error) => say(error.code));
      throw new Error('broken');
    }));`);
    const { signal, lines, errors } = await (await terminated(t, source)).ended();
    assert.deepEqual([signal, lines], ['SIGTERM', ['ready', 'finished', 'STOPPED']]);
    assert.match(errors, /broken/);
  });

  it('a step of unfinished work returns, although no context shows that work', async (t) => {
    const source = program(`
      await election.whenLeader();
      const outer = await election.lock('outer');
      await election.withLock('inner', work);
      say('committed');
      later(outer.release());`);
    await assertEnd(await terminated(t, source), ['ready', 'finished', 'committed']);
  });

  it('a busy loop ends', async (t) => {
    await assertEnd(await terminated(t, program(`say('ready'); for (;;);`), BRIEF), ['ready']);
  });

  it('a frozen store does not keep the process alive', async (t) => {
    const redis = await startRedis();
    const settings = { ...PATIENT, ...BRIEF, url: redis.url };
    const child = run(t, program('election.lead(work);'), settings);
    t.after(() => redis.stop());
    await child.line('ready');
    redis.process.kill('SIGSTOP');
    child.kill('SIGTERM');
    const { signal } = await child.ended().finally(() => redis.process.kill('SIGCONT'));
    assert.equal(signal, 'SIGTERM');
  });

  it('a second signal ends the drain', async (t) => {
    const child = await terminated(t, program('election.lead(stuck);'));
    await child.line('draining');
    child.kill('SIGTERM');
    await assertEnd(child, ['ready', 'draining']);
  });

  it('a program that ends meanwhile does not report success', async (t) => {
    const source = program(`election.unref(); process.kill(process.pid, 'SIGTERM');`);
    await assertEnd(run(t, source, ALONE), []);
  });

  it('process 1 drains, and exits with 143', async (t) => {
    const source = `const settings = ${JSON.stringify(ALONE)}; ${program(
      `election.lead((it) => (process.kill(1, 'SIGTERM'), work(it)));`,
    )}`;
    const command = [...asProcess1(), process.execPath, '-e', source];
    const parent = `require('node:child_process').spawn(settings.shift(), settings, { stdio: 'inherit' })
      .on('exit', (code) => process.exit(code));`;
    await assertEnd(run(t, parent, command), ['ready', 'finished'], [143, null]);
  });

  it("a cluster's worker drains", async (t) => {
    const source = `const cluster = require('node:cluster');
      if (cluster.isWorker) { ${program(`election.lead((it) => (process.send(1), work(it)));`)} }
      else {
        cluster.setupPrimary({ exec: 'unused', execArgv: ['-e', process._eval] });
        const worker = cluster.fork().on('message', () => worker.process.kill());
        worker.on('exit', (_, signal) => console.log(signal));
      }`;
    await assertEnd(run(t, source, ALONE), ['ready', 'finished', 'SIGTERM'], [0, null]);
  });

  it('a listener that was removed does not count', async (t) => {
    const source = program(`
      const listener = () => say('listener');
      process.on('SIGTERM', listener).off('SIGTERM', listener);
      await new Promise(setImmediate);
      election.lead(work);`);
    await assertEnd(await terminated(t, source), ['ready', 'finished']);
  });
});

describe('the signal ends the process at once', () => {
  it('with handleSignals: false', async (t) => {
    const settings = { ...ALONE, handleSignals: 'false' };
    await assertEnd(await terminated(t, program('election.lead(stuck);'), settings), ['ready']);
    assert.throws(() => new Election({ ...ALONE, handleSignals: 'no' }), {
      code: 'CONFIG',
      option: 'handleSignals',
    });
  });

  it('after the last stop()', async (t) => {
    const source = program(`await election.stop(); say('ready'); for (;;);`);
    await assertEnd(await terminated(t, source), ['ready']);
  });

  it('if only a worker thread has an election', async (t) => {
    const inner = `const settings = ${JSON.stringify(ALONE)}; ${program('election.lead(stuck);')}`;
    const source = `new (require('node:worker_threads').Worker)(settings, { eval: true });`;
    await assertEnd(await terminated(t, source, inner), ['ready']);
  });
});

describe("the application's listener", () => {
  // It outlasts the limit that the process would have without it.
  const LISTENER = `process.on('SIGTERM', async () => {
    await sleep(1500);
    say(election.isLeader() + ' ' + process.listenerCount('SIGTERM'));
    await election.stop();
  });`;

  for (const [when, start] of Object.entries({
    before: LISTENER + STARTED,
    after: STARTED + LISTENER,
  })) {
    it(`is alone in charge if it is added ${when} the start`, async (t) => {
      const source = program('later(election.lead(work));', start);
      const lines = ['ready', 'true 1', 'finished', 'later code'];
      await assertEnd(await terminated(t, source, BRIEF), lines, [0, null]);
    });
  }

  it('that is called once leaves the second signal its default action', async (t) => {
    const source = program(`
      process.once('SIGTERM', () => sleep(100).then(() => say('heard')));
      election.lead(stuck);`);
    const child = await terminated(t, source);
    await child.line('heard');
    child.kill('SIGTERM');
    await assertEnd(child, ['ready', 'heard']);
  });

  it('from signal-exit ends the process', async (t) => {
    const file = JSON.stringify(require.resolve('signal-exit'));
    const source = program(`
      require(${file}).onExit(() => void say('cleanup'));
      election.lead(stuck);`);
    await assertEnd(await terminated(t, source), ['ready', 'cleanup']);
  });
});
