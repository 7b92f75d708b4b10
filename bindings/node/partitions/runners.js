'use strict';
// The handlers of one group. Each hears of every assignment, also of those that were made before it was added.

const { checkOptions } = require('../arguments.js');
const { DEFAULTS, readProgressTimeout } = require('../supervisor.js');
const { WORK } = require('../work.js');
const { Runner, handlerOf } = require('./runner.js');

/** @import { Leadership } from '../index.js' */
/** @import { Policy } from '../supervisor-types.js' */
/** @import { Ability } from './ability.js' */
/** @import { List, Partition } from './list.js' */
/** @import { Reports } from './reports.js' */
/** @import { Handler } from './runner.js' */
/** @import { Slot } from './slot.js' */
/** @typedef {{ list: List, slots: Map<number, Slot>, ability: Ability, reports: Reports, drainLimit: number }} Group */

class Runners {
  #group;
  /** @type {Map<Runner, boolean>} Each with whether it outlasts stop(). */
  #runners = new Map();

  /** @param {Group} group */
  constructor(group) {
    this.#group = group;
  }

  /** Checks the arguments of run(), and returns a function that adds its handler. @param {Handler['call']} call @param {any} options */
  prepare(call, options) {
    const { reports } = this.#group;
    const progressTimeout = readProgressTimeout(options?.progressTimeout);
    try {
      checkOptions(options, 'run', ['progressTimeout']);
    } catch (error) {
      reports.tell('warning', /** @type {Error} */ (error)); // earlier releases ignore a second argument
    }
    return () => this.add({ progressTimeout }, handlerOf(call, reports), false);
  }

  /** @param {Partial<Policy>} policy @param {Handler} handler @param {boolean} outlastsStop */
  add(policy, handler, outlastsStop) {
    const { list, slots, ability, drainLimit } = this.#group;
    const runner = new Runner({ ...DEFAULTS, drainLimit, ...policy }, handler, {
      workOf: (partition) => Reflect.get(slots.get(list.indexOf(partition))?.election ?? {}, WORK),
      noteWorking: (partition, isWorking) => ability.note(list.indexOf(partition), isWorking),
    });
    ability.used();
    this.#runners.set(runner, outlastsStop);
    for (const [index, { leadership }] of slots)
      if (leadership) runner.assigned(list.at(index), leadership);
    return runner;
  }

  /** @param {Partition} partition @param {Leadership} leadership */
  assigned(partition, leadership) {
    for (const runner of this.#runners.keys()) runner.assigned(partition, leadership);
  }

  stopped() {
    for (const [runner, outlastsStop] of this.#runners)
      if (!outlastsStop) this.#runners.delete(runner);
  }
}

module.exports = { Runners };
