'use strict';
// The jobs that one scheduler has on an election, by name. It offers them to runNow(), and reads their records.

const { hasCode } = require('../../common/error.js');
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

  /** Jobs that ask at the same time share one read. It rejects with TIMEOUT in an outage. @param {string} job */
  async record(job) {
    this.#reading ??= this.#read().finally(() => (this.#reading = undefined));
    const records = await this.#reading;
    await this.pacer.turn();
    return records.get(job);
  }

  async #read() {
    const records = await this.election.jobs().catch((error) => {
      if (hasCode(error, 'TIMEOUT')) throw error;
      return []; // the next request has the same trouble, and reports it
    });
    return new Map(records.map((record) => [record.job, record]));
  }
}

module.exports = { ScheduleTable };
