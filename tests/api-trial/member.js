'use strict';
// The Node.js member of the trial, and each of its worker threads. test_api_trial.py starts it and describes its output.

const { setTimeout: sleep } = require('node:timers/promises');
const { inspect } = require('node:util');
const { Worker, isMainThread, workerData } = require('node:worker_threads');
const { ListenerError } = require('./callbacks.js');
const { Calls, fail, say } = require('./calls.js');
const { methodsWithoutOperation } = require('./operations.js');
const { Random } = require('./random.js');
const { Baseline } = require('./resources.js');
const { Trial } = require('./trial.js');
const { PlannedError } = require('./values.js');

/**
 * stop:    stops everything at the end, and checks calls, descriptors and threads
 * feeds:   the same, with feeds into a queue on Redis
 * workers: the same, beside worker threads that run trials of their own, and exit or are terminated
 * unref:   leaves everything running, unreferenced
 * exit:    calls process.exit() after a random step, which may be inside a callback
 */
const MODES = ['feeds', 'stop', 'workers', 'unref', 'exit'];
/** For what takes a moment, or at worst one of the library's time limits. */
const LIMIT_MS = 70_000;
/** On a slow machine the trial takes longer instead of trying less. */
const FEWEST_ROUNDS = 150;

/** Five consecutive seeds from 1 have every store and every mode, and 25 have every pair. */
function planOf({ seed, redis, postgres, local }) {
  const inProcess = ['memory:', 'memory:', 'host:'];
  const stores = [[redis], [postgres], [local], inProcess, [redis, postgres, local, 'memory:']];
  const index = seed + 24;
  return {
    urls: stores[index % stores.length],
    mode: MODES[(index + Math.floor(index / stores.length)) % MODES.length],
  };
}

/** Fails with what `list` still returns at the limit. */
async function expectNone(what, list) {
  const deadline = performance.now() + LIMIT_MS;
  for (let ms = 20; list().length > 0; ms = Math.min(2 * ms, 500)) {
    if (performance.now() > deadline) return fail(`${what}: ${list().join(', ')}`);
    await sleep(ms);
  }
}

function openQueue(url) {
  const { Queue } = require('bullmq');
  const connection = { url, retryStrategy: () => 100 };
  return new Queue('trial', { connection }).on('error', () => {});
}

/** Runs one worker after the other until the trial is over. */
async function runWorkers(trial, settings, name) {
  const random = new Random(`${settings.seed} ${name}`);
  for (let number = 0; !trial.isOver; number++) {
    const mode = random.pick('stop', 'stop', 'unref', 'exit');
    const own = {
      ...settings,
      thread: `${name} ${number}`,
      seconds: 0.2 + random.fraction(),
      mode,
    };
    const worker = new Worker(__filename, { workerData: own });
    worker.on('error', (error) => fail(`a worker threw ${inspect(error)}`));
    const terminate = () => setTimeout(() => worker.terminate(), random.below(1000));
    if (random.chance(0.7)) worker.once('online', terminate);
    await new Promise((resolve) => worker.once('exit', resolve));
  }
}

/** Whether the process went on to stop everything. Nothing refers to the trial's objects after it. */
async function runTrial(settings, calls, baseline) {
  const { seed, thread, seconds, urls, mode } = settings;
  const random = new Random(`${seed} ${thread}`);
  const queue = mode === 'feeds' ? openQueue(settings.redis) : undefined;
  const trial = new Trial({ random, calls, urls, queue });
  if (mode === 'unref') {
    // A question or a lock that is awaited rightly keeps the process alive, perhaps for ever.
    const controller = new AbortController();
    trial.values.fallbackSignal = controller.signal;
    trial.ended.then(() => controller.abort(new PlannedError('the end')));
  }
  if (isMainThread) say('BEGIN');
  const workers = mode === 'workers' ? ['a', 'b'].map((it) => runWorkers(trial, settings, it)) : [];

  const share = mode === 'exit' ? 0.5 + random.fraction() / 2 : 1;
  const end = performance.now() + share * seconds * 1000;
  const fewestRounds = isMainThread ? FEWEST_ROUNDS : 10;
  for (let round = 0; round < fewestRounds || performance.now() < end; round++) {
    if (isMainThread && round % 50 === 0) say(`CALLS ${calls.count}`);
    await trial.round();
  }
  if (mode === 'exit') {
    trial.afterStep = () => random.chance(0.02) && process.exit(0);
    for (;;) await trial.round();
  }
  await trial.finish(mode === 'unref' ? 'unref' : 'stop');
  if (mode === 'unref') return false;

  await expectNone('calls did not end', () => calls.pending());
  await Promise.all([...workers, queue?.close()]);
  if (baseline) await expectNone('open after the last stop', () => baseline.extraOfStores());
  trial.kept.election.length = 0; // this use keeps them from being collected before that check
  return true;
}

function reportUncaught(error, origin) {
  if (!(error instanceof ListenerError)) fail(`${origin}: ${inspect(error)}`);
}

async function main(given) {
  const settings = { ...given, ...planOf(given), thread: 'main' };
  const calls = new Calls();
  let isDone = settings.mode === 'exit';
  process.on('uncaughtException', reportUncaught);
  process.on('exit', () => {
    if (!isDone) fail('the event loop ended before the checks');
    say(`CALLS ${calls.count}`);
  });
  for (const method of methodsWithoutOperation()) fail(`operations.js never calls ${method}()`);

  const baseline = await Baseline.take();
  if (await runTrial(settings, calls, baseline))
    await expectNone('left after garbage collection', () => (globalThis.gc(), baseline.extra()));
  isDone = true;
  setTimeout(() => {
    const active = process.getActiveResourcesInfo();
    fail(`the process stays alive, with [${active}] active and [${calls.pending()}] pending`);
    process.exit(1);
  }, LIMIT_MS).unref();
}

if (isMainThread) {
  main(JSON.parse(process.argv[2])).catch((error) => {
    fail(`the trial threw ${inspect(error)}`);
    process.exit(1);
  });
} else runTrial(workerData, new Calls());
