'use strict';
// Puts the adding commands of BullMQ's PostgreSQL backend behind the SQL fence. Each of them is one named query. A command
// that may add in another way is refused before it is sent.

const { configError } = require('../common/error.js');
const { withTexts } = require('../fence/texts.js');
const { unsupported } = require('./bypass.js');
const { overlay } = require('./overlay.js');
const { Database, fill, passing } = require('./postgres-database.js');

/** @import { Gate } from './gate.js' */
/** @import { Jobs } from './outcomes.js' */
/** @import { Store } from './gate-types.js' */

const texts = withTexts(
  {},
  { add: 'queue_add', large: 'queue_add_large', claim: 'queue_claim', jobs: 'queue_add_jobs' },
);
const BULKS = ['add_jobs_bulk', 'add_flow'];
const WITH_IDS = ['add_job', ...BULKS];
const ADDING = [...WITH_IDS, 'add_job_scheduler', 'update_job_scheduler'];
const MAY_ADD = /^add_(?!log$)/;
const READS = /^(get|has|is)_/;
/** What a socket's buffer takes without a reader. */
const BUFFER_BYTES = 64 * 1024;
/** What a row of the result needs beside a custom id, or with a generated one. */
const ROW_BYTES = 30;
/** A job of a bulk, up to its custom id. */
const JOB = /\{"queue":"(?:[^"\\]|\\.)*","id":"?((?:[^"\\]|\\.)*)/g;

/** @param {any} backend */
const isPostgres = (backend) =>
  typeof backend?.schema === 'string' && typeof backend.connection?.pool?.query === 'function';

/** BullMQ's command as a subquery. @param {string} sql */
function queryOf(sql) {
  const query = sql.replace(/^--.*\n/gm, '').replace(/;\s*$/, '');
  if (!query.startsWith('SELECT') || query.includes(';'))
    throw unsupported('its command is not a single query');
  return query;
}

/** From the row of queue_add_jobs.sql to the result that BullMQ knows. @param {any[]} rows @param {Jobs | undefined} jobs */
function counted([{ words }], jobs) {
  const [before, ids, [after, tracks]] = [words[0], words.slice(1, -2), words.slice(-2)];
  if (jobs && tracks === 'on') jobs.duplicates += ids.length - (Number(after) - Number(before));
  return { rows: ids.map((/** @type {string} */ id) => ({ id })) };
}

/** Whether the result, an id for each job, may exceed the buffer. It is smaller than the request. @param {string} command @param {unknown[]} params */
function hasLargeResult(command, params) {
  const jobs = BULKS.includes(command) ? String(params.at(-1)) : '';
  if (jobs.length <= BUFFER_BYTES) return false;
  if (jobs.includes('"dedupId":"')) return true; // such a job can get another's id, of any length
  let bytes = 0;
  for (const [, id] of jobs.matchAll(JOB)) bytes += ROW_BYTES + Buffer.byteLength(id);
  return bytes === 0 || bytes > BUFFER_BYTES;
}

/** @implements {Store} */
class PostgresFence {
  #plain;
  #gate;
  #database;
  /** @type {Map<string, { fences: string[], text: string }>} By BullMQ's command. */
  #texts = new Map();

  /** @param {any} backend - the queue's own @param {() => Gate} gate @param {boolean} mayCreate */
  constructor(backend, gate, mayCreate) {
    if (['run', 'query', 'addFlow'].some((name) => typeof backend[name] !== 'function'))
      throw configError(
        "the queue can't be fenced: its PostgreSQL backend is not that of BullMQ 6",
      );
    /** @type {string} */
    this.prefix = backend.schema;
    this.#plain = backend;
    this.#gate = gate;
    this.#database = new Database(this.#plain, mayCreate);
  }

  /** The methods that take the place of the backend's. @param {any} guarded - the overlay that gets them */
  methods(guarded) {
    const plain = this.#plain;
    const fenced = Object.fromEntries(
      ADDING.map((it) => [it, overlay(plain, { query: this.#send.bind(this, it) })]),
    );
    const large = overlay(plain, { query: this.#addLarge.bind(this) });
    /** @param {string} command @param {unknown[]} params */
    const run = async (command, params) => {
      if (ADDING.includes(command))
        return (hasLargeResult(command, params) ? large : fenced[command]).run(command, params);
      if (MAY_ADD.test(command) || (this.#gate().awaitsWrite && !READS.test(command)))
        throw unsupported(`its command ${command} is unknown`);
      return plain.run(command, params);
    };
    /** @param {unknown[]} args */
    const query = async (...args) => {
      if (this.#gate().awaitsWrite) throw unsupported('it sends a query that has no name');
      return plain.query(...args);
    };
    const plainAddFlow = guarded.addFlow;
    /** BullMQ turns this error into results, which addBulk ignores. @param {unknown[]} args */
    const addFlow = async (...args) => {
      /** @type {[Error | null, unknown][]} */
      const results = await plainAddFlow.apply(guarded, args);
      const error = results.find(([failed]) => failed)?.[0];
      if (error) throw error;
      return results;
    };
    return { run, query, addFlow };
  }

  raise() {
    return this.#send('claim', texts.claim, []);
  }

  /** @param {string} command @param {string} sql - BullMQ's, or the claim @param {unknown[]} params */
  async #send(command, sql, params) {
    const { resource, token, jobs } = this.#gate().stands();
    const [hasIds, isBulk] = [WITH_IDS.includes(command), BULKS.includes(command)];
    const query = (/** @type {string[]} */ fences) => {
      const known = this.#texts.get(sql);
      if (known?.fences === fences) return known.text;
      const fence = passing(fences, `$${params.length + 1}`, `$${params.length + 2}`);
      const text =
        sql === texts.claim
          ? fill(sql, { fence })
          : fill(hasIds ? texts.jobs : texts.add, { query: queryOf(sql), fence });
      this.#texts.set(sql, { fences, text });
      return text;
    };
    const result = await this.#database.query(query, [...params, resource, token], !isBulk);
    return hasIds ? counted(result.rows, jobs) : result;
  }

  /** A bulk's parameters are all texts. @param {string} sql @param {unknown[]} params */
  async #addLarge(sql, params) {
    const query = queryOf(sql).replace(/\$(\d+)/g, (_, n) => `($1[${n}])`);
    const { resource, token, jobs } = this.#gate().stands();
    const at = params.length;
    const rows = await this.#database.call(
      (fences) =>
        fill(texts.large, { query, fence: passing(fences, `$1[${at + 1}]`, `$1[${at + 2}]`) }),
      [...params, resource, token],
    );
    return counted(rows, jobs);
  }
}

module.exports = { PostgresFence, isPostgres };
