'use strict';
// Runs the steps that tests/feed/README.md explains, for Node.js and the Nest module. It imports only public API, because the
// table of effects also runs on the previous release.

const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const path = require('node:path');
const { setTimeout: sleep } = require('node:timers/promises');
const { inspect, isDeepStrictEqual, promisify } = require('node:util');
const { Election } = require('interrex');
const { feedQueue } = require('interrex/bullmq');
const { freshName, until } = require('./elections.js');
const { startPostgres } = require('./postgres.js');
const { startProxy } = require('./proxy.js');
const { startRedis } = require('./redis.js');

const env = {
  ...process.env,
  PATH: `${path.resolve(__dirname, '../../../build')}:${process.env.PATH}`,
};
const shell = async (line) => (await promisify(execFile)('sh', ['-c', line], { env })).stdout;

function sourceOf(log, { inclusive, reports, FeedStop }) {
  return async function* ({ after, signal, leadership }) {
    const backlog = log.length;
    for (let index = 0; ; index++) {
      while (index >= log.length) {
        if (reports) leadership.progress();
        await sleep(20, null, { signal });
      }
      const { position, data = position, opts, jobs, age, at } = log[index];
      const { fail, hang, end, gap, hides } = log[index];
      if (gap) {
        if (!(after >= gap)) throw new FeedStop('events are gone', gap, 'To skip them', hides);
      } else if (position === undefined) {
        log[index] = {};
        if (fail) throw new Error(fail);
        if (end) return;
        if (hang) await sleep(600_000, null, { signal });
      } else if (index >= backlog || !(inclusive ? position < after : position <= after)) {
        yield {
          position,
          jobs: jobs ?? [{ name: 'event', data: { data }, opts }],
          at: age ? new Date(Date.now() - 1000 * age) : at,
        };
      }
    }
  };
}

function matches(status, expected) {
  const { position: errorPosition, cause, remedy = null } = status.lastError ?? {};
  return Object.entries(expected).every(([key, value]) => {
    if (key === 'cause') return new RegExp(value).test(cause);
    if (key === 'lag' && value)
      return status.lag >= 1000 * value && status.lag < 1000 * (value + 600);
    return { ...status, errorPosition, remedy }[key] === value;
  });
}

/** Makes an instance without starting it. The Nest module's tests have their own. */
function plainInstance({ settings, queue, options: { election: name, ...options }, source }) {
  const election = new Election({ ...settings, name: name ?? settings.name });
  const feed = feedQueue(queue, election, options, source);
  return { election, feed: () => feed, start: () => election.start(), stop: () => election.stop() };
}

function stepsOn(server, closers, { open, work, instance = plainInstance, defaults, FeedStop }) {
  const name = freshName();
  const key = `bull:${name}:interrex:feed:orders:position`;
  const [log, instances] = [[], {}];
  const onsets = new Set();
  let copied;
  let relay;
  let direct;
  let elsewhere;
  const queueAt = (port) => {
    const queue = open(name, { host: '127.0.0.1', port }).on('error', () => {});
    closers.push(() => queue.close());
    return queue;
  };
  const usual = { name, namespace: 'my shop', links: 'off', timeout: 3000, drainLimit: 1000 };
  const join = (options) => {
    const election = new Election({ ...usual, ...options });
    closers.push(() => election.stop());
    return election.on('error', () => {});
  };
  const shown = async () =>
    JSON.parse(
      await shell(
        `interrex feeds orders --name ${name} --namespace 'my shop' -ju ${server.url}`,
      ).catch(() => '{}'),
    );
  const said = (who, pattern) =>
    instances[who].warnings.filter((text) => new RegExp(pattern).test(text));
  return {
    async start(who, given = {}) {
      const { inclusive, reports, store, relayed, steady, drains, inherits, ...options } = given;
      if (relayed) relay = await startProxy({ after: (close) => closers.push(close) }, server.port);
      const portOf = (user) => (relayed === user ? relay : server).port;
      const queue = queueAt(portOf('queue'));
      const url = `redis://127.0.0.1:${portOf('election')}/${store ? 1 : 0}`;
      const made = await instance({
        settings: {
          ...usual,
          url,
          ...elsewhere,
          ...(steady && { profile: 'steady', timeout: 600_000 }),
          ...(drains && { drainLimit: 30_000 }),
          ...inherits,
        },
        queue,
        options: { name: 'orders', ...defaults, ...options },
        source: sourceOf(log, { inclusive, reports, FeedStop }),
      });
      closers.push(made.stop);
      const warnings = [];
      made.election.on('error', () => {});
      made.election.on('warning', ({ feed, message }) => feed && warnings.push(message));
      await made.start();
      instances[who] = { stop: made.stop, feed: made.feed(), warnings };
    },
    async rival() {
      const election = join({ name: `${name}.feed.orders`, url: server.url, protocol: 'quorum' });
      instances.rival = { stop: () => election.stop() };
      await election.start();
      await election.whenLeader();
    },
    report(expected) {
      const line = `interrex value --name ${name}.feed.orders --namespace 'my shop' -u ${server.url}`;
      return until(
        async () => {
          const value = JSON.parse(await shell(line).catch(() => '{}'));
          return isDeepStrictEqual(value, { ...value, ...expected });
        },
        `the report has ${inspect(expected)}`,
      );
    },
    reported05(position) {
      return this.inherit({ position });
    },
    async inherit(fields) {
      const election = join({ name: `${name}.feed.orders`, url: server.url });
      await election.start();
      await election.lead(() => election.publish({ feed: 1, key, ...fields }));
      await election.stop();
    },
    digest: async (hash) => assert.ok((await server.command('HGET', key, 'digest')).includes(hash)),
    async electOn(kind) {
      const servers = await Promise.all(
        kind === 'pooler'
          ? [startPostgres({ pgbouncer: true })]
          : [1, 2, 3].map(() => startRedis()),
      );
      closers.push(...servers.map((each) => () => each.stop()));
      const hosts = servers.map(({ port }) => `127.0.0.1:${port}`);
      elsewhere = { url: servers[0].poolerUrl ?? `redis+quorum://${hosts}`, namespace: 'shop' };
    },
    async ownRedis() {
      server = await startRedis();
      closers.push(() => server.stop());
    },
    async jobs(...expected) {
      direct ??= queueAt(server.port);
      let found;
      const read = async () => (found = (await direct.getWaiting()).map(({ data }) => data.data));
      await until(
        async () => isDeepStrictEqual(await read(), expected),
        () => `jobs ${expected}, not ${found}`,
      );
    },
    status(who, expected) {
      const { feed } = instances[who];
      return until(
        () => matches(feed.status(), expected),
        () => inspect([expected, feed.status()]),
      );
    },
    stored05(position) {
      const fields = {
        format: 1,
        election: `${name}.feed.orders`,
        stamp: 'old',
        seek: 0,
        position,
        refused: '',
        added: 0,
        cause: '',
      };
      return server.command('HSET', key, ...Object.entries(fields).flat().map(String));
    },
    stopped06() {
      const stop = JSON.stringify({ cause: 'replaced', resumeAt: null });
      const election = `${name}.feed.orders (stopped until a seek)`;
      return server.command('HSET', key, 'election', election, 'stop', stop);
    },
    silence() {
      relay.silence();
      closers.push(relay.restore);
    },
    cut() {
      relay.restore();
      this.silence();
    },
    delays(who, ...expected) {
      const read = () => said(who).flatMap((text) => /restarts in (\d+) ms/.exec(text)?.[1] ?? []);
      return until(
        () => isDeepStrictEqual(read().map(Number), expected),
        () => `delays of ${expected}, not ${read()}`,
      );
    },
    async backdate() {
      const since = () => server.command('HGET', key, 'untakenAt');
      await until(async () => /\d{13}/.test(await since()), 'no worker takes the due jobs');
      await server.command('HINCRBY', key, 'untakenAt', '-300000');
    },
    problem(pattern) {
      const line = `interrex check orders --name ${name} --namespace 'my shop' -u ${server.url}`;
      const read = () =>
        shell(line).then(
          () => 'none',
          ({ stdout }) => stdout,
        );
      return until(async () => new RegExp(pattern, 's').test(await read()), pattern);
    },
    worker() {
      const connection = { host: '127.0.0.1', port: server.port };
      const worker = work(name, connection, () => new Promise(() => {}));
      closers.push(() => worker.close(true));
    },
    take: () => server.command('RPOP', `bull:${name}:wait`),
    stop: (who) => instances[who].stop(),
    append: (...entries) => log.push(...entries),
    truncate: () => log.splice(0),
    warned: (who, pattern) =>
      until(
        () => said(who, pattern).length,
        () => `${pattern} in ${said(who)}`,
      ),
    quiet: (who, pattern) => assert.deepEqual(said(who, pattern), []),
    forget: (who) => instances[who].warnings.splice(0),
    shown: (state) => until(async () => (await shown()).state === state, `it is shown as ${state}`),
    published: () => until(async () => (await shown()).events > 0, 'it has published'),
    remedy: (who) => shell(instances[who].feed.status().lastError.remedy),
    copy: (who) => (copied = instances[who].feed.status().lastError.remedy),
    paste: (succeeds) =>
      succeeds ? shell(copied) : assert.rejects(shell(copied), /not the current remedy/),
    seek: (who, position) => instances[who].feed.seek(position),
    async onsets(count) {
      const place = `--name ${name}.feed.orders --namespace 'my shop' -u ${server.url}`;
      onsets.add(JSON.parse(await shell(`interrex value ${place}`)).failingAt);
      assert.equal(onsets.size, count);
    },
    lose: () => server.command('DEL', key),
    snapshot: () => server.command('COPY', key, `${key}:copy`),
    restore: () => server.command('RENAME', `${key}:copy`, key),
    redis: (...words) => server.command(...words),
    restart: () => server.kill().then(() => server.run()),
    delay: (seconds) => relay.delay(1000 * seconds),
    wait: (seconds) => sleep(1000 * seconds),
  };
}

/**
 * @param {object} binding
 * @param {Function} binding.open - opens a queue of that name and connection
 * @param {Function} [binding.work] - starts a worker of that name, connection and handler
 * @param {Function} [binding.instance] - replaces `plainInstance`
 * @param {object} [binding.defaults] - options of every feed
 * @param {Function} [binding.FeedStop] - the private error that an entry with a `gap` throws
 */
async function runSteps(steps, server, binding) {
  const closers = [];
  const actions = stepsOn(server, closers, binding);
  try {
    for (const [step, ...given] of steps) await actions[step](...given);
  } finally {
    for (const close of closers.reverse()) await close();
  }
}

/** Those of a feed's options that no case of the table passes to `start`. */
function optionsWithoutRow(options, table) {
  const starts = Object.values(table).flatMap((steps) =>
    steps.filter(([step]) => step === 'start'),
  );
  return options.filter((option) => !starts.some(([, , given = {}]) => option in given));
}

module.exports = { optionsWithoutRow, runSteps };
