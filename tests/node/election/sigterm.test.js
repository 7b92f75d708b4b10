'use strict';
// A signal to a program without a listener drains and hands over. A listener for SIGTERM gets it after the drain.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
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
  // A run that has looked at its drain would count as interrupted.
  const job = (election) => async () => {
    say('ready');
    while (election.role !== 'draining') await sleep(10);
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

async function terminated(t, source, settings = ALONE, signal = 'SIGTERM') {
  const child = run(t, source, settings);
  await child.line('ready');
  child.kill(signal);
  return child;
}

/** One that follows at once counts as a copy of the first. */
async function signalAgain(child) {
  await sleep(150);
  child.kill('SIGTERM');
}

function runAsProcess1(t, body) {
  const source = `const settings = ${JSON.stringify(ALONE)}; ${program(body)}`;
  const parent = `require('node:child_process').spawn(settings.shift(), settings, { stdio: 'inherit' })
    .on('exit', (code) => process.exit(code));`;
  return run(t, parent, [...asProcess1(), process.execPath, '-e', source]);
}

onMedium('redis', (place) => {
  const options = () => ({ ...PATIENT, name: freshName(), url: place.url });

  it('a job takes its locks from another election during the drain', async (t) => {
    const body = `const other = new Election({ ...settings, name: 'locks', candidate: false });
      await other.start();
      election.runOnce('job', 1, async () => {
        await job(election)();
        await sleep(200);
        await other.withLock('key', () => say('locked'));
      });`;
    await assertEnd(await terminated(t, program(body), options()), ['ready', 'finished', 'locked']);
  });

  for (const [kind, body] of Object.entries({
    'lead()': 'later(election.lead(work));',
    'tryLead()': 'await election.whenLeader(); later(election.tryLead(work));',
    'runOnce()': `later(election.runOnce('job', Date.now(), job(election)));`,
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
    await signalAgain(child);
    await assertEnd(child, ['ready', 'draining']);
  });

  it('a copy of the signal that a parent forwards does not', async (t) => {
    const source = program(`election.lead((it) => {
      process.kill(process.pid, 'SIGTERM'), process.kill(process.pid, 'SIGTERM');
      return work(it);
    });`);
    await assertEnd(run(t, source, ALONE), ['ready', 'finished']);
  });

  it('SIGINT drains too', async (t) => {
    const child = await terminated(t, program('later(election.lead(work));'), ALONE, 'SIGINT');
    await assertEnd(child, ['ready', 'finished'], [null, 'SIGINT']);
  });

  it("a cluster's worker drains when its primary dies", async (t) => {
    const source = `const cluster = require('node:cluster');
      if (cluster.isWorker) { ${program('election.lead(work);')} }
      else cluster.setupPrimary({ exec: 'unused', execArgv: ['-e', process._eval] }), cluster.fork();`;
    await assertEnd(await terminated(t, source), ['ready', 'finished']);
  });

  it('a program that ends meanwhile does not report success', async (t) => {
    const source = program(`election.unref(); process.kill(process.pid, 'SIGTERM');`);
    await assertEnd(run(t, source, ALONE), []);
  });

  it('process 1 drains, and exits with 143', async (t) => {
    const child = runAsProcess1(
      t,
      `election.lead((it) => (process.kill(1, 'SIGTERM'), work(it)));`,
    );
    await assertEnd(child, ['ready', 'finished'], [143, null]);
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
    await sleep(2500);
    say(election.isLeader() + ' ' + process.listenerCount('SIGTERM'));
    await election.stop();
  });`;
  const EXITS = `process.on('SIGTERM', () => (say('heard'), process.exit(0)));`;

  for (const [when, start] of Object.entries({
    before: LISTENER + STARTED,
    after: STARTED + LISTENER,
  })) {
    it(`ends the process, if it is added ${when} the start`, async (t) => {
      const source = program('election.lead(work);', start);
      await assertEnd(
        await terminated(t, source, BRIEF),
        ['ready', 'finished', 'false 1'],
        [0, null],
      );
    });
  }

  for (const [kind, body] of Object.entries({
    'a loop': 'election.lead(work);',
    'a job': `election.runOnce('job', 1, job(election));`,
    'a partition': `const group = new Partitions({ ...settings, name: 'group', partitions: 1 });
      await group.start(), group.run((_, leadership) => work(leadership));`,
  })) {
    it(`runs after ${kind}`, async (t) => {
      const child = await terminated(t, program(EXITS + body));
      await assertEnd(child, ['ready', 'finished', 'heard'], [0, null]);
    });
  }

  it('can still publish the checkpoint of a partition', async (t) => {
    const body = `const group = new Partitions({ ...settings, name: 'group', partitions: 1 });
      process.on('SIGTERM', async () => (await group.election(0).publish(7), process.exit()));
      await group.start(), group.run((_, leadership) => work(leadership));`;
    await assertEnd(await terminated(t, program(body)), ['ready', 'finished'], [0, null]);
  });

  it('does not keep a SIGINT from ending the process', async (t) => {
    const child = await terminated(t, program(`${EXITS} election.lead(stuck);`));
    await child.line('draining');
    child.kill('SIGINT');
    await assertEnd(child, ['ready', 'draining'], [null, 'SIGINT']);
  });

  it('runs before work is aborted that waits for it', async (t) => {
    const source = program(`election.lead(async (leadership) => {
      const signalled = once(process, 'SIGTERM');
      say('ready');
      await signalled;
      say(leadership.check());
      process.exit(0);
    });`);
    const child = await terminated(t, source, { ...ALONE, drainLimit: 3000 });
    await assertEnd(child, ['ready', 'true'], [0, null]);
  });

  it('can still publish, take a lock and resign', async (t) => {
    const source = program(`await election.whenLeader();
      process.on('SIGTERM', async () => {
        await sleep(100);
        await election.publish('last');
        await election.withLock('key', () => say(election.value));
        await election.resign();
        await election.stop();
      });
      say('ready');`);
    await assertEnd(await terminated(t, source), ['ready', 'last'], [0, null]);
  });

  it('sees the reason `stopped`, also if the leadership ends before its stop()', async (t) => {
    const source = program(`await election.whenLeader();
      election.on('defeated', ({ reason }) => say(reason));
      process.on('SIGTERM', () => election.setEligible(false).then(() => election.stop()));
      say('ready');`);
    await assertEnd(await terminated(t, source), ['ready', 'stopped'], [0, null]);
  });

  it('leads again after start(), and then drains again', async (t) => {
    const source = program(`
      process.once('SIGTERM', async () => { ${EXITS} await election.start(); });
      await election.whenLeader(), await election.tryLead(work);
      await election.lead(async (it) => (say('again'), work(it)));`);
    const child = await terminated(t, source);
    await child.line('again');
    await signalAgain(child);
    const lines = ['ready', 'finished', 'again', 'ready', 'finished', 'heard'];
    await assertEnd(child, lines, [0, null]);
  });

  it('gets a second signal at once, and runs once', async (t) => {
    const child = await terminated(t, program(`${EXITS} election.lead(stuck);`));
    await child.line('draining');
    await signalAgain(child);
    await assertEnd(child, ['ready', 'draining', 'heard'], [0, null]);
  });

  it('runs at once with handleSignals: false, and for SIGINT', async (t) => {
    for (const [signal, handleSignals] of [
      ['SIGTERM', false],
      ['SIGINT', true],
    ]) {
      const source = program(`election.lead(stuck);
        process.on('${signal}', () => (say(election.isLeader()), process.exit(0)));`);
      const child = await terminated(t, source, { ...ALONE, handleSignals }, signal);
      await assertEnd(child, ['ready', 'true'], [0, null]);
    }
  });

  it('that is called once leaves the second signal its default action', async (t) => {
    const source = program(`
      process.once('SIGTERM', () => sleep(100).then(() => say('heard')));
      election.lead(work);`);
    const child = await terminated(t, source);
    await child.line('heard');
    child.kill('SIGTERM');
    await assertEnd(child, ['ready', 'finished', 'heard']);
  });

  it('that raises the signal again ends process 1 too, as that of Nest does', async (t) => {
    const child = runAsProcess1(
      t,
      `process.once('SIGTERM', () => process.kill(1, 'SIGTERM'));
      election.lead((it) => (process.kill(1, 'SIGTERM'), work(it)));`,
    );
    await assertEnd(child, ['ready', 'finished'], [143, null]);
  });

  for (const signal of ['SIGTERM', 'SIGINT']) {
    it(`from signal-exit ends the process after the drain, at ${signal}`, async (t) => {
      const source = program(`
        require(${JSON.stringify(require.resolve('signal-exit'))}).onExit(() => void say('cleanup'));
        election.lead(work);`);
      const child = await terminated(t, source, ALONE, signal);
      await assertEnd(child, ['ready', 'finished', 'cleanup'], [null, signal]);
    });
  }
});
