'use strict';
// The store and the producers of one trial, and the record of their calls. Each producer reaches the queues through a proxy of its
// own, and the election directly.

const assert = require('node:assert/strict');
const { spawn } = require('node:child_process');
const { once } = require('node:events');
const path = require('node:path');
const readline = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const { startProxy } = require('../node/support/proxy.js');
const { CHUNK, QUEUES, waysOf } = require('./calls.js');
const stores = require('./stores.js');

const PROGRAMS = {
  'Node.js': [process.execPath, `${__dirname}/producer.js`],
  Python: [path.join(__dirname, '../../.venv/bin/python'), `${__dirname}/producer.py`],
};
const TRAFFIC_MS = 100;
const LIMIT_MS = 60_000;

const isOpen = ({ outcome, isOrphan }) => !outcome && !isOrphan;

class Site {
  producers = [];
  store;
  #calls = [];
  #crashes = [];
  #warnings = [];
  #hasTraffic = false;
  #hasCut = false;
  #t;
  #setup;
  #random;
  #ways;

  constructor(t, setup, random) {
    this.#t = t;
    this.#setup = setup;
    this.#random = random;
    this.#ways = waysOf(setup, random);
  }

  async start() {
    const traffic = setInterval(() => this.#hasTraffic && this.#addAnything(), TRAFFIC_MS);
    this.#t.after(() => {
      clearInterval(traffic);
      return Promise.all(this.producers.map((it) => it.kill()));
    });
    this.store = await stores[this.#setup.store](this.#t, this.#setup.copy);
    await Promise.all([0, 1].map((slot) => this.launch(slot)));
    await this.added();
    this.#hasTraffic = true;
  }

  async #until(condition, what) {
    for (const end = Date.now() + LIMIT_MS; Date.now() < end; await sleep(25)) {
      assert.deepEqual(this.#crashes, []);
      const value = await condition();
      if (value) return value;
    }
    const calls = [...this.#calls.filter(isOpen).slice(0, 3), ...this.#calls.slice(-3)];
    const lines = [...calls.map((it) => JSON.stringify(it)), ...this.#warnings.slice(-8)];
    assert.fail([`stuck, it did not happen: ${what}`, ...lines].join('\n'));
  }

  // ---- producers -------------------------------------------------------------------------------

  /** Python's package has the scripts of BullMQ 6. */
  async launch(slot) {
    const language = slot === 1 && this.#setup.copy === 'bullmq-6' ? 'Python' : 'Node.js';
    const { port, electionUrl } = this.store;
    const proxy = await startProxy(this.#t, port);
    const settings = {
      ...this.#setup,
      electionUrl,
      port: proxy.port,
      queue: QUEUES[0],
      chunk: CHUNK,
    };
    const [program, file] = PROGRAMS[language];
    const child = spawn(program, [file, JSON.stringify(settings)]);
    const gone = once(child, 'close');
    const calls = new Map();
    let errors = '';
    const producer = {
      slot,
      language,
      child,
      proxy,
      calls,
      tell: (order) => child.stdin.write(`${JSON.stringify(order)}\n`),
      async kill() {
        producer.isKilled = true;
        child.kill('SIGKILL');
        await gone;
        producer.term = 0;
        for (const call of calls.values()) if (!call.outcome) call.isOrphan = true;
      },
    };
    child.stdin.on('error', () => {});
    child.stderr.on('data', (data) => (errors += data));
    gone.then(() => producer.isKilled || this.#crashes.push(`${language} ended: ${errors}`));
    readline.createInterface(child.stdout).on('line', (text) => {
      const { id, began, warning, crash, ...rest } = JSON.parse(text);
      if (id) calls.get(id).outcome = rest;
      else if (began) calls.get(began).hasBegun = true;
      else if (warning) this.#warnings.push(warning);
      else if (crash) this.#crashes.push(crash);
      else producer.term = rest.term;
    });
    this.producers[slot] = producer;
    await this.#until(() => producer.term !== undefined, `${language} starts`);
  }

  #leader = (except) => this.producers.find((it) => it !== except && it.term > 0);

  leader = (except) => this.#until(() => this.#leader(except), 'a producer leads');

  /** Hands over to this producer, and waits for an add of its own. */
  async lead(slot) {
    const [wanted, other] = [this.producers[slot], this.producers[1 - slot]];
    await this.#until(() => {
      if (other.term > 0) other.tell({ resign: true });
      return wanted.term > 0;
    }, `${wanted.language} leads`);
    await this.added();
    return wanted;
  }

  // ---- calls -----------------------------------------------------------------------------------

  #add(producer, way) {
    const calls = this.#ways[way]().map((shape) => {
      const call = { id: `call-${this.#calls.length}`, way, language: producer.language, ...shape };
      this.#calls.push(Object.assign(call, { followsCut: this.#hasCut }));
      producer.calls.set(call.id, call);
      return call;
    });
    producer.tell({ calls });
    return calls;
  }

  #waysWith = (withLarge) =>
    Object.keys(this.#ways).filter((it) => withLarge || it !== 'large bulk');

  /** Now and then the standby tries too. */
  #addAnything() {
    const anyone = this.#random.pick(...this.producers);
    const producer = this.#random.chance(0.2) ? anyone : this.#leader();
    const way = this.#random.pick(...this.#waysWith(this.#setup.store === 'PostgreSQL'));
    // A backlog would exhaust the client's connections while the store is away.
    if (producer && this.#calls.filter(isOpen).length < 10) this.#add(producer, way);
  }

  /** Resolves with the calls once they have begun. On Redis a large bulk costs a second of CPU. */
  async addInEveryWay(producer, { withLarge } = {}) {
    const ways = this.#waysWith(withLarge || this.#setup.store === 'PostgreSQL');
    const calls = ways.flatMap((way) => this.#add(producer, way));
    await this.#until(() => calls.at(-1).hasBegun, 'the calls begin');
    await sleep(100); // for their requests to leave
    return calls;
  }

  ended = (calls) => this.#until(() => !calls.some(isOpen), 'the calls end');

  /** Waits until a new call in this way succeeds. */
  added(except, way = 'single') {
    return this.#until(async () => {
      const calls = this.#add(await this.leader(except), way);
      await this.ended(calls);
      return calls.every(({ outcome }) => !outcome.error);
    }, `the leader adds: ${way}`);
  }

  async recovered() {
    await this.added();
    await sleep(3 * TRAFFIC_MS);
  }

  async withoutTraffic(work) {
    this.#hasTraffic = false;
    await work();
    this.#hasTraffic = true;
  }

  /** Runs a fault that breaks connections, so that replies can get lost. */
  async cut(fault) {
    this.#hasCut = true;
    for (const call of this.#calls.filter(isOpen)) call.followsCut = true;
    await fault();
  }

  /** Has each producer succeed in every way, and returns the record. */
  async finish() {
    this.#hasTraffic = false;
    for (const slot of this.producers.keys()) {
      await this.lead(slot);
      for (const way of this.#waysWith(true)) await this.added(undefined, way);
    }
    await this.ended(this.#calls);
    const queues = await Promise.all(QUEUES.map((queue) => this.store.jobs(queue)));
    return { calls: this.#calls, queues, crashes: this.#crashes, warnings: this.#warnings };
  }
}

module.exports = { Site };
