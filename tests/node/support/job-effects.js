'use strict';
// Runs the rows of tests/effects/jobs.json for Node.js and Nest. The README beside the table explains them.
//
// An entry is one way to schedule a job: { name, canAdd, open(settings, jobs, warn) }. `open` starts an instance with these
// jobs, and resolves with { election, stop() }. With `canAdd`, the instance also has add(job) and remove(job).

const assert = require('node:assert/strict');
const { setTimeout: sleep } = require('node:timers/promises');
const { isDeepStrictEqual } = require('node:util');
const table = require('../../effects/jobs.json');
const { LIMIT_MS } = require('./elections.js');
const { startProxy } = require('./proxy.js');

const LEAD_MS = 6000; // for a row's first steps, before its second 0
const POLL_MS = 100;
const EARLY_MS = 10; // a timer of Node.js can fire just before its time

/** The entries that run the whole table. The others run its share, except under INTERREX_TESTS=all. */
const IN_FULL = ['every', 'runOnce'];

const optionsOf = ({ ticks: _ticks, does: _does, ...options }) => options;
const optionNamesOf = (row) => Object.values(row.jobs).flatMap((it) => Object.keys(optionsOf(it)));
const periodOf = ({ ticks }) => (ticks.length > 1 ? ticks[1] - ticks[0] : 0);
const sleepUntil = async (ms) => {
  while (Date.now() < ms) await sleep(ms - Date.now());
};

/** The [name, row] pairs that apply to an entry. */
function rowsOf({ name, canAdd }) {
  const isInFull = IN_FULL.includes(name) || process.env.INTERREX_TESTS === 'all';
  return Object.entries(table.rows).filter(
    ([, row]) =>
      (isInFull || row.share) &&
      !row.only &&
      (name === 'runOnce' ? row.runOnce : row.runOnce !== 'only') &&
      (canAdd || !/\b(add|remove) /.test(row.steps)) &&
      optionNamesOf(row).every((option) => table.options[name].includes(option)),
  );
}

/** @param refusal - the entry's message about an unknown option, which lists the known ones */
function assertEveryOptionHasRow(entry, refusal) {
  const defined = /options are ([\w, ]+)/.exec(refusal)[1].split(', ').sort();
  assert.deepEqual(defined, table.options[entry.name].toSorted());
  const used = rowsOf(entry).flatMap(([, row]) => optionNamesOf(row));
  assert.deepEqual([...new Set(used)].sort(), defined);
}

/** An hourly expression for this time. Without a zone, `every` uses a period, and Nest the host's zone. */
function expressionAt(ms, { timeZone, utcOffset }) {
  const time = new Date(ms + 60_000 * (utcOffset ?? 0));
  const zone = utcOffset ? 'UTC' : timeZone;
  const minute = time.toLocaleTimeString('en', { timeZone: zone, minute: 'numeric' });
  return `${time.getUTCSeconds()} ${minute} * * * *`;
}

class Situation {
  runs = [];
  reported = [];
  /** Those that have neither stopped nor crashed, oldest first. */
  instances = new Map();
  cleanups = [];
  /** The jobs that a step has given to runNow(). */
  requested = new Set();

  constructor(entry, row, id, server, log) {
    Object.assign(this, { entry, row, id, server, log });
    const stepMs = 1000 * Math.max(1, ...Object.values(row.jobs).map(periodOf));
    this.zeroMs = Math.ceil((Date.now() + LEAD_MS) / stepMs) * stepMs;
  }

  secondOf = (ms) => (ms - this.zeroMs) / 1000;
  /** A period also has ticks before and after those of the row. */
  isListed = (name, second) =>
    Object.entries(this.row.jobs).some(
      ([key, { ticks }]) => key.split('/')[0] === name && ticks.includes(Math.floor(second)),
    );
  /** A manual run's tick is the time of its request. */
  isManual = (key, second) =>
    this.requested.has(key.split('/')[0]) && !this.row.jobs[key].ticks.includes(second);

  job(key, who) {
    const given = this.row.jobs[key];
    const [name] = key.split('/');
    const ticks = given.ticks.map((second) => this.zeroMs + 1000 * second);
    const period = periodOf(given);
    return {
      name: `${name}-${this.id}`, // Nest has one log for all applications
      options: { ...(!given.attempts && { retry: false }), ...optionsOf(given) },
      ticks,
      period: period ? 1000 * period : ticks[0] / 1000, // the latter is about three weeks
      expression: period ? `*/${period} * * * * *` : expressionAt(ticks[0], given),
      fn: (run) => this.work(key, who, run),
    };
  }

  async work(key, who, run) {
    const [name] = key.split('/');
    const second = run && this.secondOf(run.tick);
    const isManual = this.isManual(key, second);
    if (run && !isManual && !this.isListed(name, second)) return;
    const earlier = this.runs.filter((it) => it.name === name);
    const words = [`${key} ${isManual ? 'manual' : (second ?? 'without its run')} on ${who}`];
    if (run?.attempt > 1) words.push(`attempt ${run.attempt}`);
    if (earlier.some(({ end }) => end === 'running')) words.push('overlapping');
    const noted = { name, who, words, at: this.secondOf(Date.now() + EARLY_MS) };
    this.runs.push(noted);
    const action = this.row.jobs[key].does?.[earlier.length];
    if (action === undefined) return;
    noted.end = ['throw', 'cancel'].includes(action) ? 'throws' : 'running';
    if (action === 'throw') throw new Error('disk full');
    if (action === 'cancel') await sleep(600_000, null, { signal: AbortSignal.abort() });
    const finish = (end) => noted.end === 'running' && (noted.end = end);
    try {
      await sleep(typeof action === 'number' ? 1000 * action : 600_000, null, {
        signal: run.signal,
      });
      finish(undefined);
    } catch (error) {
      finish('aborted');
      throw action === 'wrap' ? new Error('export failed', { cause: error }) : error;
    }
  }

  async until(what, check) {
    const end = Date.now() + 2 * LIMIT_MS;
    for (let pause = 4; !(await check()); pause = Math.min(2 * pause, POLL_MS)) {
      assert.ok(Date.now() < end, `it did not happen: ${what}`);
      await sleep(pause);
    }
  }

  get newest() {
    return [...this.instances.values()].at(-1);
  }

  steps = {
    start: async (who, ...keys) => {
      const after = (close) => this.cleanups.push(close);
      const crashes = this.row.steps.includes(`crash ${who}`);
      const proxy = crashes && (await startProxy({ after }, this.server.port));
      const settings = {
        name: this.id,
        namespace: this.entry.name,
        url: `redis://127.0.0.1:${(proxy || this.server).port}`,
        profile: 'steady',
        links: 'off',
        ...this.row.election,
        ...('onError' in this.row && { onError: (error) => this.reported.push(error) }),
      };
      const jobs = (keys.length > 0 ? keys : Object.keys(this.row.jobs))
        .filter((key) => key !== 'nothing')
        .map((key) => this.job(key, who));
      const instance = await this.entry.open(settings, jobs, (line) => this.log.push(line));
      this.cleanups.push(() => instance.stop());
      this.instances.set(who, Object.assign(instance, { proxy }));
      if (this.instances.size === 1 && settings.candidate !== false) await this.steps.leads(who);
    },
    stop: (who) => {
      const instance = this.instances.get(who);
      this.instances.delete(who);
      return instance.stop();
    },
    // To the store and the others, this is a crash: the connections close, and nothing follows.
    crash: (who) => {
      const { proxy } = this.instances.get(who);
      proxy.restore();
      proxy.silence();
      this.instances.delete(who);
      for (const run of this.runs) if (run.end === 'running') run.end = 'crashed';
    },
    add: (who, key) => this.instances.get(who).add(this.job(key, who)),
    remove: (who, key) => this.instances.get(who).remove(this.job(key, who)),
    run: (who, ...names) => {
      const { election } = this.instances.get(who);
      for (const name of names) {
        const job = `${name}-${this.id}`;
        this.requested.add(name);
        election
          .runNow(job)
          .catch(({ code, message }) => this.log.push(`job "${job}" failed: ${code} ${message}`));
      }
    },
    at: (second) => sleepUntil(this.zeroMs + 1000 * second),
    wait: (seconds) => sleep(1000 * seconds),
    begun: (count) => this.until(`${count} runs`, () => this.runs.length >= count),
    leads: (who) => this.until(`${who} leads`, () => this.instances.get(who).election.isLeader()),
    listed: () => this.until('a record', async () => (await this.newest.election.jobs()).length),
    succeeded: () =>
      this.until('a success', async () =>
        (await this.newest.election.jobs()).some((it) => it.lastSuccess >= this.zeroMs),
      ),
  };

  take(step) {
    const [verb, ...words] = step.split(' ');
    return this.steps[verb](...words);
  }

  linesOf({ job, recent, manual, skips, lastFailure, unscheduled }) {
    const name = job.replace(`-${this.id}`, '');
    const period = periodOf(this.row.jobs[name] ?? { ticks: [] });
    const lines = recent.flatMap(({ tick, outcome, ticks = 1, cause }) =>
      Array.from({ length: ticks }, (_, index) => this.secondOf(tick) + index * period)
        .filter((second) => this.isListed(name, second))
        .map((second) => `${second} ${outcome}${cause ? `, ${cause}` : ''}`),
    );
    if (manual) lines.push(`manual ${manual.outcome}`);
    if (skips) lines.push(`skips ${skips}`);
    if (lastFailure) {
      const { tick } = lastFailure;
      const message = lastFailure.name === 'AbortError' ? 'cancelled' : lastFailure.message;
      const text = message && `: ${message.replace(/.*(time limit).*/, '$1')}`;
      lines.push(`error at ${this.secondOf(tick)}${text ?? ''}`);
    }
    if (unscheduled) lines.push('unscheduled');
    return lines.map((line) => `${name} ${line}`);
  }

  /** In the table's notation. What `expected` gives only as a bound or a pattern is copied if it holds. */
  async effect(expected) {
    const { election, timer } = this.newest;
    const byName = (a, b) => (a > b) - (a < b);
    const runs = this.runs.toSorted((a, b) => byName(a.name, b.name));
    const records = (await election.jobs()).sort((a, b) => byName(a.job, b.job));
    const problems = await election.problems();
    const warnings = this.log
      .filter((line) => line.includes(`-${this.id}"`))
      .map((line) => expected.warnings.find((pattern) => line.match(pattern)) ?? line);
    return {
      runs: runs.map(({ words, end }) => [...words, ...(end ? [end] : [])].join(', ')),
      recorded: records.flatMap((record) => this.linesOf(record)),
      problems: problems.map(({ kind, name }) => `${kind} ${name.replace(`-${this.id}`, '')}`),
      warnings: [...new Set(warnings)].sort(),
      onError: this.reported.length,
      notBefore: expected.notBefore.map((second, index) => Math.min(second, runs[index]?.at)),
      timer: Object.fromEntries(Object.keys(expected.timer).map((key) => [key, timer()[key]])),
    };
  }
}

function expectationOf(row) {
  const { runs, recorded = [], problems = [], warnings = [], notBefore = [], timer = {} } = row;
  const onError = row.onError ?? 0;
  return { runs, recorded, problems, warnings: warnings.toSorted(), onError, notBefore, timer };
}

let rowsBegun = 0;
let lastStart = Promise.resolve();

/** @param log - receives the warnings of all rows */
async function runRow(entry, row, server, log) {
  const [first, ...rest] = row.steps.split(', ');
  let situation;
  // Rows begin one at a time, so that a busy machine delays a whole row, and not its steps.
  const started = lastStart.then(() => {
    situation = new Situation(entry, row, row.id ?? `row${++rowsBegun}`, server, log);
    return situation.take(first);
  });
  lastStart = started.catch(() => {});
  try {
    await started;
    for (const step of rest) await situation.take(step);
    const expected = expectationOf(row);
    const end = Date.now() + LIMIT_MS;
    let found;
    while (!isDeepStrictEqual((found = await situation.effect(expected)), expected)) {
      if (Date.now() > end) break;
      await sleep(5 * POLL_MS);
    }
    assert.deepEqual(found, expected);
  } finally {
    await Promise.all(situation.cleanups.map((cleanup) => cleanup()));
  }
}

module.exports = { assertEveryOptionHasRow, rowsOf, runRow };
