'use strict';
// The servers and instances of one trial, and its count of events. The queue is behind Sentinel, and the election has its own
// Redis. Each instance reaches the queue and the source through its own proxies.

const assert = require('node:assert/strict');
const { exec, spawn } = require('node:child_process');
const { once } = require('node:events');
const path = require('node:path');
const readline = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const { promisify } = require('node:util');
const { Redis } = require('../node/queues/libraries.js');
const { upTo } = require('../node/support/feeds.js');
const { startProxy } = require('../node/support/proxy.js');
const { startRedis, startSentinel } = require('../node/support/redis.js');
const { Monitor } = require('./monitor.js');
const sources = require('./sources.js');

const ROOT = path.join(__dirname, '../..');
const PROGRAMS = {
  'Node.js': [process.execPath, `${__dirname}/instance.js`],
  Python: [`${ROOT}/.venv/bin/python`, `${__dirname}/instance.py`],
};
const WRITERS = 4;
const LIMIT_MS = 120_000;

class Site {
  instances = new Set();
  warnings = [];
  /** Events are numbered from 1. */
  written = 0;
  /** Events that a fault removed from the source before the feed could read them. */
  destroyed = new Set();
  /** The events of the jobs that Redis had before it was emptied. */
  completed = [];
  stops = 0;
  /** Only if the plan asks for one. */
  monitor;
  /** The longest time in which no instance reported that it runs the feed without failing. */
  longestPauseMs = 0;
  #workedAt;
  #t;
  #plan;
  #launched = 0;

  async start(t, plan) {
    this.#t = t;
    this.#plan = plan;
    t.after(() => Promise.all([...this.instances].map((it) => this.end(it, 'SIGKILL'))));
    this.source = await sources[plan.source](t, plan.retention);
    const servers = await Promise.all([startRedis(), startRedis(), startRedis()]);
    t.after(() => Promise.all(servers.map((server) => server.stop())));
    [this.store, this.primary, this.replica] = servers;
    await this.primary.command('CONFIG', 'SET', 'repl-diskless-sync-delay', '0');
    await this.replica.command('REPLICAOF', '127.0.0.1', `${this.primary.port}`);
    await this.until(
      async () => /state=online/.test(await this.primary.command('INFO')),
      'the replica follows',
    );
    servers.push((this.sentinel = await startSentinel(this.primary, {})));
    await this.launch();
    if (plan.isMonitored) this.monitor = new Monitor(this, t.signal);
  }

  async until(condition, what) {
    for (const end = Date.now() + LIMIT_MS; Date.now() < end; await sleep(50)) {
      const value = await condition();
      if (value) return value;
    }
    const statuses = [...this.instances].map(({ status, heardAt, child }) =>
      JSON.stringify({
        ...status,
        silentMs: Date.now() - heardAt,
        ended: child.exitCode ?? child.signalCode,
      }),
    );
    assert.fail(
      [`it did not happen: ${what}`, ...statuses, ...this.warnings.slice(-12)].join('\n'),
    );
  }

  // Sentinel closes a server's client connections when it changes that server's role.
  says = (server, words, pattern) =>
    this.until(
      async () => pattern.test(await server.command(...words.split(' ')).catch(() => '')),
      `${words} says ${pattern}`,
    );

  // ---- instances -------------------------------------------------------------------------------

  /** Starts those that are missing. Every third is 50 ms from the queue and the source. */
  async launch() {
    const { languages, source, retention } = this.#plan;
    for (const [slot, language] of languages.entries()) {
      if ([...this.instances].some((it) => it.slot === slot)) continue;
      const delay = ++this.#launched % 3 === 0 ? 25 : 0;
      const queues = [this.primary, this.replica];
      const [toSource, ...toQueue] = await Promise.all(
        [this.source.server, ...queues].map(({ port }) => startProxy(this.#t, port, delay)),
      );
      const settings = {
        source,
        retention,
        sourcePort: toSource.port,
        queuePorts: queues.map(({ port }, index) => [port, toQueue[index].port]),
        sentinelPort: this.sentinel.port,
        electionUrl: this.store.url,
      };
      const [program, file] = PROGRAMS[language];
      const child = spawn(program, [file, JSON.stringify(settings)]);
      const instance = { slot, child, toSource, toQueue, gone: once(child, 'close') };
      readline
        .createInterface(child.stderr)
        .on('line', (line) => /^\S/.test(line) && this.warnings.push(line));
      readline.createInterface(child.stdout).on('line', (text) => {
        const line = JSON.parse(text);
        if (line.warning) this.warnings.push(line.warning);
        else Object.assign(instance, { status: line, heardAt: Date.now() });
        if (line.isOwner && !line.isFailing && !line.isStopped) this.#noteWork();
      });
      this.instances.add(instance);
    }
    await this.#all((status) => {
      this.monitor?.stalls.remedied();
      return status;
    }, 'the instances start');
  }

  #noteWork() {
    const now = performance.now();
    this.longestPauseMs = Math.max(this.longestPauseMs, now - (this.#workedAt ?? now));
    this.#workedAt = now;
  }

  async end(instance, signal) {
    instance.child.kill(signal);
    await instance.gone;
    this.instances.delete(instance);
  }

  #all(condition, what) {
    return this.until(() => [...this.instances].every(({ status }) => condition(status)), what);
  }

  owner(except) {
    return this.until(
      () => [...this.instances].find((it) => it !== except && it.status.isOwner),
      'an instance takes the feed',
    );
  }

  warned(pattern) {
    return this.until(
      () => this.warnings.some((it) => pattern.test(it)),
      `a warning says ${pattern}`,
    );
  }

  /** Waits until the feed has stopped everywhere with this cause, and runs the command that it prints. */
  async resolveStop(cause) {
    await this.#all((status) => status.isStopped, 'the feed stops');
    const { status } = await this.owner();
    assert.match(status.cause, cause);
    const env = { PATH: `${ROOT}/build:${process.env.PATH}` };
    this.monitor?.stalls.remedied();
    await promisify(exec)(status.remedy, { env });
    this.stops++;
  }

  // ---- events ----------------------------------------------------------------------------------

  event(account) {
    return { n: ++this.written, account };
  }

  async write(count) {
    await Promise.all(
      upTo(WRITERS).map(async (writer) => {
        while (count-- > 0) {
          await this.source.write(writer, (account) => [this.event(account)]);
          await sleep(5);
        }
      }),
    );
  }

  /** The events of all jobs in the primary, in their order. */
  async queued() {
    const redis = new Redis(this.primary.url);
    try {
      const ids = (await redis.lrange('bull:jobs:wait', 0, -1)).reverse();
      const replies = await redis
        .pipeline(ids.map((id) => ['hget', `bull:jobs:${id}`, 'data']))
        .exec();
      return replies.map(([, data]) => JSON.parse(data));
    } finally {
      redis.disconnect();
    }
  }

  async queueLength() {
    return parseInt((await this.primary.command('LLEN', 'bull:jobs:wait')).slice(1));
  }

  /** The events whose jobs belong in the queue. */
  due() {
    const done = new Set(this.completed.map(({ n }) => n));
    return upTo(this.written).filter((n) => !done.has(n) && !this.destroyed.has(n));
  }

  /** Waits for every event's job. Jobs and position go back together, so the queue never holds an event twice. */
  async delivered() {
    const due = this.due();
    const jobs = await this.until(async () => {
      const length = await this.queueLength();
      const queued = length >= due.length ? await this.queued() : [];
      const found = new Set(queued.map(({ n }) => n));
      return due.every((n) => found.has(n)) && queued;
    }, `all ${this.written} events have their jobs`);
    const latest = new Map();
    for (const { n, account } of jobs) {
      assert.ok(n > (latest.get(account) ?? 0), `event ${n} follows event ${latest.get(account)}`);
      latest.set(account, n);
    }
  }

  async settled() {
    await this.delivered();
    await this.#all((status) => !status.isFailing && !status.isStopped, 'the feed recovers');
    await this.monitor?.cleared();
    for (const { child } of this.instances)
      assert.equal(child.exitCode ?? child.signalCode, null, this.warnings.join('\n'));
  }
}

module.exports = { Site };
