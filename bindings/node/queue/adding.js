'use strict';
// The adding methods of one view: they sign each job, apply the view's options, and send through the gate that all views share.

const { argumentError } = require('../common/arguments.js');
const { configError } = require('../common/error.js');
const { asNumber } = require('../common/settings.js');
const { refuseUnknown, shown } = require('../common/values.js');
const { Bulks, jobsIn } = require('./bulk.js');

/** @import { Token } from '../index.js' */
/** @import { Gate } from './gate.js' */
/** @import { Jobs } from './outcomes.js' */
/** @import { Fenced, Sign } from './gate-types.js' */

class Adding {
  #gate;
  #slot;
  #bulks;

  /** @param {Gate} gate @param {any} options */
  constructor(gate, options) {
    refuseUnknown(options ?? {}, ['slot', 'chunk'], '');
    const slot = options?.slot ?? undefined;
    if (slot !== undefined && typeof slot !== 'function')
      throw configError(`slot is ${shown(slot)}: it must be a function of name and data`);
    this.#gate = gate;
    this.#slot = slot;
    this.#bulks = new Bulks(asNumber(options?.chunk), gate.warnOfLargeBulk);
  }

  get chunk() {
    return this.#bulks.chunk;
  }

  /**
   * The view's method of this name. That of the class is looked up for each call, because tracing may patch the class later.
   *
   * @param {any} view @param {any} prototype @param {string} name @param {Fenced} fenced
   * @returns {(...args: any[]) => Promise<unknown>}
   */
  method(view, prototype, name, { methods, flowsOf, scheduleOf }) {
    const gate = this.#gate;
    /** @param {any[]} entries - the call's jobs or flows @returns {Jobs} */
    const jobsOf = (entries) => ({
      queue: gate.queueName(entries[0]),
      count: flowsOf ? entries.reduce((sum, it) => sum + jobsIn(it), 0) : entries.length,
      ids: [],
      duplicates: 0,
    });
    /** Bad input is refused here, before anything is sent. @param {Token} token @param {unknown[]} args @param {Jobs} jobs */
    const adder = (token, args, jobs) => {
      const signed = methods[name](this.#signer(token, jobs.ids), args);
      return () => prototype[name].apply(view, signed);
    };

    if (name === 'addBulk')
      return async (entries, ...rest) => {
        const writer = gate.writer();
        /** @type {Token} All chunks belong to the leadership of the first. */
        let token;
        return this.#bulks.add(entries, async (part) => {
          const jobs = jobsOf(Array.isArray(part) ? part : []);
          try {
            token = gate.token(writer ?? (token && { token, term: token.term }));
            return gate.add(
              token,
              writer,
              adder(token, [part, ...rest], jobs),
              jobs,
              flowsOf?.(part),
            );
          } catch (error) {
            throw gate.outcomes.refused(jobs, error);
          }
        });
      };
    // Not async, which would cost each add three more promises.
    return (...args) => {
      const entries = [args[0]];
      const jobs = jobsOf(entries);
      try {
        const writer = gate.writer();
        const token = gate.token(writer);
        const add = adder(token, args, jobs);
        const kept = scheduleOf?.(view, name, args);
        if (!kept) return gate.add(token, writer, add, jobs, flowsOf?.(entries));
        return gate.schedule(token, writer, args[0], kept, add, jobs);
      } catch (error) {
        return Promise.reject(gate.outcomes.refused(jobs, error));
      }
    };
  }

  /** @param {Token} token @param {unknown[]} ids - gets those of the jobs @returns {Sign} */
  #signer({ term, incarnation }, ids) {
    const election = this.#gate.name;
    const origin = { election, term, incarnation };
    return (name, data, opts, isRepeated = opts?.repeat !== undefined) => {
      if (opts?.jobId !== undefined) ids.push(opts.jobId);
      if (typeof data === 'function' || typeof data === 'symbol' || typeof data === 'bigint')
        throw argumentError(
          `the data of the job ${shown(name)} is ${shown(data)}: it cannot be serialized as JSON`,
        );
      const signed = { ...opts, interrex: origin };
      const slot = isRepeated || signed.jobId !== undefined ? undefined : this.#slot?.(name, data);
      if (slot == null) return signed;
      // Whatever else there is reads alike for different things, whose jobs would be taken for one.
      if (slot === '' || (typeof slot !== 'string' && !Number.isFinite(slot)))
        throw argumentError(
          `the slot of the job ${shown(name)} is ${shown(slot)}: it must be a number or a non-empty string`,
        );
      signed.jobId = [election, slot].map(encodeURIComponent).join('-');
      ids.push(signed.jobId);
      return signed;
    };
  }
}

module.exports = { Adding };
