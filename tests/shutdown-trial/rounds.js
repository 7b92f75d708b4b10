'use strict';
// The ways in which a leader is stopped, each with random work and a random distance to its store.

const path = require('node:path');

const NODE = [process.execPath, path.join(__dirname, 'leader.js')];
const PYTHON = [path.join(__dirname, '../../.venv/bin/python'), path.join(__dirname, 'leader.py')];

const WAYS = {
  'Node.js': {
    SIGTERM: {},
    SIGINT: { signal: 'SIGINT' },
    'a handler that exits': { handler: 'exits' },
    'a handler that stops': { handler: 'stops' },
    'signal-exit': { handler: 'signal-exit' },
    'signal-exit and SIGINT': { handler: 'signal-exit', signal: 'SIGINT' },
    'a cluster': { parent: 'cluster' },
    'a parent that forwards the signal': { parent: 'forwards', signalsGroup: true },
  },
  Nest: { SIGTERM: {}, 'shutdown hooks': { handler: 'hooks' } },
  threads: { SIGTERM: {}, 'a handler that stops': { handler: 'stops' } },
  asyncio: { SIGTERM: {}, "a server's handler, which stops later": { handler: 'stops' } },
};

/** A run has `steps` of `stepMs`, and gets its signal in the first. */
const WORK = {
  short: { steps: 4, stepMs: 600, mustFinish: true },
  'with a lock for each step': { steps: 2, stepMs: 600, takesLocks: true, mustFinish: true },
  'watching the drain': { steps: 6, stepMs: 500, watchesDrain: true },
  'longer than the drain': { steps: 1, stepMs: 60_000 },
  'with a signalled child': { steps: 1, stepMs: 3000, hasChild: true, signalsGroup: true },
};

function roundOf(random, language, way) {
  const work = random.pick(...Object.keys(WORK));
  const store = random.pick('Redis', 'PostgreSQL');
  const delayMs = random.pick(0, 25, 150, 400);
  return {
    title: `${language}, ${way}; work ${work}; ${store} ${2 * delayMs} ms away`,
    command: language in { threads: 1, asyncio: 1 } ? PYTHON : NODE,
    ...{ language, store, delayMs, afterMs: random.below(500), signal: 'SIGTERM' },
    ...WORK[work],
    ...WAYS[language][way],
    // Each lock takes round trips, which then exceed the drain.
    ...(WORK[work].takesLocks && delayMs > 25 && { mustFinish: false }),
  };
}

/** Every way, or two of each language. */
function planRounds(random, isFull) {
  return Object.entries(WAYS).flatMap(([language, ways]) => {
    const names = Object.keys(ways);
    while (!isFull && names.length > 2) names.splice(random.below(names.length), 1);
    return names.map((way) => roundOf(random, language, way));
  });
}

module.exports = { planRounds };
