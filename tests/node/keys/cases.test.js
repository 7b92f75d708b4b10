'use strict';
// Runs the table of cases for keys, which Python runs too.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { isDeepStrictEqual } = require('node:util');
const { InterrexError } = require('interrex');
const { prometheus } = require('interrex/metrics');
const { TestPartitions } = require('interrex/testing');
const { Registry } = require('prom-client');
const table = require('../../keys/cases.json');
const { freshName, until } = require('../support/elections.js');

const registry = new Registry();
prometheus(registry);

function describeTask({ key, number, leadership }) {
  const state = !leadership.check()
    ? 'aborted'
    : leadership.draining.aborted
      ? 'draining'
      : 'running';
  return `${typeof key === 'number' ? '#' : ''}${key} ${number} ${state}`;
}

function describeReport({ key, message }) {
  const kind = Object.keys(table.messages).find((name) => message.match(table.messages[name]));
  return `${key ?? 'listing'} ${kind ?? message}`;
}

class Script {
  name = freshName();
  tasks = new Map();
  starts = [];
  reports = [];
  expectedReports = [];
  asks = [];
  background = [];
  isHolding = false;
  isOver = false;

  constructor(row) {
    const { drainLimit, ...options } = { ...table.defaults, ...row.options };
    this.row = row;
    this.listed = row.keys;
    this.options = { ...options, keys: () => this.list() };
    this.group = new TestPartitions({ name: this.name, partitions: 1, drainLimit });
    this.group.handle('look', (index, call) => this.handle(index, call));
    for (const event of ['error', 'warning'])
      this.group.on(event, (error) => this.reports.push(describeReport(error)));
  }

  async run() {
    await this.group.start();
    this.background.push(this.group.runKeys(this.options, (...call) => this.task(...call)));
    try {
      for (const step of this.row.steps) {
        if (typeof step === 'string') await this.act(...step.split(' '));
        else if ('list' in step) this.listed = step.list;
        else await this.expect(step);
      }
    } finally {
      this.isOver = true;
      await Promise.all([this.group.stop(), ...this.background]);
    }
    await this.expect({ tasks: [] });
  }

  async act(verb, key, code) {
    if (verb === 'assign') this.leadership = await this.group.assign(0);
    else if (verb === 'lose') await this.group.revoke(0, 'superseded');
    else if (verb === 'refresh') await this.group.refreshKeys();
    else if (verb === 'revoke') this.background.push(this.group.revoke(0));
    else if (verb === 'stop') this.background.push(this.group.stop());
    else if (verb === 'ask') this.background.push(this.ask(key));
    else if (verb === 'hold' || verb === 'answer') this.isHolding = verb === 'hold';
    else if (verb === 'progress') this.tasks.get(key).leadership.progress();
    else if (verb === 'return') this.tasks.get(key).end = true;
    else if (verb === 'throw')
      this.tasks.get(key).end = code ? new InterrexError('refused', code) : new TypeError('broken');
    else assert.fail(`there is no step ${verb}`);
  }

  async expect(step) {
    this.expectedReports.push(...(step.reports ?? []));
    const wanted = { ...step, reports: this.expectedReports };
    let state;
    await until(
      async () => isDeepStrictEqual((state = await this.state()), { ...state, ...wanted }),
      () => `${JSON.stringify(wanted)}, not ${JSON.stringify(state)}`,
    );
  }

  async state() {
    const counts = (await registry.metrics())
      .split('\n')
      .filter((line) => line.startsWith('interrex_keys_') && line.includes(`"${this.name}"`))
      .map((line) => Number(line.split(' ').at(-1)));
    return {
      counts,
      tasks: [...this.tasks.values()].map(describeTask).sort(),
      holds: this.leadership?.check() ?? false,
      asks: this.asks,
      reports: this.row.repeats ? [...new Set(this.reports)] : this.reports,
    };
  }

  async ask(key) {
    const index = this.asks.push('waiting') - 1;
    this.asks[index] = await this.group.ask(key, 'look', index).catch((error) => error.code);
  }

  async list() {
    while (this.listed === 'hang' && !this.isOver) await sleep(5);
    if (this.listed === 'throw') throw new TypeError('broken');
    return this.listed;
  }

  async task(key, leadership) {
    const text = String(key);
    if (this.tasks.has(text)) this.reports.push(`${text} overlaps`);
    this.starts.push(text);
    const task = { key, leadership, number: this.starts.filter((each) => each === text).length };
    this.tasks.set(text, task);
    const obeys = () => this.row.obeys || this.isOver;
    while (!task.end && !(obeys() && leadership.draining.aborted)) await sleep(5);
    this.tasks.delete(text);
    if (task.end instanceof Error) throw task.end;
  }

  async handle(index, { key }) {
    this.asks[index] = 'handling';
    while (this.isHolding && !this.isOver) await sleep(5);
    return this.tasks.has(key) ? describeTask(this.tasks.get(key)) : 'no task';
  }
}

for (const row of table.cases) it(row.name, () => new Script(row).run());
