'use strict';
// One handler of a group: has it supervised in each partition that is assigned here. A partition is never given up by
// resigning, because it would be assigned here again. It is declared not working, and the core offers it to others.

const { checkOptions } = require('../common/arguments.js');
const { supervisedFrame } = require('../supervision/current.js');
const { earlyReturn } = require('../supervision/early-return.js');
const { InterrexError } = require('../common/error.js');
const { failure } = require('../supervision/interruption.js');
const { settle } = require('../supervision/lead.js');
const { DEFAULTS, Supervisor, readProgressTimeout } = require('../supervision/supervisor.js');
const { WORK } = require('../supervision/work.js');

/** @import { Leadership } from '../index.js' */
/** @import { Policy, Problem, Task } from '../supervision/supervisor-types.js' */
/** @import { Work } from '../supervision/work.js' */
/** @import { Group } from '../keys/keys.js' */
/** @import { Partition } from './list.js' */
/** @import { Reports } from './reports.js' */
/**
 * @typedef {object} Handler
 * @property {(partition: Partition) => string} name
 * @property {(partition: any, leadership: Leadership) => unknown} call
 * @property {(partition: Partition, problem: Problem) => void} report
 * @property {(partition: Partition) => void} [recovered]
 * @property {(partition: Partition, warning: Error) => void} warn
 */

class Runner {
  /** Of an early return: one warning stands for all partitions. */
  #hasWarned = false;
  #policy;
  #handler;
  #group;
  /** @type {Map<Partition, Supervisor>} Each outlasts an assignment, so that a call never overlaps the previous one. */
  #supervisors = new Map();

  /** @param {Partial<Policy>} policy @param {Handler} handler @param {Group} group */
  constructor(policy, handler, group) {
    this.#policy = { ...DEFAULTS, drainLimit: group.drainLimit, ...policy };
    this.#handler = handler;
    this.#group = group;
    group.ability.used();
    for (const { partition, leadership } of group.slots.values())
      if (leadership) this.assigned(partition, leadership);
  }

  /** @param {Partition} partition @param {Leadership} leadership */
  assigned(partition, leadership) {
    const supervisor =
      this.#supervisors.get(partition) ?? new Supervisor(this.#policy, this.#taskOf(partition));
    this.#supervisors.set(partition, supervisor);
    // After the assigned event, whose listeners may prepare what the handler needs.
    queueMicrotask(() => void supervisor.supervise(leadership));
  }

  /** Resolves when every handler has returned, or was given up. */
  async finished() {
    await Promise.all([...this.#supervisors.values()].map((supervisor) => supervisor.finished()));
  }

  /** @param {Partition} partition @returns {Task} */
  #taskOf(partition) {
    const handler = this.#handler;
    const { list, slots, ability, onError } = this.#group;
    const index = list.indexOf(partition);
    /** @returns {Work | undefined} */
    const work = () => Reflect.get(slots.get(index)?.election ?? {}, WORK);
    return {
      name: handler.name(partition),
      hold: (leadership) => work()?.hold(leadership) ?? null,
      call: async (leadership, onProgress) => {
        const frame = supervisedFrame(leadership, onProgress, { partition });
        await settle(() => handler.call(partition, leadership), leadership, frame);
      },
      returnedEarly: () => {
        if (this.#hasWarned) return;
        this.#hasWarned = true;
        const message = `${handler.name(partition)} ${earlyReturn('partition')}`;
        queueMicrotask(() => handler.warn(partition, new InterrexError(message, 'STATE')));
      },
      report: (problem) => {
        work()?.failed();
        onError(problem.error, 'partition', String(partition));
        handler.report(partition, problem);
      },
      recovered: () => handler.recovered?.(partition),
      giveUp() {},
      noteWorking: (isWorking) => ability.note(index, isWorking),
      noteFailing: (isFailing) => ability.noteFailing(isFailing),
    };
  }
}

/** The handler of run(), which reports by the group's events. @param {Handler['call']} call @param {Reports} reports @returns {Handler} */
function handlerOf(call, reports) {
  const name = (/** @type {Partition} */ partition) => `the handler of partition ${partition}`;
  /** @param {'error' | 'warning'} kind @param {Partition} partition @param {unknown} error */
  const tell = (kind, partition, error) =>
    reports.tell(kind, Object.assign(/** @type {Error} */ (error), { partition }));
  return {
    name,
    call,
    report(partition, { kind, error }) {
      if (kind === 'error') tell('error', partition, failure(`${name(partition)} failed`, error));
      else if (kind === 'timeout') tell('error', partition, error);
      else {
        const message =
          `partition ${partition} is idle: its handler from an earlier assignment has not returned. ` +
          'A handler must return when leadership.draining aborts';
        tell('warning', partition, new InterrexError(message, 'TIMEOUT'));
      }
    },
    warn: (partition, warning) => tell('warning', partition, warning),
  };
}

/** From the options of run(). @param {any} options */
function policyOf(options) {
  checkOptions(options, 'run', ['progressTimeout']);
  return { progressTimeout: readProgressTimeout(options.progressTimeout) };
}

module.exports = { Runner, handlerOf, policyOf };
