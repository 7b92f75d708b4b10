'use strict';
// What the trial does with each kind of object. A row is `name: [weight, (object, trial) => result]`, and is named after
// the method that it calls.

const { inspect } = require('node:util');
const { Election, Partitions } = require('interrex');
const { statusPage } = require('interrex/status');
const { feedSource, keyList, work } = require('./callbacks.js');

const BURSTS = ['send', 'publish', 'withLock', 'ask', 'runOnce', 'setMeta', 'jobs', 'lockHolder'];

/** Rows for methods that take no arguments. */
function plain(weight, ...methods) {
  return Object.fromEntries(methods.map((name) => [name, [weight, (object) => object[name]()]]));
}

function gettersOf({ prototype }) {
  const properties = Object.entries(Object.getOwnPropertyDescriptors(prototype));
  return properties.filter(([, { get }]) => get).map(([name]) => name);
}

function readGetters(object) {
  const type = object instanceof Election ? Election : Partitions;
  return [inspect(object), ...gettersOf(type).map((name) => object[name])];
}

/** Requests the page or its stream of events, and hangs up after the first event. */
function requestStatusPage(object, { random }) {
  const accept = random.pick('text/html', 'text/event-stream');
  return new Promise((end) => {
    const write = (text) => (response.destroyed = text.startsWith('data:'));
    const response = { setHeader() {}, writeHead() {}, write, end };
    statusPage(object)({ method: 'GET', url: '/', headers: { accept } }, response);
  });
}

function memberId(election, { random }) {
  return random.pick(...election.members())?.id ?? 'nobody';
}

const COMMON = {
  ...plain(9, 'start'),
  ...plain(1.5, 'stop'),
  ...plain(0.5, 'unref', 'members', 'problems', 'toJSON'),
  ref: [0.5, (it, trial) => trial.remember(it.ref())],
  dispose: [0.3, (it) => it[Symbol.asyncDispose]()],
  restart: [1, (it) => Promise.all([it.stop(), it.start()])],
  getters: [2, readGetters],
  statusPage: [1, requestStatusPage],
  setEligible: [1, (it, { values }) => it.setEligible(values.boolean(0.75))],
  handle: [2, (it, trial) => trial.keep('handler', it.handle(trial.values.handler(), work(trial)))],
};

const LEADING = {
  ...plain(2, 'resign'),
  ...plain(0.5, 'isCaughtUp', 'metrics', 'history', 'successions'),
  isLeader: [1, (it, { values }) => it.isLeader(values.number(0, 100))],
  whenLeader: [1, (it, { values }) => it.whenLeader(values.waitOptions())],
  whenCaughtUp: [1, (it, { values }) => it.whenCaughtUp(values.waitOptions())],
  transfer: [1, (it, trial) => it.transfer(trial.values.text(memberId(it, trial)))],
  setPriority: [1, (it, { values }) => it.setPriority(values.number(0, 5, -5))],
  tryLead: [3, (it, trial) => it.tryLead(work(trial))],
  lead: [
    3,
    (it, trial) => {
      const { random, values } = trial;
      const options = random.some({ keep: values.boolean(), signal: values.signal() });
      return it.lead(work(trial), { ...options, ...values.supervisionOptions() });
    },
  ],
};

const JOBS = {
  ...plain(1, 'jobs'),
  every: [
    4,
    (it, trial) => {
      const { random, values } = trial;
      const period = random.chance(0.2)
        ? values.text('* * * * * *', '0 0 31 2 *')
        : values.number(20, 100, 1000);
      const schedule = random.some({ catchUp: values.boolean(), jitter: values.number(0, 10) });
      const options = { retry: random.chance(0.7), ...values.runOptions(), ...schedule };
      trial.keep('schedule', it.every(values.job(), period, work(trial), options));
    },
  ],
  poll: [
    2,
    (it, trial) => {
      const { random, values } = trial;
      const options = random.some({
        resignAfter: values.number(1, 2),
        progressTimeout: values.number(50, 1000),
      });
      trial.keep('schedule', it.poll(values.job(), values.number(20, 1000), work(trial), options));
    },
  ],
  runOnce: [
    4,
    (it, trial) => {
      const { random, values } = trial;
      const now = Date.now();
      const own = random.some({ next: values.number(now + 100), signal: values.signal() });
      const job = values.text('once-1', 'once-2', 'job-1');
      const tick = values.number(now, now - 1000, 1);
      return it.runOnce(job, tick, work(trial), { ...values.runOptions(), ...own });
    },
  ],
  runNow: [
    2,
    (it, { random, values }) => {
      const tick = values.number(Math.floor(Date.now() / 1000) * 1000);
      return it.runNow(values.job(), { ...values.askOptions(), ...random.some({ tick }, 0.15) });
    },
  ],
  pauseJob: [
    1,
    (it, { random, values }) => {
      const until = values.number(Date.now() + 200, new Date(Date.now() + 50));
      return it.pauseJob(values.job(), random.some({ until }));
    },
  ],
  resumeJob: [1, (it, { values }) => it.resumeJob(values.job())],
  abortJob: [1, (it, { values }) => it.abortJob(values.job())],
  resetJob: [1, (it, { values }) => it.resetJob(values.job())],
};

const LOCKS = {
  withLock: [
    7,
    (it, trial) => {
      const { random, values } = trial;
      const key = random.chance(0.1) ? values.job() : values.key();
      return it.withLock(key, work(trial), values.lockOptions());
    },
  ],
  lock: [
    2,
    async (it, trial) => {
      const lock = await it.lock(trial.values.key(), trial.values.lockOptions());
      if (lock) trial.hold(lock);
    },
  ],
  lockHolder: [1, (it, { values }) => it.lockHolder(values.key())],
};

const MESSAGES = {
  setMeta: [1, (it, { values }) => it.setMeta(values.json())],
  publish: [3, (it, { values }) => it.publish(values.json())],
  ask: [4, (it, { values }) => it.ask(values.handler(), values.json(), values.askOptions())],
  send: [
    3,
    (it, trial) => {
      const to = trial.values.text('all', 'leader', 'followers', memberId(it, trial));
      return it.send(to, trial.values.json());
    },
  ],
};

const TRANSPORT = {
  setVoters: [0.2, (it, { values }) => it.setVoters([values.voter(), values.voter()])],
  addVoter: [0.2, (it, { values }) => it.addVoter(values.voter())],
  removeVoter: [0.2, (it, { values }) => it.removeVoter(values.voter())],
  receive: [
    0.2,
    (it, { random, values }) => {
      const bytes = Uint8Array.from({ length: random.below(200) }, () => random.below(256));
      it.receive(values.voter(), values.isMistaken() ? values.json() : bytes);
    },
  ],
};

/** The largest is more than any of the library's queues takes. */
function burst(election, trial) {
  const name = trial.random.pick(...BURSTS);
  const count = trial.random.chance(0.1) ? 1100 : 30;
  for (let made = 0; made < count; made++) trial.perform('election', election, name);
}

function addFeed(election, trial) {
  const { queue, random, values } = trial;
  if (!queue) return;
  const options = random.some({
    maxWaiting: values.number(5, 1000),
    restartDelay: values.number(10, 250),
    resignAfter: values.number(1, 5),
    progressTimeout: values.number(100, 3000),
  });
  const name = values.text('feed-1', 'feed-2');
  const { feedQueue } = require('interrex/bullmq');
  trial.keep('feed', feedQueue(queue, election, { name, ...options }, feedSource(trial)));
}

const OPERATIONS = {
  election: {
    ...{ ...COMMON, ...LEADING, ...JOBS, ...LOCKS, ...MESSAGES, ...TRANSPORT },
    burst: [0.3, burst],
    feedQueue: [2, addFeed],
    fence: [
      1,
      (it, { queue, values }) => it.fence(queue ?? values.json(), { chunk: values.number(1, 2) }),
    ],
  },
  group: {
    ...COMMON,
    ...plain(1, 'owned', 'refreshKeys'),
    owns: [0.5, (it, { values }) => it.owns(values.number(0, 1))],
    partitionOf: [0.5, (it, { values }) => it.partitionOf(values.key())],
    ownerOf: [0.5, (it, { values }) => it.ownerOf(values.key())],
    run: [3, (it, trial) => it.run(work(trial), trial.values.supervisionOptions())],
    runKeys: [
      3,
      (it, trial) => {
        const { random, values } = trial;
        const options = random.some({
          refresh: values.number(100, 1000),
          concurrency: values.number(1, 4),
          startLimit: values.number(20, 500),
          ...values.supervisionOptions(),
        });
        return it.runKeys({ keys: keyList(trial), ...options }, work(trial));
      },
    ],
    ask: [
      3,
      (it, { values }) =>
        it.ask(values.key(), values.handler(), values.json(), values.askOptions()),
    ],
    election: [9, (it, trial) => trial.perform('election', it.election(trial.values.number(0, 1)))],
  },
  leadership: {
    ...plain(1, 'remaining', 'progress', 'toJSON'),
    check: [1, (it, { values }) => it.check(values.number(0, 10))],
    publish: MESSAGES.publish,
  },
  lock: plain(1, 'release'),
  schedule: plain(1, 'stop'),
  handler: { remove: [1, (remove) => remove()] },
  feed: {
    ...plain(2, 'position', 'status'),
    ...plain(1, 'stop'),
    seek: [2, (it, { values }) => it.seek(values.number(0, 5, undefined))],
  },
};

/** The public methods that the trial would never call. */
function methodsWithoutOperation() {
  return Object.entries({ election: Election, group: Partitions }).flatMap(([kind, type]) => {
    const known = ['constructor', ...gettersOf(type), ...Object.keys(OPERATIONS[kind])];
    const missing = Object.getOwnPropertyNames(type.prototype).filter((it) => !known.includes(it));
    return missing.map((name) => `${type.name}.${name}`);
  });
}

module.exports = { OPERATIONS, methodsWithoutOperation };
