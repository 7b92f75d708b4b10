'use strict';
// Puts the adding commands of BullMQ's PostgreSQL backend behind the SQL fence. Each of them is one named query. A command
// that may add in another way is refused before it is sent.

const { configError } = require('../common/error.js');
const { withTexts } = require('../fence/texts.js');
const { refusal } = require('../fence/token.js');
const { overlay } = require('./overlay.js');

/** @import { Gate } from './gate.js' */
/** @import { Store } from './gate-types.js' */

const texts = withTexts(
  {},
  {
    locate: 'queue_locate',
    add: 'queue_add',
    claim: 'queue_claim',
    hold: 'queue_hold',
    fetch: 'queue_fetch',
  },
);
const ADDING = [
  'add_job',
  'add_jobs_bulk',
  'add_flow',
  'add_job_scheduler',
  'update_job_scheduler',
];
const MAY_ADD = /^add_(?!log$)/;
const READS = /^(get|has|is)_/;
/** A result is smaller than its request, and a socket's buffer takes this much without a reader. */
const LARGE_BYTES = 64 * 1024;
const CURSOR = 'interrex_added';
/** The SQLSTATEs of an undefined function and table. */
const UNDEFINED = ['42883', '42P01'];

/** @param {any} backend */
const isPostgres = (backend) =>
  typeof backend?.schema === 'string' && typeof backend.connection?.pool?.query === 'function';

/** @param {string} why */
const unsupported = (why) =>
  configError(`this queue adds jobs in an unsupported way, so none was added: ${why}`);

/** @param {string} template @param {Record<string, string>} parts */
const fill = (template, parts) => template.replace(/\{(\w+)\}/g, (_, name) => parts[name]);

/** Commits a query before its rows are sent. @param {any} pool @param {string} query @param {unknown[]} params */
async function queryHeld(pool, query, params) {
  const client = await pool.connect();
  const ignore = () => {}; // the query rejects too
  client.on('error', ignore);
  try {
    await client.query(fill(texts.hold, { cursor: CURSOR, query }), params);
    const [fetched] = await client.query(fill(texts.fetch, { cursor: CURSOR }));
    client.off('error', ignore).release();
    return fetched;
  } catch (error) {
    client.release(true);
    throw error;
  }
}

/** @implements {Store} */
class PostgresFence {
  #plain;
  #gate;
  /** @type {string | undefined} What qualifies the function's name, once it was found. */
  #schema;

  /** @param {any} backend @param {() => Gate} gate */
  constructor(backend, gate) {
    if (['run', 'query', 'addFlow'].some((name) => typeof backend[name] !== 'function'))
      throw configError(
        "the queue can't be fenced: its PostgreSQL backend is not that of BullMQ 6",
      );
    /** @type {string} */
    this.prefix = backend.schema;
    this.#plain = overlay(backend, {
      run: backend.run,
      query: backend.query,
      addFlow: backend.addFlow,
    });
    this.#gate = gate;
  }

  /** The methods that take the place of the backend's. */
  methods() {
    const plain = this.#plain;
    const fenced = overlay(plain, { query: this.#add.bind(this) });
    /** @param {string} command @param {unknown[]} params */
    const run = async (command, params) => {
      if (ADDING.includes(command)) return fenced.run(command, params);
      if (MAY_ADD.test(command) || (this.#gate().awaitsWrite && !READS.test(command)))
        throw unsupported(`its command ${command} is unknown`);
      return plain.run(command, params);
    };
    /** @param {unknown[]} args */
    const query = async (...args) => {
      if (this.#gate().awaitsWrite) throw unsupported('it sends a query that has no name');
      return plain.query(...args);
    };
    const flows = overlay(plain, { run });
    /** BullMQ turns this error into results, which addBulk ignores. @param {unknown[]} args */
    const addFlow = async (...args) => {
      /** @type {[Error | null, unknown][]} */
      const results = await flows.addFlow(...args);
      const error = results.find(([failed]) => failed)?.[0];
      if (error) throw error;
      return results;
    };
    return { run, query, addFlow };
  }

  raise() {
    return this.#send(texts.claim, []);
  }

  /** @param {string} sql @param {unknown[]} params */
  async #add(sql, params) {
    const query = sql.replace(/^--.*\n/gm, '').replace(/;\s*$/, '');
    if (!query.startsWith('SELECT') || query.includes(';'))
      throw unsupported('its command is not a single query');
    return this.#send(texts.add, params, query);
  }

  /** @param {string} template @param {unknown[]} params @param {string} [query] */
  async #send(template, params, query = '') {
    const { resource, token } = this.#gate().stands();
    const schema = (this.#schema ??= await this.#locate());
    const [at, all] = [params.length, [...params, resource, token]];
    const sql = fill(template, { query, schema, resource: `$${at + 1}`, token: `$${at + 2}` });
    const isLarge = params.some((it) => typeof it === 'string' && it.length > LARGE_BYTES);
    try {
      return await (isLarge
        ? queryHeld(this.#plain.connection.pool, sql, all)
        : this.#plain.query(sql, all));
    } catch (/** @type {any} */ error) {
      if (!UNDEFINED.includes(error?.code) || !error.message.includes('interrex_fence'))
        throw refusal(error);
      this.#schema = undefined;
      throw this.#notInstalled(error);
    }
  }

  async #locate() {
    const [found] = (await this.#plain.query(texts.locate)).rows;
    if (!found) throw this.#notInstalled();
    return found.is_public ? 'public.' : '';
  }

  /** @param {Error} [cause] */
  #notInstalled(cause) {
    const error = configError(
      `the queue's database has no fence in the schema public or ${this.prefix}, so no job was added. Install it once: ` +
        'npx interrex fence postgres | psql "$DATABASE_URL"',
    );
    return cause ? Object.assign(error, { cause }) : error;
  }
}

module.exports = { PostgresFence, isPostgres };
