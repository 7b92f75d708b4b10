'use strict';
// The supervisor against the table of cases that every language shares, on a virtual clock.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { setImmediate: turn } = require('node:timers/promises');
const { InterrexError } = require('interrex');
const { grant } = require('../../../bindings/node/election/leadership.js');
const { DEFAULTS, Supervisor } = require('../../../bindings/node/supervision/supervisor.js');
const { Work } = require('../../../bindings/node/supervision/work.js');
const table = require('../../supervisor/cases.json');

class Clock {
  now = 0;
  performance = { now: () => this.now };
  #timers = new Set();

  setTimeout(callback, ms) {
    const timer = { callback, unref: () => timer };
    timer.refresh = () => {
      timer.at = this.now + ms;
      this.#timers.add(timer);
      return timer;
    };
    return timer.refresh();
  }

  clearTimeout(timer) {
    this.#timers.delete(timer);
  }

  /** Fires the earliest timer that is due by `limit`. False if there is none. */
  async fire(limit = Infinity) {
    const [timer] = [...this.#timers].sort((a, b) => a.at - b.at);
    if (timer === undefined || timer.at > limit) return false;
    this.#timers.delete(timer);
    this.now = timer.at;
    timer.callback();
    await turn();
    return true;
  }

  async pass(ms) {
    const end = this.now + ms;
    while (await this.fire(end));
    this.now = end;
  }
}

function leadershipOf(term) {
  let isOver = false;
  const token = { epoch: '1', term };
  const lease = { check: () => !isOver, status: () => ({ token, remainingMs: isOver ? 0 : 1 }) };
  const { leadership, drain, end } = grant(lease, token, `term ${term}`);
  const lose = () => {
    isOver = true;
    end('expired');
  };
  return { leadership, drain: () => drain('resigned'), lose };
}

function errorOf(kind, leadership) {
  if (kind === 'error') return new TypeError('boom');
  if (kind === 'abort') return new DOMException('aborted', 'AbortError');
  return kind === 'reason' ? leadership.draining.reason : new InterrexError('refused', kind);
}

async function play(
  { policy: overrides, verdict = 'resign', elections = 1, calls },
  keptAway = [],
) {
  const limits = Object.entries({ ...table.defaults, ...overrides });
  const policy = { ...DEFAULTS, ...Object.fromEntries(limits.filter(([, ms]) => ms !== null)) };
  const seen = { reports: [], delays: [], starts: [], working: [], failing: [], giveUps: [] };
  const [clock, remaining, faults] = [new Clock(), [...calls], []];
  let [terms, supervising, running, holds, notBefore] = [0, 0, 0, 0, 0];
  let now, thrown;

  const elect = () => {
    now = leadershipOf(++terms);
    notBefore = 0;
    supervising++;
    void supervisor.supervise(now.leadership).then(() => supervising--);
  };
  const actions = {
    progress: (own) => own.progress(),
    pass: (_, ms) => clock.pass(Number(ms)),
    drain: () => now.drain(),
    lose: () => now.lose(),
    elect,
    aborted: (own) => own.draining.aborted || faults.push('it was not aborted'),
    not: (own) => own.draining.aborted && faults.push('it was aborted'),
  };
  const handler = async (own) => {
    if (running > 0) faults.push('two calls overlap');
    if (clock.now < notBefore) faults.push('it was restarted before its delay');
    if (remaining.length === 0) return void faults.push('it was called once too often');
    if (policy.interval) seen.starts.push(clock.now);
    running++;
    try {
      for (const step of remaining.shift()) {
        const [verb, argument] = step.split(' ');
        await turn();
        if (verb === 'throw') throw (thrown = errorOf(argument, own));
        await actions[verb](own, argument);
      }
    } finally {
      running--;
    }
  };
  const task = {
    name: 'the work',
    call: Work.prototype.callOf(handler),
    hold: () => (holds++, () => holds--),
    judge: () => verdict,
    keepAway: () => keptAway.push(clock.now),
    giveUp: (why) => seen.giveUps.push(why),
    ...(!policy.interval && {
      noteWorking: (isWorking) => seen.working.push(isWorking),
      noteFailing: (isFailing) => seen.failing.push([isFailing, clock.now]),
    }),
    report({ kind, error, failure }) {
      seen.reports.push(kind);
      if (kind === 'error' ? error !== thrown : error.code !== 'TIMEOUT') faults.push(error);
      if (failure === undefined) return;
      seen.delays.push(failure.delay);
      notBefore = clock.now + failure.delay;
    },
  };
  const supervisor = new Supervisor(policy, task, clock);

  for (let left = elections; left > 0; left--) {
    now?.lose();
    elect();
    for (await turn(); running + supervising > 0; await turn())
      if (running === 0) assert.ok(await clock.fire(), 'the supervisor waits for nothing');
  }
  while (seen.failing.length % 2) assert.ok(await clock.fire(), 'the report never ends');
  assert.deepEqual({ faults, remaining, holds }, { faults: [], remaining: [], holds: 0 });
  return seen;
}

for (const scenario of table.cases) {
  it(scenario.name, async () => {
    const nothing = { reports: [], delays: [], starts: [], working: [], failing: [], giveUps: [] };
    assert.deepEqual(await play(scenario), { ...nothing, ...scenario.expect });
  });
}

it('a pass that hangs is reported each second of a leadership that comes back', async () => {
  const keptAway = [];
  const calls = [['pass 15500', 'lose', 'elect', 'pass 2500', 'lose']];
  await play({ policy: { interval: 150, progressTimeout: 10_000 }, calls }, keptAway);
  assert.deepEqual(keptAway, [16_500, 17_500]);
});
