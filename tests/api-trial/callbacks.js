'use strict';
// The functions that the trial hands to the library. They return, throw, wait, and call the API themselves. All of them
// end when the trial does, so that a call that stays pending is the library's fault.

const { setTimeout: sleep } = require('node:timers/promises');
const { isMainThread } = require('node:worker_threads');
const { PlannedError } = require('./values.js');

/** Becomes an uncaught exception, as with any EventEmitter. */
class ListenerError extends PlannedError {}

function throwing(what) {
  return () => {
    throw new PlannedError(what);
  };
}

function aborted(signal) {
  return new Promise((resolve) => {
    if (signal?.aborted) resolve();
    else signal?.addEventListener('abort', resolve, { once: true });
  });
}

/** Each takes the trial and the leadership, if its caller passed one. */
const WORK = [
  ({ values }) => values.json(),
  ({ values }) => throwing(String(values.text('work')))(),
  (trial) => void trial.act(),
  async ({ values }) => values.json(),
  async (trial) => {
    await trial.pause(30);
    const thrown = [new PlannedError('work'), undefined, null, 'text', Object.create(null)];
    throw trial.random.pick(...thrown, { code: 1 }, Symbol('thrown'));
  },
  async (trial) => {
    // The call may be a stop that waits for this very work.
    for (let made = 0; made < 2; made++) await Promise.race([trial.act(), trial.ended]);
  },
  async (trial, leadership) => {
    leadership?.draining.addEventListener('abort', () => void trial.act());
    await Promise.race([aborted(leadership?.draining), trial.ended]);
  },
  (trial) => trial.pause(1500),
  (trial) => trial.ended,
  async (trial, leadership) => {
    leadership?.progress();
    await Promise.race([trial.pause(300), aborted(leadership?.signal)]);
    trial.act();
  },
  async ({ calls, values }, leadership) => {
    await calls.make('leadership.publish', () => leadership?.publish(values.json()));
  },
];

/** For a leader, a job, a lock, a partition, a key or a handler. */
function work(trial) {
  if (trial.values.isMistaken() && trial.random.chance(0.3)) return trial.random.pick(null, 'work');
  const behave = trial.random.pick(...WORK);
  return (...given) => {
    const leadership = given.map((it) => it?.leadership ?? it).find((it) => it?.draining);
    if (leadership) trial.keep('leadership', leadership);
    return behave(trial, leadership);
  };
}

function listener(trial) {
  return trial.random.pick(
    () => {},
    () => void trial.act(),
    () => {
      // It would end a worker before its checks.
      if (isMainThread && trial.random.chance(0.3)) throw new ListenerError('listener');
    },
  );
}

function errorHook(trial) {
  return trial.random.pick(
    () => trial.act(),
    throwing('onError'),
    async () => throwing('onError')(),
  );
}

function credentials(trial) {
  const { random, values } = trial;
  return random.pick(throwing('credentials'), async () => {
    await trial.pause(50);
    return { password: values.text('secret'), expiresInMs: values.number(500, 60_000) };
  });
}

function keyList(trial) {
  const { random, values } = trial;
  return random.pick(
    () => Array.from({ length: random.below(12) }, () => values.key()),
    () => trial.pause(40).then(() => [1, 2n, 'key-1']),
    () => (trial.act(), ['key-1']),
    throwing('keys'),
  );
}

function feedSource(trial) {
  const { random, values } = trial;
  const kind = random.pick('plain', 'throws', 'calls', 'mistaken');
  return async function* ({ after, signal }) {
    for (let position = (Number(after) || 0) + 1; !signal.aborted && !trial.isOver; position++) {
      if (kind === 'throws' && random.chance(0.1)) throw new PlannedError('source');
      if (kind === 'calls') trial.act();
      if (kind === 'mistaken')
        yield { position: values.number(position), jobs: [{ data: values.json() }] };
      else yield { position, jobs: [{ name: 'event', data: position }] };
      await sleep(20);
    }
  };
}

/** For host:. It loses some packets, and hands the others to every election, whoever they are for. */
function transport(trial, self) {
  return {
    send(_, bytes) {
      if (trial.random.chance(0.1)) throw new PlannedError('send');
      for (const election of trial.kept.election) election.receive(self, bytes);
    },
  };
}

module.exports = {
  ListenerError,
  credentials,
  errorHook,
  feedSource,
  keyList,
  listener,
  transport,
  work,
};
