'use strict';
// Takes one feed through the rounds of a seed, as its writers, its workers and its operator.

const assert = require('node:assert/strict');
const { spawn } = require('node:child_process');
const { once } = require('node:events');
const { createInterface } = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const { Judge } = require('./judge.js');
const { roundsOf } = require('./rounds.js');

const LIMIT_MS = 120_000;
const POLL_MS = 200;
const PROGRAMS = { node: [process.execPath, 'instance.js'], python: ['python', 'instance.py'] };

/** A process that runs the feeds of many seeds. */
function startInstance(language, url) {
  const [command, program] = PROGRAMS[language];
  const child = spawn(command, [`${__dirname}/${program}`, url]);
  child.stderr.pipe(process.stderr); // under Wine, Python cannot inherit a file
  const exited = once(child, 'exit');
  const waiting = [];
  createInterface(child.stdout).on('line', (line) => {
    const [number, answer] = JSON.parse(line);
    waiting[number](answer);
  });
  const ask = (...request) =>
    new Promise((resolve, reject) => {
      const number = waiting.push(resolve) - 1;
      void exited.then(() => reject(new Error(`${program} ended`)));
      child.stdin.write(`${JSON.stringify([number, ...request])}\n`);
    });
  return { ask, stop: () => (child.kill('SIGKILL'), exited) };
}

class Trial {
  #judge = new Judge();
  #log = [];
  #seed;
  #name;
  #redis;
  #instance;

  constructor(seed, redis, instance) {
    [this.#seed, this.#name, this.#redis, this.#instance] = [seed, `s${seed}`, redis, instance];
  }

  async run() {
    let stop;
    try {
      for (const round of roundsOf(this.#seed, this.#name)) {
        if (round.mode === 'unowned') await this.#ask('stop');
        const isFull = await this.#fill(round.backlog, stop);
        this.#log.push(`${round.mode}: ${round.steps.join(', ')}`);
        await this.#apply(round, !isFull && stop ? round.backlog : undefined);
        this.#judge.begin(isFull ? round : { ...round, backlog: undefined });
        if (round.mode === 'unowned') await this.#ask('start');
        stop = await this.#settle();
        if (stop && (!round.isPatient || isFinal(stop))) stop = await this.#remedy(stop);
      }
    } catch (error) {
      error.message = `seed ${this.#seed}: ${error.message}\n${this.#log.join('\n')}`;
      throw error;
    } finally {
      await this.#ask('stop');
    }
  }

  /** A stopped feed gets its backlog together with the round. */
  async #fill(backlog, stop) {
    if (!backlog || stop) return false;
    await this.#apply(backlog);
    const before = await this.#ask('state');
    const state = await this.#until(
      (it) => it.isFull || it.stop || it.waits >= before.waits + 3,
      'the queue is full',
    );
    return state.isFull;
  }

  async #apply({ commands, entries }, earlier) {
    const all = [...(earlier?.commands ?? []), ...commands];
    this.#log.push(`  ${all.map((it) => it.join(' ')).join('; ')}`);
    const calls = [...all, ['XRANGE', this.#name, '-', '+']].map((it) => ['call', ...it]);
    const [, found] = (await this.#redis.multi(calls).exec()).at(-1);
    const actual = found.map(([id, fields]) => `${id} ${fields[1]}`);
    assert.deepEqual(actual, entries, 'the model differs from Redis');
  }

  /** Takes the jobs until the feed has seen the stream as it is now, and has caught up or stopped. Returns the stop's message. */
  async #settle(isSought = false) {
    const before = await this.#ask('state');
    const jobs = [];
    const take = async () =>
      jobs.push(...((await this.#redis.rpop(`bull:${this.#name}:wait`, 100)) ?? []));
    const { stop } = await this.#until(async (it) => {
      await take();
      if (it.stop) return it.failedCall > before.calls || (!isSought && isFinal(it.stop));
      // The first wait may follow an earlier read.
      return it.waits >= before.waits + 2 && it.isStored;
    }, 'it catches up or stops');
    const read = (id) => this.#redis.hget(`bull:${this.#name}:${id}`, 'data');
    const entries = (await Promise.all(jobs.map(read))).map((it) => JSON.parse(it).entry);
    const warnings = await this.#ask('warnings');
    this.#log.push(`  jobs: ${entries.join(', ')}`, ...warnings.map((it) => `  warning: ${it}`));
    if (stop) this.#log.push(`  stop: ${stop}`);
    this.#judge.observe(entries, warnings);
    if (stop) this.#judge.stopped(stop);
    else this.#judge.caughtUp();
    return stop;
  }

  async #remedy(stop) {
    const command = / --if-needed \w+ (?:--reset|--seek (\S+))$/.exec(stop);
    assert.ok(command, 'the stop has no remedy');
    this.#log.push('  its remedy is applied');
    this.#judge.remedied(stop);
    await this.#ask('seek', command[1] ?? null);
    return this.#settle(true);
  }

  async #until(holds, what) {
    for (const end = Date.now() + LIMIT_MS; ; await sleep(POLL_MS)) {
      const state = await this.#ask('state');
      if (await holds(state)) return state;
      assert.ok(Date.now() < end, `it did not happen that ${what}: ${JSON.stringify(state)}`);
    }
  }

  #ask(action, ...given) {
    return this.#instance.ask(action, this.#name, ...given);
  }
}

/** The feed does not read its stream again. */
const isFinal = (stop) => stop.includes('waits for a seek');

module.exports = { Trial, startInstance };
