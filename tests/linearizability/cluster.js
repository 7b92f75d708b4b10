'use strict';
// Members of one host: election in this process, the faulty network between them, and a record of what they publish and see.

const { setTimeout: sleep } = require('node:timers/promises');
const { Election } = require('interrex');

const TIMEOUT = 240;

class Cluster {
  /** For check-history. */
  history = [];
  voters = ['a', 'b', 'c'];
  /** By name: { election, process, leads }. */
  members = new Map();
  /** The network: for each packet, the delays of the copies that arrive. */
  route = () => [0];
  /** The newest value that was acknowledged, and the newest that was given to publish(). */
  acknowledged = 0;
  published = 0;
  /** A claimant has stopped waiting for a voter that may have had the only copy of the value. */
  warnedOfLoss = false;

  #disks;
  #random;
  #processes = 0;
  #clock = 0;
  #pending = new Set();

  constructor({ saves, random }) {
    this.#disks = saves ? new Map() : null;
    this.#random = random;
    for (const name of this.voters) this.start(name);
  }

  // One thread sees everything, so a counter orders it exactly.
  #record(kind, { process }, fields) {
    this.history.push({ kind, process, ...fields, at: ++this.#clock });
  }

  #track(promise) {
    this.#pending.add(promise);
    return promise.finally(() => this.#pending.delete(promise));
  }

  #transport(name, isAlive) {
    const send = (to, bytes) => {
      if (!isAlive()) return;
      const deliver = () => this.members.get(to)?.election.receive(name, bytes);
      for (const delay of this.route(name, to)) {
        if (delay > 0) setTimeout(deliver, delay);
        else deliver();
      }
    };
    const persist = async (state) => {
      await sleep(this.#random() * 6);
      if (isAlive()) this.#disks.set(name, Uint8Array.from(state));
    };
    return this.#disks ? { send, persist, restore: () => this.#disks.get(name) } : { send };
  }

  start(name) {
    const member = { process: this.#processes++, leads: false };
    const isAlive = () => this.members.get(name) === member;
    const election = new Election({
      name: 'register',
      url: `host:${this.voters}?self=${name}`,
      label: name,
      heartbeat: TIMEOUT / 6,
      timeout: TIMEOUT,
      startTimeout: 600_000,
      transport: this.#transport(name, isAlive),
    });
    member.election = election;
    this.members.set(name, member);
    election.on('elected', (leadership) => {
      const value = election.value ?? 0;
      // An event that is handled after its leadership has ended promises nothing.
      if (!isAlive() || !leadership.check()) return;
      this.#record('inherit', member, { value, term: leadership.term });
      member.leads = true;
    });
    election.on('defeated', () => (member.leads = false));
    election.on('value', ({ value }) => this.#record('show', member, { value }));
    election.on('warning', ({ message }) => (this.warnedOfLoss ||= /value.* lost/.test(message)));
    election.on('error', () => {}); // outages are the point
    this.#track(
      election.start().catch((error) => {
        if (isAlive()) throw error;
      }),
    );
  }

  /** Nothing that the member sends or saves from here on has any effect. */
  crash(name) {
    const { election } = this.members.get(name);
    this.members.delete(name);
    this.#track(election.stop());
  }

  /** The name of a member that believes that it leads. */
  get leader() {
    return [...this.members.keys()].find((name) => this.members.get(name).leads);
  }

  publish(name) {
    const member = this.members.get(name);
    const value = ++this.published;
    const call = ++this.#clock;
    const end = (outcome) => this.#record('publish', member, { value, call, outcome });
    return this.#track(
      member.election.publish(value).then(
        () => {
          this.acknowledged = Math.max(this.acknowledged, value);
          end('acknowledged');
        },
        ({ code }) => end(code),
      ),
    );
  }

  async close() {
    for (const name of [...this.members.keys()]) this.crash(name);
    await Promise.all(this.#pending);
  }
}

module.exports = { Cluster, TIMEOUT };
