'use strict';
// Stands in for the addon's Handle under a test election and its rival. There is no protocol, lease or backend here: when one
// of the two stops leading, the other leads. It emits the core's events in the core's order, which a test compares.

const { randomBytes } = require('node:crypto');
const os = require('node:os');
const { clearTimeout, setTimeout } = require('node:timers'); // taken now, before a test fakes them
const { MessageChannel } = require('node:worker_threads');
const { InterrexError } = require('../common/error.js');
const { Calls } = require('./calls.js');
const { FAILED, KEEP, Ticks } = require('./ticks.js');

/** @import { Token } from '../index.js' */
/** @import { Request } from './ticks.js' */
/** @typedef {{ members: StandIn[], leader: StandIn | null, term: number, incarnation: string }} Place */

const DRAIN_LIMIT_MS = 5000;
const REMAINING_MS = 600_000; // a test election's timeout; no time passes here
const MESSAGE_MAX = 65_536;
const REASONS = [
  ...['resigned', 'transferred', 'stopped', 'expired', 'cut-off', 'presence-lost', 'superseded'],
  ...['record-lost', 'store-changed', 'clock-jump', 'host-stalled', 'forked'],
];
const UNCOUNTED = [
  ...['renewals', 'operations', 'failures', 'reconnects', 'eventsDropped', 'messagesReceived'],
  ...['messagesDropped', 'lastRoundTripMs', 'roundTripsMs'],
];

const newId = () => randomBytes(16).toString('hex');
const noMember = () => new InterrexError('no such member in this election', 'NO_MEMBER');

/** @type {Map<string, Place>} By namespace and name: the places whose second member has not been made yet. */
const unpaired = new Map();

/** @param {string} key @returns {Place} */
function placeOf(key) {
  const fresh = { members: [], leader: null, term: Date.now(), incarnation: newId() };
  const place = unpaired.get(key) ?? fresh;
  if (!unpaired.delete(key)) unpaired.set(key, place);
  return place;
}

class StandIn {
  #name;
  #label;
  #drainLimitMs;
  #place;
  #ticks;
  #storesJobErrors;
  #role = 'stopped';
  /** @type {string | null} */
  #id = null;
  /** @type {Buffer | null} */
  #meta;
  /** @type {Buffer | null} */
  #value = null;
  #version = { term: 0, index: 0 };
  /** @type {Token | null} */
  #token = null;
  /** @type {Token | null} The leadership that ends with its last running job. */
  #resigning = null;
  /** @type {{ id: string | null, label: string, term: number } | null} */
  #leader = null;
  /** @type {{ reason: string, timer: NodeJS.Timeout } | null} */
  #draining = null;
  #work = 0;
  #tickets = 0;
  #isStopping = false;
  #isEligible = true;
  #keepsAlive = true;
  #counts = { elected: 0, defeated: 0, messagesSent: 0 };
  #defeatedBy = Object.fromEntries(REASONS.map((reason) => [reason, 0]));
  #history = '';
  /** @type {object[]} */
  #events = [];
  /** @type {MessageChannel | null} Wakes the event loop and keeps it alive. Fake timers leave it alone. */
  #channel = null;

  /** @type {Calls} */
  #calls = new Calls({
    id: () => (this.#role === 'stopped' || this.#isStopping ? null : this.#id),
    leader: () => {
      const { leader } = this.#place;
      if (!leader || !leader.#token || leader.#draining) return null;
      return { calls: leader.#calls, token: { ...leader.#token } };
    },
    tell: (event) => this.#tell(event),
    onEnd: () => this.#endIfDrained(),
  });

  onReady = () => {};
  isLeader = () => this.#role === 'leader';

  /** @param {string} _url @param {string[]} pairs - the core's keys and values in turn */
  constructor(_url, pairs) {
    const options = new Map(pairs.flatMap((key, i) => (i % 2 ? [] : [[key, pairs[i + 1]]])));
    const meta = options.get('meta');
    this.#name = options.get('name');
    this.#label = options.get('label') ?? `${os.hostname()}:${process.pid}`;
    this.#meta = meta === undefined ? null : Buffer.from(meta);
    this.#drainLimitMs = Number(options.get('drain_limit_ms') ?? DRAIN_LIMIT_MS);
    this.#place = placeOf(`${options.get('namespace')}/${this.#name}`);
    this.#storesJobErrors = options.get('store_job_errors') !== 'false';
    this.#ticks = new Ticks(this.#label, (ticket, answer) => this.#settle(ticket, answer));
  }

  // ---- life ------------------------------------------------------------------------------------

  start() {
    this.#channel = new MessageChannel();
    this.#channel.port1.on('message', () => (this.onReady(), this.#keepLoop()));
    this.#channel.port2.postMessage(null); // events may be waiting already
    this.#keepLoop();
    this.#id = newId();
    this.#place.members.push(this);
    this.#become('follower');
    this.#tell({ kind: 'connected', connected: true });
    this.#seeLeader();
    this.#tellMembers();
    this.#tell({ kind: 'started' });
    if (!this.#place.leader && this.#isEligible) this.#win();
  }

  stop() {
    if (this.#role === 'stopped') return;
    this.#isStopping = true;
    this.#keepLoop();
    this.#ticks.stop();
    this.#calls.advance();
    if (this.#role === 'leader') this.#drain('stopped');
    else if (!this.#draining) this.#leave();
  }

  idle() {
    this.#isStopping = false;
    this.#channel?.port1.close();
    this.#channel = null;
  }

  /** @param {boolean} keepsAlive */
  keepAlive(keepsAlive) {
    this.#keepsAlive = keepsAlive;
    this.#keepLoop();
  }

  nextEvent() {
    return this.#events.shift() ?? null;
  }

  #keepLoop() {
    const isNeeded = this.#keepsAlive || this.#isStopping || this.#events.length > 0;
    this.#channel?.port1[isNeeded ? 'ref' : 'unref']();
  }

  #leave() {
    this.#place.members = this.#place.members.filter((member) => member !== this);
    if (this.#leader) this.#tell({ kind: 'leader', leader: (this.#leader = null) });
    this.#become('stopped');
    this.#tell({ kind: 'connected', connected: false });
    this.#tell({ kind: 'stopped' });
    this.#tellMembers();
  }

  // ---- leadership ------------------------------------------------------------------------------

  resign() {
    this.#needToLead();
    this.#drain('resigned');
  }

  hasRunningJobs() {
    return this.#ticks.hasRun(this.#token);
  }

  resignAfterJobs() {
    if (this.hasRunningJobs()) this.#resigning = this.#token;
    else this.resign();
  }

  /** @param {string} id */
  transfer(id) {
    this.#needToLead();
    if (id === this.#id || !this.#find(id)) throw noMember();
    this.#drain('transferred');
  }

  /** @param {number} needMs */
  leads(needMs) {
    return this.#role === 'leader' && needMs <= REMAINING_MS;
  }

  /** @param {number} needMs @param {number} term */
  check(needMs, term) {
    return this.#token?.term === term && needMs <= REMAINING_MS;
  }

  workBegin(joinsDrain = false) {
    if (joinsDrain ? !this.#token : this.#role !== 'leader') return null;
    this.#work++;
    return { ...this.#token };
  }

  workEnd() {
    this.#work--;
    this.#endIfDrained();
  }

  #win() {
    const place = this.#place;
    this.#become('candidate');
    this.#seeLeader();
    place.leader = this;
    this.#token = { term: ++place.term, incarnation: place.incarnation };
    this.#counts.elected++;
    this.#tell({ kind: 'elected', token: { ...this.#token } });
    for (const member of place.members) member.#seeLeader();
    this.#become('leader');
    this.#ticks.advance(this.#token);
    for (const member of place.members) member.#calls.advance();
  }

  /** @param {string} reason */
  #drain(reason) {
    const timer = setTimeout(() => this.#end(reason), this.#drainLimitMs).unref();
    this.#draining = { reason, timer };
    this.#tell({ kind: 'draining', token: { ...this.#token }, reason });
    this.#become('draining');
    this.#endIfDrained();
  }

  // Later, as the core's thread does: the caller still marks the leadership as given up.
  #endIfDrained() {
    const draining = this.#draining;
    if (!draining) return;
    Promise.resolve().then(() => {
      const isBusy = this.#work > 0 || this.#ticks.isBusy || this.#calls.isBusy;
      if (draining === this.#draining && !isBusy) this.#end(draining.reason);
    });
  }

  /** @param {string} reason */
  #end(reason) {
    const place = this.#place;
    clearTimeout(this.#draining?.timer);
    this.#tell({ kind: 'defeated', token: { ...this.#token }, reason, leader: null });
    this.#draining = this.#token = place.leader = null;
    this.#counts.defeated++;
    this.#defeatedBy[reason]++;
    this.#seeLeader();
    this.#become('follower');
    if (this.#isStopping) this.#leave();
    const candidates = place.members.filter((member) => member.#isEligible);
    const next = candidates.find((member) => member !== this) ?? candidates.at(0);
    if (next) next.#win();
  }

  #needToLead() {
    if (this.#role !== 'leader')
      throw new InterrexError('this member is not the leader', 'NOT_LEADER');
  }

  #needToRun() {
    if (this.#role === 'stopped') throw new InterrexError('the election is stopped', 'STOPPED');
  }

  // ---- what is known ---------------------------------------------------------------------------

  status() {
    return {
      role: this.#role,
      id: this.#id,
      token: this.#token && { ...this.#token },
      remainingMs: this.#token ? REMAINING_MS : 0,
      leader: this.#leader && { ...this.#leader },
      guarantee: 'exclusive',
      connected: this.#role !== 'stopped',
    };
  }

  members() {
    return this.#place.members.map((member) => ({
      ...{ id: member.#id, label: member.#label, role: member.#token ? 'leader' : 'follower' },
      ...{ candidate: member.#isEligible, meta: member.#meta, lastSeenMs: 0 },
    }));
  }

  /** @param {string} id */
  metaOf(id) {
    const member = this.#find(id);
    return member ? member.#meta : null;
  }

  metrics() {
    const uncounted = Object.fromEntries(UNCOUNTED.map((name) => [name, 0]));
    return { ...uncounted, ...this.#counts, defeatedBy: { ...this.#defeatedBy } };
  }

  history = () => this.#history;
  successions = () => '[]';
  problems = () => '[]';
  state = () => JSON.stringify({ name: this.#name, ...this.status() });
  isCaughtUp = () => this.#leader !== null;
  value = () => this.#value;
  jobs = () => JSON.stringify(this.#ticks.list());
  messageMax = () => MESSAGE_MAX;
  whenCaughtUp = () => this.#done();
  refreshMembers = () => (this.#channel ? this.#done() : 0);
  jobConflict = () => null;
  workFailed() {}
  workDeclare() {}
  beginIdle() {}
  noteUse() {}
  workFailing() {}

  // The test assigns a group's partitions.
  divide() {}
  share() {}
  noteOwned() {}
  noteWorking() {}
  noteKeys() {}

  /** @param {string} id */
  #find(id) {
    return this.#place.members.find((member) => member.#id === id.toLowerCase());
  }

  // ---- requests --------------------------------------------------------------------------------

  /** @param {Buffer} bytes @param {boolean} waits */
  setMeta(bytes, waits) {
    this.#meta = bytes;
    this.#tellMembers();
    return waits ? this.#done() : 0;
  }

  /** The test decides who leads. @param {number} _priority @param {boolean} waits */
  setPriority(_priority, waits) {
    return waits ? this.#done() : 0;
  }

  /** @param {boolean} isEligible @param {boolean} waits */
  setEligible(isEligible, waits) {
    this.#isEligible = isEligible;
    if (!isEligible && this.#role === 'leader') this.#drain('resigned');
    if (isEligible && this.#role === 'follower' && !this.#place.leader) this.#win();
    this.#tellMembers();
    return waits ? this.#done() : 0;
  }

  /** The rival listens to nothing, so the message goes nowhere. @param {string} to */
  send(to) {
    this.#needToRun();
    const member = to === 'leader' ? this.#place.leader : this.#find(to);
    if (member === this)
      throw new InterrexError('a member cannot send a message to itself', 'STATE');
    if (!member && to !== 'all' && to !== 'followers') throw noMember();
    this.#counts.messagesSent++;
    return this.#done();
  }

  checkSaving() {}

  /** @param {Buffer} data */
  publish(data) {
    if (!this.#draining) this.#needToLead();
    const { term } = this.#place;
    this.#version = { term, index: this.#version.term === term ? this.#version.index + 1 : 1 };
    this.#value = data;
    this.#tell({ kind: 'value', version: { ...this.#version }, data });
    return this.#done({ version: { ...this.#version } });
  }

  /** @param {Request} request */
  onceBegin(request) {
    if (request.mode !== KEEP && (this.#isStopping || this.#role === 'stopped'))
      throw new InterrexError('the election is stopped', 'STOPPED');
    const ticket = ++this.#tickets;
    const error = this.#ticks.warningFor(request);
    if (error) this.#tell({ kind: 'warning', error });
    this.#ticks.begin(ticket, request);
    this.#ticks.advance(this.#draining ? null : this.#token);
    return ticket;
  }

  onceOwed() {
    return null;
  }

  /** @param {number} ticket */
  onceLastSuccess(ticket) {
    return this.#ticks.lastSuccess(ticket);
  }

  onceAborted() {
    return null;
  }

  graceExtension() {
    return 0;
  }

  /** @param {number} ticket @param {string} name @param {string} message */
  onceFail(ticket, name, message) {
    this.#ticks.explain(ticket, name, this.#storesJobErrors ? message : '');
    return this.onceEnd(ticket, FAILED);
  }

  /** @param {number} ticket @param {number} outcome */
  onceEnd(ticket, outcome) {
    const isInterrupted = this.#ticks.end(ticket, outcome, this.#token, this.#draining !== null);
    this.#ticks.advance(this.#draining ? null : this.#token);
    if (this.isLeader() && this.#resigning === this.#token) this.resignAfterJobs();
    this.#endIfDrained();
    return isInterrupted;
  }

  /** @param {Parameters<Calls['ask']>} call */
  ask(...call) {
    return this.#calls.ask(...call);
  }

  /** @param {Parameters<Calls['answer']>} answer */
  answer(...answer) {
    this.#calls.answer(...answer);
  }

  /** @param {Parameters<Calls['handle']>} handler */
  handle(...handler) {
    this.#calls.handle(...handler);
  }

  cancel = (/** @type {number} */ ticket) => this.#calls.cancel(ticket);
  awaited() {} // a call's timer keeps the event loop alive

  receive() {
    throw new InterrexError('only host: accepts packets and voters', 'UNSUPPORTED');
  }

  keepLocks() {}

  lock() {
    throw new InterrexError('a lock needs the native addon, which is not loaded', 'UNSUPPORTED');
  }

  lockHolder = this.lock;
  setVoters = this.receive;
  addVoter = this.receive;
  removeVoter = this.receive;

  // ---- events ----------------------------------------------------------------------------------

  /** @param {object} event */
  #tell(event) {
    if (this.#events.push(event) > 1) return;
    this.#channel?.port2.postMessage(null);
    this.#keepLoop();
  }

  /** @param {string} role */
  #become(role) {
    this.#tell({ kind: 'role', role, previous: this.#role });
    this.#history += `${new Date().toISOString()} ${this.#role}: becomes ${role}\n`;
    this.#role = role;
  }

  #seeLeader() {
    const { leader, term } = this.#place;
    if (!leader && !this.#leader) return;
    this.#leader = leader && { id: leader.#id, label: leader.#label, term };
    this.#tell({ kind: 'leader', leader: this.#leader && { ...this.#leader } });
  }

  #tellMembers() {
    if (this.#id) for (const member of this.#place.members) member.#tell({ kind: 'members' });
  }

  /** @param {number} ticket @param {object} [answer] */
  #settle(ticket, answer) {
    this.#tell({ kind: 'settled', ticket, attempt: 0, token: null, error: null, ...answer });
  }

  /** The ticket of a request that is settled already. @param {object} [answer] */
  #done(answer) {
    this.#settle(++this.#tickets, answer);
    return this.#tickets;
  }
}

module.exports = { StandIn };
