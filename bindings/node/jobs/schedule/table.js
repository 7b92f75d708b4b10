'use strict';
// The jobs that one scheduler has on an election, by name. It offers them to runNow(), and reads their records.

const { OFFER_JOBS } = require('../run-now.js');
const { Pacer } = require('./pacer.js');

/** @import { Election, JobRecord } from '../../index.js' */
/** @import { TickPlanner } from './planner.js' */

/** @template {{ ticks: TickPlanner }} Job */
class ScheduleTable {
  /** @type {Map<string, Job>} */
  jobs = new Map();
  pacer = new Pacer();
  /** @type {Promise<Map<string, JobRecord>> | undefined} */
  #reading;

  /** @param {Election} election */
  constructor(election) {
    this.election = election;
    Reflect.get(election, OFFER_JOBS).call(election, (/** @type {string} */ name) => {
      const ticks = this.jobs.get(name)?.ticks;
      return ticks?.runManually.bind(ticks);
    });
  }

  leaderChanged() {
    for (const { ticks } of this.jobs.values()) ticks.announce();
  }

  /** Jobs that ask at the same time share one read. @param {string} job */
  async record(job) {
    this.#reading ??= this.election
      .jobs()
      .catch(() => []) // the next request has the same trouble, and reports it
      .then((records) => {
        this.#reading = undefined;
        return new Map(records.map((record) => [record.job, record]));
      });
    const records = await this.#reading;
    await this.pacer.turn();
    return records.get(job);
  }
}

module.exports = { ScheduleTable };
