'use strict';
// The runners of one group: tells them of assignments and refreshes, counts their keys, and makes calls wait for them.

const { checkFunction } = require('../supervision/lead.js');
const { onAbort } = require('../common/signals.js');
const { WORK } = require('../supervision/work.js');
const { keyHandlerOf, readSettings } = require('./options.js');
const { KeyRunner } = require('./runner.js');
const { Slices } = require('./slices.js');

/** @import { ErrorHook } from '../supervision/error-hook.js' */
/** @import { Election } from '../election/election.js' */
/** @import { Leadership } from '../index.js' */
/** @import { Policy } from '../supervision/supervisor-types.js' */
/** @import { Ability } from '../partitions/ability.js' */
/** @import { List } from '../partitions/list.js' */
/** @import { Reports } from '../partitions/reports.js' */
/** @import { Slot } from '../partitions/slot.js' */
/** @import { KeyGroup, KeyHandler, KeySettings } from './key-types.js' */
/** @import { KeyTask } from './task.js' */
/**
 * @typedef {object} Group
 * @property {string} name
 * @property {ErrorHook} onError
 * @property {List} list
 * @property {Map<number, Slot>} slots
 * @property {Ability} ability
 * @property {Reports} reports
 * @property {number} drainLimit
 * @property {Election} election - the group's own
 * @property {{ noteKeys(running: number, failing: number): void }} handle
 */

/** A message to all members. Python and @interrex/nestjs send it too. */
const REFRESH = 'interrex:refresh-keys';
const [READY, STARTING, STOPPED, UNKNOWN] = [0, 1, 2, 3]; // irx_key_state

class Keys {
  #group;
  /** @type {Map<KeyRunner, boolean>} Each with whether it outlasts stop(). */
  #runners = new Map();
  #isStarted = false;
  #counts = { running: 0, failing: 0 };

  /** @param {Group} group */
  constructor(group) {
    this.#group = group;
    let wasCutOff = false;
    group.election.on('message', ({ data }) => data === REFRESH && void this.#refresh());
    group.election.on('connected', (connected) => {
      if (connected && wasCutOff) void this.#refresh(); // such a message may have been lost
      wasCutOff = !connected && this.#isStarted;
    });
  }

  /** Checks the arguments of runKeys(), and returns a function that adds its runner. @param {any} options @param {KeyHandler['call']} task */
  prepare(options, task) {
    const { reports, list, drainLimit } = this.#group;
    const settings = readSettings(options, drainLimit, {});
    checkFunction(task, 'runKeys');
    const handler = keyHandlerOf(task, reports, (key) => list.partitionOf(key));
    return () => this.#add(settings, handler, false);
  }

  /** As runKeys(), across starts. @param {any} options @param {Partial<Policy>} policy @param {KeyHandler} handler */
  supervise(options, policy, handler) {
    this.#add(readSettings(options, this.#group.drainLimit, policy), handler, true);
  }

  /** A member whose runners all ended with the last stop counts as having no handler. */
  started() {
    const hadRunners = this.#runners.size > 0;
    this.#isStarted = true;
    for (const [runner, outlastsStop] of this.#runners) {
      if (outlastsStop) runner.start();
      else this.#runners.delete(runner);
    }
    if (hadRunners && this.#runners.size === 0) this.#group.ability.noteReady(this, false);
  }

  /** Other work takes the place of the runners that have ended. */
  forgetEnded() {
    this.#group.ability.noteReady(this, true);
  }

  /** The runners stay until the next start, since calls in a drain still need their tasks. */
  stopped() {
    this.#isStarted = false;
    for (const runner of this.#runners.keys()) runner.stop();
  }

  /** @param {number} index @param {Leadership} leadership */
  assigned(index, leadership) {
    for (const runner of this.#runners.keys()) this.#assign(runner, index, leadership);
  }

  /** @param {number} index @param {Leadership} leadership */
  revoked(index, leadership) {
    for (const runner of this.#runners.keys()) runner.revoked(index, leadership);
  }

  async refreshAll() {
    await Promise.all([this.#group.election.send('all', REFRESH), this.#refresh()]);
  }

  /** The tasks of a key that are to run here. @param {number} index @param {string} text @returns {KeyTask[]} */
  tasksOf(index, text) {
    return [...this.#runners.keys()].flatMap((runner) => runner.taskOf(index, text) ?? []);
  }

  /** For the core, which admits calls during a drain. @param {number} index @param {string} text */
  stateOf(index, text) {
    const tasks = this.tasksOf(index, text);
    if (tasks.some((task) => task.refusal)) return READY; // the call fails at once
    if (tasks.some((task) => !task.hasStarted)) return STARTING;
    if ([...this.#runners.keys()].some((runner) => runner.lacksTask(index, text))) return STOPPED;
    return this.isUnknown(index, text) ? UNKNOWN : READY;
  }

  /** Whether only a new listing can show that the key needs no task. @param {number} index @param {string} text */
  isUnknown(index, text) {
    return this.#runners.size > 0 && this.tasksOf(index, text).length === 0;
  }

  /** Why a call for this key fails at once. Waiting calls would use up the limit of all keys. @param {number} index @param {string} text */
  refusalOf(index, text) {
    const tasks = this.tasksOf(index, text);
    return [...(tasks.length > 0 ? tasks : this.#runners.keys())].find((it) => it.refusal)?.refusal;
  }

  /**
   * Resolves when a key's tasks have started or keep failing to, or one of the signals has aborted. Undefined if there is nothing to wait for.
   *
   * @param {number} index @param {string} text @param {AbortSignal[]} signals
   */
  whenStarted(index, text, signals) {
    const isKnown = (/** @type {KeyRunner} */ runner) =>
      runner.taskOf(index, text) || runner.isSettled(index);
    const tasks = this.tasksOf(index, text);
    const isReady =
      tasks.length > 0 &&
      tasks.every((task) => task.hasStarted) &&
      [...this.#runners.keys()].every(isKnown);
    return isReady || this.#runners.size === 0 ? undefined : this.#wait(index, text, signals);
  }

  /** As whenStarted(), in a drain, where no listing adds a task. @param {number} index @param {string} text @param {AbortSignal} signal */
  whenStartedInDrain(index, text, signal) {
    return this.#wait(index, text, [signal], []);
  }

  /** @param {number} index @param {string} text @param {AbortSignal[]} signals @param {KeyRunner[]} listers */
  async #wait(index, text, signals, listers = [...this.#runners.keys()]) {
    const ended = new AbortController();
    const cancels = signals.map((signal) => onAbort(signal, () => ended.abort()));
    const findStarting = () =>
      this.tasksOf(index, text).find((task) => !task.hasStarted && !task.refusal);
    const settle = async () => {
      for (const runner of listers)
        if (!runner.taskOf(index, text)) await runner.whenListed(index, ended.signal);
      for (let task; (task = findStarting());) await task.whenStarted(ended.signal);
    };
    try {
      await settle();
      if (!this.isUnknown(index, text)) return;
      // A call can overtake the message of the refreshKeys() that has added its key.
      for (const runner of listers) runner.refreshForCall();
      await settle();
    } catch (error) {
      if (!ended.signal.aborted) throw error;
    } finally {
      cancels.forEach((cancel) => cancel());
    }
  }

  /** @param {KeySettings} settings @param {KeyHandler} handler @param {boolean} outlastsStop */
  #add(settings, handler, outlastsStop) {
    const { list, slots, ability, name, onError } = this.#group;
    /** @type {KeyGroup['count']} */
    const count = (was, now) => {
      if (was) this.#counts[was]--;
      if (now) this.#counts[now]++;
      this.#group.handle.noteKeys(this.#counts.running, this.#counts.failing);
    };
    const runner = new KeyRunner(settings, handler, {
      list,
      ability,
      slices: new Slices(),
      count,
      name,
      onError,
    });
    count(null, null);
    this.#runners.set(runner, outlastsStop);
    if (this.#isStarted) runner.start();
    ability.used();
    for (const [index, { leadership }] of slots)
      if (leadership) this.#assign(runner, index, leadership);
    return runner;
  }

  /** @param {KeyRunner} runner @param {number} index @param {Leadership} leadership */
  #assign(runner, index, leadership) {
    const election = this.#group.slots.get(index)?.election;
    if (election) runner.assigned(index, leadership, Reflect.get(election, WORK));
  }

  #refresh() {
    return Promise.all([...this.#runners.keys()].map((runner) => runner.refresh()));
  }
}

module.exports = { REFRESH, Keys };
