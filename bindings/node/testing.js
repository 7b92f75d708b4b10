'use strict';
// TestElection: an election that a unit test decides. It is a real one, in memory, beside a rival that leads until elect()
// and again from depose() on. So all that the code under test is told, and its order, is the core's. The core can't be made
// to lose a leadership, only to give it up: TestHandle tells that as a loss. Without an addon, absent/handle.js stands in
// for the core.

const { randomUUID } = require('node:crypto');
const native = require('./native.js');
const { argumentError } = require('./arguments.js');
const { Election } = require('./election.js');
const { INTERRUPTED } = require('./once.js');

// A test may stand still for long, in a debugger above all. The heartbeat is short because setMeta() waits for one.
const PATIENT = { url: 'memory:', heartbeat: 100, timeout: 600_000, stallLimit: 0 };

const GIVEN_UP = ['resigned', 'transferred', 'stopped'];

const Handle = native.isAbsent ? require('./absent/handle.js').StandIn : native.Handle;

class TestHandle extends Handle {
  rival; // leads before this member takes part
  #joining = null; // promise, until it takes part
  #loss = null; // the reason that the test gave, until the end has been told
  #ticks = new Set(); // tickets of the ticks that run
  #running = 0; // pieces of leader work
  #forgotten = 0; // those that a loss did not wait for, and that have not ended yet

  start() {
    this.#joining = this.#join();
  }

  async #join() {
    this.rival.ref(); // this member does not hold the event loop yet
    await this.rival.start();
    await this.rival.whenLeader();
    super.start();
    this.rival.unref();
    this.#joining = null;
  }

  stop() {
    if (this.#joining === null) super.stop();
    else this.#joining.then(() => super.stop());
  }

  idle() {
    super.idle();
    this.rival.stop();
  }

  /** Ends the leadership at once, whatever runs. */
  lose(reason) {
    this.resign();
    this.#loss = reason;
    for (; this.#running > 0; this.#running--, this.#forgotten++) super.workEnd();
    for (const ticket of this.#ticks) this.onceEnd(ticket, INTERRUPTED);
  }

  onceEnd(ticket, outcome) {
    this.#ticks.delete(ticket);
    return super.onceEnd(ticket, outcome);
  }

  workBegin() {
    const token = super.workBegin();
    if (token !== null) this.#running++;
    return token;
  }

  workEnd() {
    if (this.#forgotten > 0) {
      this.#forgotten--;
      return;
    }
    this.#running--;
    super.workEnd();
  }

  check(...leadership) {
    return this.#loss === null && super.check(...leadership);
  }

  nextEvent() {
    const event = super.nextEvent();
    if (event?.attempt > 0) this.#ticks.add(event.ticket);
    if (event === null || this.#loss === null) return event;
    // A loss knows no draining, which is told first, as an event of its own and as a role.
    if (event.kind === 'draining' || event.previous === 'leader') return this.nextEvent();
    if (event.kind === 'defeated') return { ...event, reason: this.#loss };
    if (event.previous !== 'draining') return event;
    this.#loss = null;
    return { ...event, previous: 'leader' };
  }
}

class TestElection extends Election {
  #handle;
  #rival;
  #isHeld = true;

  constructor({ name = 'testing', label, meta, drainLimit } = {}) {
    const place = { ...PATIENT, name, namespace: `testing-${randomUUID()}` };
    let handle;
    super(
      { ...place, label, meta, drainLimit },
      class extends TestHandle {
        constructor(...core) {
          super(...core);
          handle = this;
        }
      },
    );
    this.#rival = new Election({ ...place, label: 'another' }, Handle).unref();
    this.#handle = handle;
    handle.rival = this.#rival;
  }

  /** Starts it where nobody did, and has it lead. */
  elect() {
    return this.#holding(async () => {
      await this.start();
      await this.#rival.stop();
      const leadership = await this.whenLeader();
      await this.#rival.start();
      return leadership;
    });
  }

  /** Takes its leadership away, if it has one, and lets another lead. */
  async depose(reason = 'superseded') {
    const losses = Object.keys(this.metrics().defeatedBy).filter((it) => !GIVEN_UP.includes(it));
    if (!losses.includes(reason)) {
      throw argumentError(
        `depose() takes a loss reason, not ${String(reason)}: the reasons are ${losses.join(', ')}. To give up ` +
          'leadership, use resign(), transfer() or stop()',
        'ERR_INVALID_ARG_VALUE',
      );
    }
    if (!this.isLeader()) return;
    await this.#holding(async () => {
      const defeated = new Promise((resolve) => this.once('defeated', resolve));
      this.#handle.lose(reason);
      await defeated;
      while (this.leader === null) await new Promise((resolve) => this.once('leader', resolve));
    });
  }

  ref() {
    this.#isHeld = true;
    return super.ref();
  }

  unref() {
    this.#isHeld = false;
    return super.unref();
  }

  // The event loop must not end under a command, even where nothing but an unref()ed election is left in it.
  async #holding(command) {
    super.ref();
    try {
      return await command();
    } finally {
      if (!this.#isHeld) super.unref();
    }
  }
}

module.exports = { TestElection };
