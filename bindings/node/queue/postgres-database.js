'use strict';
// The SQL fence and the procedure interrex_run in a queue's database: finds them, creates what is missing, and sends queries that
// use them. A query never goes without the fence, and its arguments never become part of its text.

const { configError } = require('../common/error.js');
const { withTexts } = require('../fence/texts.js');
const { refusal } = require('../fence/token.js');

/** @typedef {{ fences: string[], procedure: string | undefined }} Found - their schemas, quoted */
/** @typedef {(fences: string[]) => string} Query - its text, for the schemas whose fences it has to pass */

/** The property of an election that holds its option createTable. */
const MAY_CREATE = Symbol.for('interrex.mayCreate');

const texts = withTexts(
  {},
  { locate: 'queue_locate', install: 'queue_install', call: 'queue_call' },
);
/** The SQLSTATEs of an undefined function and table. */
const UNDEFINED = ['42883', '42P01'];
const DENIED = '42501';
const SERIALIZATION_FAILURE = '40001';
const ATTEMPTS = 10;

/** @type {WeakMap<object, Found>} By BullMQ's connection, which all views of a queue share. */
const known = new WeakMap();

/** @param {string} template @param {Record<string, string>} parts */
const fill = (template, parts) =>
  template.replace(/\{([a-z]+)\}/g, (whole, name) => parts[name] ?? whole);

/** The condition that passes these fences. @param {string[]} fences @param {string} resource @param {string} token - both are SQL */
const passing = (fences, resource, token) =>
  fences.map((schema) => `${schema}.interrex_fence(${resource}, ${token})`).join(' AND ');

/** @param {string} message @param {unknown} cause */
const refused = (message, cause) => Object.assign(configError(message), cause ? { cause } : {});

class Database {
  #backend;
  #mayCreate;
  /** @type {Promise<Found> | undefined} */
  #finding;

  /** @param {any} backend - BullMQ's, unfenced @param {boolean} mayCreate */
  constructor(backend, mayCreate) {
    this.#backend = backend;
    this.#mayCreate = mayCreate;
  }

  /** Sends one statement, whose result must fit in a socket's buffer. @param {Query} query @param {unknown[]} params */
  query(query, params) {
    return this.#send(false, ({ fences }) => this.#backend.query(query(fences), params));
  }

  /**
   * Runs a query at read committed, and commits it before its answer is sent. That is slower than `query`.
   *
   * @param {Query} query - it reads its arguments as `$1[1]` and so on, and returns one JSON value
   * @param {unknown[]} args
   */
  async call(query, args) {
    const { rows } = await this.#send(true, ({ fences, procedure = '' }) =>
      this.#backend.query(fill(texts.call, { schema: procedure }), [query(fences), args]),
    );
    return JSON.parse(rows[0].answer);
  }

  /** @param {boolean} needsProcedure @param {(found: Found) => Promise<any>} send */
  async #send(needsProcedure, send) {
    const { connection } = this.#backend;
    for (let attempt = 1; ; attempt++) {
      const earlier = known.get(connection);
      const isKnown = earlier && (earlier.procedure || !needsProcedure);
      const found = isKnown ? earlier : await this.#find(needsProcedure);
      try {
        return await send(found);
      } catch (/** @type {any} */ error) {
        // Above read committed, a statement fails if a new term has changed the register since it began. It has stored nothing.
        if (error?.code === SERIALIZATION_FAILURE && attempt < ATTEMPTS) continue;
        if (![...UNDEFINED, DENIED].includes(error?.code) || !names(error, found))
          throw refusal(error);
        known.delete(connection);
        if (error.code === DENIED) throw denied(found, error);
        if (!isKnown || attempt >= ATTEMPTS)
          throw this.#missing('an incomplete fence', found, error);
      }
    }
  }

  /** @param {boolean} needsProcedure @returns {Promise<Found>} */
  async #find(needsProcedure) {
    const suffices = (/** @type {Found} */ it) =>
      it.fences.length > 0 && (it.procedure || !needsProcedure);
    let found = await (this.#finding ??= this.#locate().finally(() => (this.#finding = undefined)));
    let cause;
    if (!suffices(found) && this.#mayCreate) {
      try {
        await this.#ask(texts.install);
      } catch (/** @type {any} */ error) {
        if (error?.code !== DENIED) throw error;
        cause = error;
      }
      found = await this.#locate();
      if (!suffices(found) && !cause)
        throw configError(
          `the queue's connection does not search BullMQ's schema, so no job was added. Behind a pooler, run this as the queue's role, and reconnect the pooler: ALTER ROLE CURRENT_USER SET search_path = "${this.#backend.schema}"`,
        );
    }
    if (!suffices(found)) {
      const what = found.fences.length
        ? 'no procedure interrex_run, which a bulk of this size needs'
        : `no fence in the schema public or ${this.#backend.schema}`;
      const why = this.#mayCreate ? 'this role may not create it' : 'createTable is false';
      throw this.#missing(`${what}, and ${why}`, found, cause);
    }
    known.set(this.#backend.connection, found);
    return found;
  }

  /** @returns {Promise<Found>} */
  async #locate() {
    /** @type {{ rows: { routine: string, schema: string }[] }} */
    const { rows } = await this.#ask(texts.locate);
    const schemasOf = (/** @type {string} */ name) =>
      rows.filter(({ routine }) => routine === name).map(({ schema }) => schema);
    return { fences: schemasOf('interrex_fence'), procedure: schemasOf('interrex_run')[0] };
  }

  /** @param {string} text */
  #ask(text) {
    const home = Buffer.from(this.#backend.schema).toString('hex');
    return this.#backend.query(fill(text, { home }));
  }

  /** @param {string} what @param {Found} found @param {unknown} cause */
  #missing(what, { fences: [schema = `"${this.#backend.schema}"`] }, cause) {
    return refused(
      `the queue's database has ${what}, so no job was added. As the database's owner, run: npx interrex fence postgres | ` +
        `psql "$DATABASE_URL" -1 -c 'SET LOCAL search_path = ${schema}' -f -`,
      cause,
    );
  }
}

/**
 * Whether the error is about our objects or their schema, in whichever language. One from inside BullMQ's functions has a context.
 *
 * @param {Error & { where?: string }} error @param {Found} found
 */
const names = ({ message, where }, { fences }) =>
  /interrex_(fence|run)/.test(message) ||
  (!where && fences.some((schema) => message.endsWith(` ${schema}`)));

/** @param {Found} found @param {Error} cause */
function denied({ fences: [schema], procedure }, cause) {
  const grants = cause.message.includes('interrex_run')
    ? `GRANT EXECUTE ON PROCEDURE ${procedure}.interrex_run TO ROLE`
    : `GRANT USAGE ON SCHEMA ${schema} TO ROLE; GRANT EXECUTE ON FUNCTION ${schema}.interrex_fence TO ROLE; ` +
      `GRANT SELECT, INSERT, UPDATE ON ${schema}.interrex_fences TO ROLE`;
  return refused(
    `the queue's role may not use the fence, so no job was added. With its name for ROLE, run: ${grants}`,
    cause,
  );
}

module.exports = { Database, MAY_CREATE, fill, passing };
