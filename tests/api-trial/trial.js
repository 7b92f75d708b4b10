'use strict';
// One thread's sequence of random calls: the objects that it has, the choice of the next step, and their end.

const { setImmediate: nextTurn, setTimeout: sleep } = require('node:timers/promises');
const { Election, Partitions } = require('interrex');
const { credentials, errorHook, listener, transport } = require('./callbacks.js');
const { OPERATIONS } = require('./operations.js');
const { Values } = require('./values.js');

const COMMON_EVENTS = ['connected', 'warning', 'error'];
const EVENTS = {
  election: ['elected', 'defeated', 'leader', 'role', 'members', 'message', 'value'],
  group: ['assigned', 'revoked'],
};
/** Of the objects of one kind that the trial keeps. */
const MOST = { election: 6, group: 3, other: 16 };
/** Callbacks that call the API would otherwise multiply without end. */
const [DEEPEST_NESTING, STEPS_PER_ROUND] = [4, 25];

const onKept = (kind) => (trial) => {
  const object = trial.random.pick(...trial.kept[kind]);
  return object && trial.perform(kind, object);
};

const STEPS = {
  election: [58, onKept('election')],
  group: [22, onKept('group')],
  leadership: [3, onKept('leadership')],
  lock: [3, onKept('lock')],
  schedule: [2, onKept('schedule')],
  handler: [1, onKept('handler')],
  feed: [3, onKept('feed')],
  openElection: [3, (trial) => trial.open('election')],
  openGroup: [1.5, (trial) => trial.open('group')],
  drop: [0.8, (trial) => trial.drop(trial.random.pick('election', 'group'))],
  block: [0.1, ({ random }) => block(random.pick(20, 300))],
};

function block(ms) {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

class Trial {
  /** The objects that later steps may use, by kind. */
  kept = Object.fromEntries(Object.keys(OPERATIONS).map((kind) => [kind, []]));
  isOver = false;
  /** Runs after each step, also after those that callbacks take. */
  afterStep = () => {};
  #urls;
  #end;
  #nesting = 0;
  #stepsLeft = 0;
  /** @type {WeakRef<Election | Partitions>[]} */
  #remembered = [];

  /** @param {{ random, calls, urls: string[], queue?: object }} parts - without a queue there are no feeds */
  constructor({ random, calls, urls, queue }) {
    this.random = random;
    this.calls = calls;
    this.queue = queue;
    this.values = new Values(random, random.pick(0.01, 0.03, 0.1, 0.2), () => this.act());
    this.ended = new Promise((resolve) => (this.#end = resolve));
    this.#urls = urls;
  }

  /** Takes a few steps, and lets the event loop turn. */
  async round() {
    this.#stepsLeft = STEPS_PER_ROUND;
    for (let steps = 1 + this.random.below(10); steps > 0; steps--) this.act();
    await (this.random.chance(0.2) ? nextTurn() : sleep(this.random.below(12)));
  }

  /** Takes one random step. Never throws or rejects. */
  act() {
    if (this.isOver || this.#nesting >= DEEPEST_NESTING || this.#stepsLeft-- <= 0) return undefined;
    this.#nesting++;
    const step = this.kept.election.length === 0 ? 'openElection' : this.random.weighted(STEPS);
    const result = STEPS[step][1](this);
    this.#nesting--;
    this.afterStep();
    return result;
  }

  perform(kind, object, name = this.random.weighted(OPERATIONS[kind])) {
    return this.calls.make(`${kind}.${name}`, () => OPERATIONS[kind][name][1](object, this));
  }

  /** Waits for up to `ms`, and never beyond the trial's end. */
  pause(ms) {
    let timer;
    const elapsed = new Promise((resolve) => (timer = setTimeout(resolve, this.random.below(ms))));
    return Promise.race([elapsed, this.ended]).finally(() => clearTimeout(timer));
  }

  // ---- objects ---------------------------------------------------------------------------------

  keep(kind, object) {
    if (this.kept[kind].push(object) > MOST.other) this.kept[kind].shift();
  }

  /** For the end, which must also reach dropped objects, and undo ref() on a partition's election. */
  remember(object) {
    this.#remembered.push(new WeakRef(object));
  }

  /** Keeps a lock until a step or the trial's end releases it. */
  hold(lock) {
    this.keep('lock', lock);
    this.keep('leadership', lock);
    this.ended.then(() => this.pause(200)).then(() => this.perform('lock', lock, 'release'));
  }

  open(kind) {
    if (this.kept[kind].length >= MOST[kind]) return;
    const make = kind === 'election' ? () => this.#newElection() : () => this.#newGroup();
    const object = this.calls.make(`new ${kind}`, make);
    if (!object) return;
    for (const event of [...EVENTS[kind], ...COMMON_EVENTS])
      if (this.random.chance(0.4)) object.on(event, listener(this));
    this.kept[kind].push(object);
    if (this.random.chance(0.8)) this.perform(kind, object, 'start');
  }

  /** Forgets an object, which may still run, and collects garbage soon. */
  drop(kind) {
    const [object] = this.kept[kind].splice(this.random.below(this.kept[kind].length), 1);
    if (!object) return;
    this.remember(object);
    if (this.random.chance(0.7)) this.perform(kind, object, 'stop');
    setTimeout(globalThis.gc, this.random.below(50));
  }

  #newElection() {
    const { random, values } = this;
    return new Election({
      name: values.text('first', 'second'),
      ...this.#options(),
      ...random.some({ priority: values.number(0, 1), preempt: true }),
      ...random.some({ ephemeral: true, protocol: 'quorum' }, 0.07),
      ...(random.chance(0.05) && { hidden: true, candidate: false }),
    });
  }

  #newGroup() {
    const { random, values } = this;
    const count = random.pick(4, 4, 4, 4, 2, 40);
    return new Partitions({
      name: values.text(random.chance(0.85) ? `group-${count}` : 'group-4'),
      partitions: values.number(count),
      ...this.#options(),
      ...random.some({ weight: values.number(1, 3) }),
    });
  }

  #options() {
    const { random, values } = this;
    const options = {
      url: random.pick(...this.#urls),
      ...values.memberOptions(),
      ...random.some({ onError: errorHook(this) }),
      ...random.some({ credentials: credentials(this) }, 0.04),
    };
    if (options.url !== 'host:') return options;
    const self = random.pick('a', 'b');
    const url = `host:${random.pick(self, 'a,b,c')}?self=${self}`;
    return { ...options, url, transport: transport(this, self) };
  }

  // ---- the end ---------------------------------------------------------------------------------

  /** Ends all callbacks, and then calls `method` on every election and group that still exists. */
  async finish(method) {
    this.isOver = true;
    this.#end();
    if (this.random.chance(0.5)) await sleep(100);
    const others = this.#remembered.flatMap((reference) => reference.deref() ?? []);
    for (const object of [...this.kept.election, ...this.kept.group, ...others])
      this.calls.make(`the last ${method}`, () => object[method]());
  }
}

module.exports = { Trial };
