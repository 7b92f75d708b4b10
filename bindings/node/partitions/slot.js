'use strict';
// One partition in one member. Its election runs only while the partition is assigned here, but to the application it
// looks like an election that runs as long as the group does.

const { checkWaiting } = require('../arguments.js');
const { Election, IS_STARTED } = require('../election.js');
const { InterrexError } = require('../error.js');
const { stopped } = require('../life.js');
const { Waiters } = require('../waiters.js');

/** @import { Leadership } from '../index.js' */
/**
 * @typedef {object} Group
 * @property {Election} election - the group's own
 * @property {any} options
 * @property {any} Handle
 * @property {any} within - what the election shares with the group
 * @property {() => boolean} isRunning
 * @property {() => void} onFailure - the election may have ended although it is wanted
 * @property {(slot: Slot) => void} keep
 * @property {(...call: Parameters<Election['runOnce']>) => void} remember - a call that found the partition elsewhere
 * @property {(slot: Slot) => Promise<void> | undefined} replay - repeats those calls
 */

/** @param {unknown} error */
const isStopped = (error) => error instanceof InterrexError && error.code === 'STOPPED';

/** @param {string} method */
function refuse(method) {
  const message = `a partition's election is run by its group: call ${method}() on the group`;
  return Promise.reject(new InterrexError(message, 'STATE'));
}

class PartitionElection extends Election {
  #slot;

  /** @param {Slot} slot @param {Group} group @param {any} Handle */
  constructor(slot, { election, options, within }, Handle) {
    super(options, Handle, within);
    this.#slot = slot;
    Object.defineProperty(this, Symbol.for('interrex.group'), { value: election }); // for fenced queues
    super.unref(); // the group's election keeps the process alive
  }

  /** @override */
  start() {
    return refuse('start');
  }

  /** @override */
  stop() {
    return refuse('stop');
  }

  /** @override */
  setEligible() {
    return refuse('setEligible');
  }

  /** @override @param {{ signal?: AbortSignal }} options */
  async whenLeader(options = {}) {
    checkWaiting(options, 'whenLeader');
    for (;;) {
      try {
        return await super.whenLeader(options);
      } catch (error) {
        if (!isStopped(error) || options.signal?.aborted) throw error;
      }
      await this.#slot.whenJoining(options.signal);
    }
  }

  /** @override @param {Parameters<Election['runOnce']>} call */
  async runOnce(...call) {
    const earlierTicks = this.#slot.replay();
    if (earlierTicks) await earlierTicks;
    try {
      return await super.runOnce(...call);
    } catch (error) {
      if (!this.#slot.isElsewhere(error)) throw error;
      this.#slot.remember(...call);
      return null; // the tick is left to the partition's owner, which this member may become
    }
  }
}

class Slot {
  /** @type {any} */
  handle;
  election;
  isGroupRunning;
  remember;
  /** The application has listened to the election or waited for it, perhaps without keeping a reference. */
  isObserved = false;
  isWanted = false;
  /** @type {Leadership | null} Between `assigned` and `revoked`. */
  leadership = null;
  /** @type {Promise<void> | null} */
  leaving = null;
  /** @type {Promise<void> | null} The start that is in force. */
  #joining = null;
  #onFailure;
  #keep;
  #replay;
  #waiters = new Waiters();

  /** @param {Group} group */
  constructor(group) {
    const slot = this;
    this.isGroupRunning = group.isRunning;
    this.#onFailure = group.onFailure;
    this.#keep = group.keep;
    this.remember = group.remember;
    this.#replay = group.replay;
    /** @param {unknown[]} core */
    function open(...core) {
      slot.handle = new group.Handle(...core);
      while (slot.handle.nextEvent() !== null); // the group's election gave the same warnings
      return slot.handle;
    }
    this.election = new PartitionElection(this, group, open);
    this.election.on('error', () => this.#failed());
  }

  /** May be repeated, which restarts an election that has failed. */
  join() {
    this.isWanted = true;
    const joining = Election.prototype.start.call(this.election);
    if (joining === this.#joining) return;
    this.#joining = joining;
    joining.then(
      () => this.replay(),
      () => this.#failed(),
    );
    this.#waiters.resolve();
  }

  /** Drains, and resolves when the election has stopped. */
  leave() {
    this.isWanted = false;
    const leaving = Election.prototype.stop.call(this.election).finally(() => {
      if (this.leaving === leaving) this.leaving = null;
    });
    this.leaving = leaving;
    return leaving;
  }

  replay() {
    return this.isWanted ? this.#replay(this) : undefined;
  }

  /** As on a plain election: it rejects if the partition is elsewhere. @param {Parameters<Election['runOnce']>} call */
  runOnce(...call) {
    return Election.prototype.runOnce.apply(this.election, call);
  }

  /** Whether a call failed only because the partition is not assigned here. @param {unknown} error */
  isElsewhere(error) {
    return isStopped(error) && !this.election.isLeader() && this.isGroupRunning();
  }

  observe() {
    this.isObserved = true;
    this.#keep(this);
  }

  /** Resolves when the election is next started. @param {AbortSignal} [signal] */
  async whenJoining(signal) {
    if (!this.isGroupRunning()) throw stopped('the group is stopped');
    this.observe();
    if (!this.election[IS_STARTED]) await this.#waiters.wait(signal);
  }

  groupStopped() {
    this.#waiters.reject(stopped('the group is stopped'));
  }

  #failed() {
    if (this.isWanted) this.#onFailure();
  }
}

module.exports = { Slot };
