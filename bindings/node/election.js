'use strict';
// The Election class: the core's calls and events in the shape Node expects (promises, an EventEmitter, AbortSignals).
// It decides nothing about leadership: every answer is the core's at the moment of asking, every event the core's in
// the core's order. Events may be stale by the time they run here; the getters never are.

const { EventEmitter } = require('node:events');
const { inspect } = require('node:util');
const native = require('./native.js');
const { argumentError, checkNeed, checkWaiting } = require('./arguments.js');
const { InterrexError, configError, warn } = require('./error.js');
const { shape, openHandle } = require('./options.js');
const { Events } = require('./events.js');
const { Leaderships } = require('./leaderships.js');
const { lead, tryLead } = require('./lead.js');
const { logIn } = require('./credentials.js');
const { Carrier } = require('./carrier.js');
const { CaughtUp } = require('./caught-up.js');
const { Conversation } = require('./conversation.js');
const { Jobs } = require('./once.js');
const { Requests } = require('./requests.js');
const { Pulse } = require('./pulse.js');
const { releaseAtExit, begins, over } = require('./process.js');
const { show } = require('./show.js');
const { Waiters, deferred } = require('./waiters.js');

const OBSERVER =
  'this member was opened with candidate: false or hidden: true and never leads: remove that option, or listen for ' +
  'the leader event to learn who leads';

const stopped = (what = 'the election is stopped') => new InterrexError(what, 'STOPPED');

class Election extends EventEmitter {
  #handle;
  #name;
  #mayLead;
  #events;
  #isLeader;
  #starting = null; // deferred, from start() until it has stopped: the promise that start() gives
  #stopping = null; // deferred, from stop() until the stopped event
  #lastError = null; // of this start, before it took part
  #leaderships;
  #waiters = new Waiters();
  #endings = new Waiters(); // for the next defeated event
  #conversation;
  #carrier;
  #caughtUp;
  #credentials;
  #pulse;
  #requests = new Requests();
  #jobs;
  #work = { begin: () => this.#leaderships.beginWork(), end: () => this.#handle.workEnd() };
  [Symbol.for('interrex.workFailed')] = () => this.#handle.workFailed(); // for @interrex/nestjs
  [Symbol.for('interrex.refresh')] = () => this.#conversation.refreshMembers(); // for compat

  constructor(options, /* from testing.js only */ Handle = native.Handle) {
    super();
    const { url, pairs, meta, stallLimitMs, name, mayLead } = shape(options);
    this.#handle = openHandle(Handle, options, url, pairs);
    this.#events = new Events(() => this.#handle.nextEvent());
    this.#leaderships = new Leaderships(this.#handle, this.#events);
    this.#isLeader = this.#handle.isLeader;
    this.#handle.onReady = () => this.#drain();
    this.#pulse = new Pulse(this.#handle, stallLimitMs);
    this.#name = name;
    this.#mayLead = mayLead;
    this.#conversation = new Conversation(this.#handle, meta, this.#requests);
    this.#jobs = new Jobs(this.#handle, this.#requests, (token) => this.#leaderships.of(token));
    this.#caughtUp = new CaughtUp(this.#handle, this.#requests);
    this.#carrier = new Carrier(this.#handle, options.transport);
    this.#credentials = options.credentials;
    releaseAtExit();
  }

  // ---- life ------------------------------------------------------------------------------------

  start() {
    if (this.#starting !== null) return this.#starting.promise;
    const starting = deferred();
    this.#starting = starting;
    if (this.#stopping === null) this.#begin(starting); // else once it has stopped
    return starting.promise;
  }

  async #begin(starting) {
    const isWanted = () => this.#starting === starting;
    try {
      if (this.#carrier.awaitsState) await this.#carrier.restore(isWanted, () => this.#run());
      else this.#run();
    } catch (error) {
      starting.reject(error);
      if (!isWanted()) return;
      this.#starting = null;
      this.#waiters.reject(stopped());
    }
  }

  #run() {
    this.#lastError = null;
    this.#handle.start();
    begins(this);
    this.#pulse.start();
  }

  stop() {
    const starting = this.#starting;
    this.#starting = null;
    if (starting !== null) {
      starting.reject(stopped('the election was stopped before it joined'));
      this.#waiters.reject(stopped());
    }
    if (this.#stopping !== null) return this.#stopping.promise;
    if (starting === null || this.#carrier.awaitsState) return Promise.resolve();
    const stopping = (this.#stopping = deferred());
    try {
      this.#handle.stop();
    } catch (error) {
      this.#stopping = null;
      this.#starting = starting;
      stopping.reject(error);
      return stopping.promise;
    }
    this.#leaderships.givenUp('stopped');
    return stopping.promise;
  }

  [Symbol.asyncDispose]() {
    return this.stop();
  }

  ref() {
    this.#handle.keepAlive(true);
    return this;
  }

  unref() {
    this.#handle.keepAlive(false);
    return this;
  }

  // ---- am I the leader? ------------------------------------------------------------------------

  isLeader(needMs = 0) {
    if (needMs === 0) return this.#isLeader();
    checkNeed(needMs);
    return this.#handle.leads(needMs);
  }

  async whenLeader(options = {}) {
    checkWaiting(options, 'whenLeader');
    const { signal } = options;
    if (signal?.aborted) throw signal.reason;
    if (!this.#mayLead) throw configError(OBSERVER);
    if (this.#starting === null) throw stopped('the election is stopped: start() it first');
    const { current } = this.#leaderships;
    if (current !== null && this.isLeader() && current.check()) return current;
    return this.#waiters.wait(signal);
  }

  lead(fn, options = {}) {
    return lead(this, this.#work, fn, options);
  }

  tryLead(fn) {
    return tryLead(this.#work, fn);
  }

  runOnce(job, tick, fn, options = {}) {
    return this.#jobs.run(job, tick, fn, options);
  }

  jobs() {
    return this.#jobs.list();
  }

  resetJob(job) {
    return this.#jobs.reset(job);
  }

  async resign() {
    this.#handle.resign();
    this.#leaderships.givenUp('resigned');
    await this.#endings.wait();
  }

  async transfer(id) {
    if (typeof id !== 'string')
      throw argumentError('transfer() takes the id of a member, a string of 32 hex digits');
    if (this.isLeader() && !this.#conversation.knows(id)) await this.#conversation.refreshMembers();
    this.#handle.transfer(id);
    this.#leaderships.givenUp('transferred');
    await this.#endings.wait();
  }

  // ---- what is known ---------------------------------------------------------------------------

  get role() {
    return this.#handle.status().role;
  }

  get id() {
    return this.#handle.status().id;
  }

  get term() {
    const { token, leader } = this.#handle.status();
    return token?.term ?? leader?.term ?? 0;
  }

  get token() {
    return this.#handle.status().token;
  }

  get leader() {
    return this.#conversation.introduce(this.#handle.status().leader);
  }

  get connected() {
    return this.#handle.status().connected;
  }

  get guarantee() {
    return this.#handle.status().guarantee;
  }

  isCaughtUp() {
    return this.#handle.isCaughtUp();
  }

  whenCaughtUp(options = {}) {
    return this.#caughtUp.wait(this.#starting?.promise, options);
  }

  members() {
    return this.#conversation.members();
  }

  metrics() {
    return this.#handle.metrics();
  }

  history() {
    return this.#handle.history().split('\n').filter(Boolean);
  }

  /** For the status page, which may come from another copy of this package: a line of JSON. */
  [Symbol.for('interrex.state')]() {
    return this.#handle.state();
  }

  /** What it is now, for logs: nothing of the URL, which may hold a password. */
  toJSON() {
    const { connected, role, id, term, token, guarantee, leader } = this;
    return { name: this.#name, connected, role, id, term, token, guarantee, leader };
  }

  [inspect.custom](...how) {
    return show.apply(this, how);
  }

  // ---- members to one another ------------------------------------------------------------------

  get meta() {
    return this.#conversation.meta;
  }

  setMeta(value) {
    return this.#conversation.setMeta(value, this.#starting !== null || this.#stopping !== null);
  }

  send(to, value) {
    return this.#conversation.send(to, value);
  }

  get value() {
    return this.#conversation.value;
  }

  publish(value) {
    return this.#conversation.publish(value);
  }

  // ---- the application's own network -----------------------------------------------------------

  receive(from, bytes) {
    this.#carrier.receive(from, bytes);
  }

  setVoters(names) {
    this.#carrier.setVoters(names);
  }

  addVoter(name) {
    this.#carrier.changeVoter('addVoter', name);
  }

  removeVoter(name) {
    this.#carrier.changeVoter('removeVoter', name);
  }

  // ---- events ----------------------------------------------------------------------------------

  #drain() {
    for (let event; (event = this.#events.next()) !== null;) {
      try {
        this.#take(event);
      } catch (error) {
        // A listener's mistake is the process's to know, and must not cost the events behind it.
        process.nextTick(() => {
          throw error;
        });
      }
    }
  }

  #take(event) {
    switch (event.kind) {
      case 'started':
        return this.#starting?.resolve();
      case 'elected':
        return this.#elected(event.token);
      case 'draining':
        return this.#leaderships.draining(event);
      case 'defeated':
        return this.#defeated(event);
      case 'leader':
        return this.emit('leader', this.#conversation.introduce(event.leader));
      case 'role':
        return this.emit('role', event.role, event.previous);
      case 'members': // a large list is costly to build
        return this.listenerCount('members') > 0 && this.emit('members', this.members());
      case 'login':
        return logIn(this.#handle, this.#credentials);
      case 'connected':
        return this.emit('connected', event.connected);
      case 'message':
      case 'value': {
        const told = this.#conversation.read(event);
        return told instanceof Error ? this.#tell('warning', told) : this.emit(event.kind, told);
      }
      case 'packet':
        return void this.#carrier.carry(event);
      case 'persist':
        return void this.#carrier.persist(event);
      case 'settled':
        return this.#requests.settle(event);
      case 'warning':
        return this.#tell('warning', event.error);
      case 'error':
        if (event.error.code !== 'OK') this.#lastError = event.error;
        return this.#tell('error', event.error);
      case 'stopped':
        return this.#stopped();
    }
  }

  #elected(token) {
    const leadership = this.#leaderships.elected(token, this.isLeader());
    if (!leadership.draining.aborted) this.#waiters.resolve(leadership);
    this.emit('elected', leadership);
  }

  #defeated(event) {
    this.#leaderships.defeated(event);
    this.#endings.resolve();
    this.emit('defeated', {
      term: event.token.term,
      reason: event.reason,
      leader: this.#conversation.introduce(event.leader),
    });
  }

  #stopped() {
    over(this);
    this.#pulse.stop();
    this.#handle.idle();
    this.#endings.resolve();
    this.#requests.end(stopped('the election was stopped before the operation completed'));
    const stopping = this.#stopping;
    const starting = this.#starting;
    this.#stopping = null;
    if (stopping !== null) {
      stopping.resolve();
      // In this turn: a stop() that came between would wait for the end of what never began.
      if (starting !== null) this.#begin(starting);
      return;
    }
    // Nobody asked: it could not take part.
    this.#starting = null;
    starting?.reject(this.#lastError ?? stopped('the election ended before it joined'));
    this.#waiters.reject(stopped());
  }

  // Without a listener: a warning of the process. An unreachable store never kills it.
  #tell(event, error) {
    if (this.listenerCount(event) > 0) this.emit(event, error);
    else warn(error);
  }
}

module.exports = { Election };
