'use strict';
// One partition in one member. Its election runs only while the partition is assigned here, but to the application it
// looks like an election that runs as long as the group does.

const { checkWaiting } = require('../common/arguments.js');
const { Election, IS_STARTED } = require('../election/election.js');
const { InterrexError } = require('../common/error.js');
const { stopped } = require('../election/life.js');
const { Waiters } = require('../election/waiters.js');
const { halt, mustHalt } = require('../supervision/halting.js');
const { JOBS } = require('../jobs/once.js');

/** @import { Leadership } from '../index.js' */
/** @import { KeptCalls } from './kept.js' */
/**
 * @typedef {object} Group
 * @property {Election} election - the group's own
 * @property {any} options
 * @property {any} Handle
 * @property {any} within - what the election shares with the group
 * @property {() => boolean} isRunning
 * @property {(slot: Slot) => void} keep
 * @property {KeptCalls | null} kept - null in an observer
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
  #group;

  /** @param {Slot} slot @param {Group} group @param {any} Handle */
  constructor(slot, group, Handle) {
    super(group.options, Handle, group.within);
    this.#group = group;
    this.#slot = slot;
    Object.defineProperty(this, Symbol.for('interrex.group'), { value: group.election }); // for fenced queues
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
    try {
      return await super.runOnce(...call);
    } catch (error) {
      if (!isStopped(error) || this.isLeader() || !this.#group.isRunning()) throw error;
      void this.#group.kept?.keep(this.#slot, ...call);
      return null; // the tick is left to the partition's owner, which this member may become
    }
  }
}

class Slot {
  /** @type {any} */
  handle;
  election;
  partition;
  /** The application has listened to the election or waited for it, perhaps without keeping a reference. */
  isObserved = false;
  isWanted = false;
  /** It last left for rebalancing, which waits for aborted work. */
  isMoving = false;
  /** @type {Leadership | null} Between `assigned` and `revoked`. */
  leadership = null;
  /** @type {Promise<void> | null} */
  leaving = null;
  #group;
  #waiters = new Waiters();

  /** @param {number | string} partition @param {Group} group */
  constructor(partition, group) {
    const slot = this;
    this.partition = partition;
    this.#group = group;
    /** @param {unknown[]} core */
    function open(...core) {
      slot.handle = new group.Handle(...core);
      while (slot.handle.nextEvent() !== null); // the group's election gave the same warnings
      return slot.handle;
    }
    this.election = new PartitionElection(this, group, open);
  }

  /** May be repeated, which restarts an election that has failed. */
  join() {
    this.isWanted = true;
    void Election.prototype.start.call(this.election);
    this.#waiters.resolve();
  }

  /** Drains, and resolves when the election has stopped. @param {boolean} isMove */
  leave(isMove) {
    this.isWanted = false;
    this.isMoving = isMove;
    const leaving = Election.prototype.stop.call(this.election).finally(() => {
      if (this.leaving === leaving) this.leaving = null;
    });
    this.leaving = leaving;
    return leaving;
  }

  /** A move that is under way waits no longer than a stop would. */
  hurry() {
    if (this.isMoving && this.leaving) this.handle.stop();
    this.isMoving = false;
  }

  observe() {
    this.isObserved = true;
    this.#group.keep(this);
  }

  /** Resolves when the election is next started. @param {AbortSignal} [signal] */
  async whenJoining(signal) {
    if (mustHalt()) await halt();
    if (!this.#group.isRunning()) throw stopped('the group is stopped');
    this.observe();
    if (!Reflect.get(this.election, IS_STARTED)) await this.#waiters.wait(signal);
  }

  groupStopped() {
    Reflect.get(this.election, JOBS).shutDown();
    this.#waiters.reject(stopped('the group is stopped'));
  }
}

module.exports = { Slot };
