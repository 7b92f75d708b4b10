'use strict';
// The SQL fence, the procedure interrex_run and the feeds' tables in a queue's database: finds them, creates what is missing, and
// sends queries that use them. A query never goes without the fence, and its arguments never become part of its text.

const { hash } = require('node:crypto');
const { configError } = require('../common/error.js');
const { withTexts } = require('../fence/texts.js');
const { refusal } = require('../fence/token.js');

/** @typedef {{ fences: string[], procedure: string | undefined, hasFeeds: boolean }} Found - schemas are quoted */
/** @typedef {'fence' | 'procedure' | 'feeds'} Needs - each includes those before it */
/** @typedef {(fences: string[]) => string} Query - its text, for the schemas whose fences it has to pass */

/** The property of an election that holds its option createTable. */
const MAY_CREATE = Symbol.for('interrex.mayCreate');

const texts = withTexts(
  {},
  { locate: 'queue_locate', install: 'queue_install', call: 'queue_call' },
);
/** The SQLSTATEs of an undefined function, table and row type. */
const UNDEFINED = ['42883', '42P01', '42704'];
/** Those of a prepared statement that is missing, is there already, or has changed its result. */
const UNPREPARED = ['26000', '42P05', '0A000'];
const NO_SCHEMA = '3F000';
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

/** What is missing, in words. @param {Found} found @param {Needs} needs @param {string} home */
function lackOf({ fences, procedure, hasFeeds }, needs, home) {
  if (fences.length === 0) return `no fence in the schema public or ${home}`;
  if (needs !== 'fence' && !procedure)
    return `no procedure interrex_run, which ${needs === 'feeds' ? 'a feed' : 'a bulk of this size'} needs`;
  return needs === 'feeds' && !hasFeeds ? 'no table interrex_feeds, which a feed needs' : undefined;
}

class Database {
  #backend;
  #mayCreate;
  /** @type {Promise<Found> | undefined} */
  #finding;
  /** @type {Map<string, string> | null} Of the prepared statements, by their texts. Null if the server does not keep them. */
  #names = new Map();

  /** @param {any} backend - BullMQ's, unfenced @param {boolean} mayCreate */
  constructor(backend, mayCreate) {
    this.#backend = backend;
    this.#mayCreate = mayCreate;
  }

  /**
   * Sends one statement, whose result must fit in a socket's buffer.
   *
   * @param {Query} query @param {unknown[]} params @param {boolean} isSmall - so that planning is much of its time
   */
  query(query, params, isSmall) {
    return this.#send('fence', ({ fences }) =>
      isSmall ? this.#prepared(query(fences), params) : this.#backend.query(query(fences), params),
    );
  }

  /** A pooler may not keep the statement, which then fails without effect. @param {string} text @param {unknown[]} params */
  async #prepared(text, params) {
    const name = this.#names?.getOrInsertComputed(text, () => `interrex_${hash('sha1', text)}`);
    if (!name) return this.#backend.query(text, params);
    try {
      return await this.#backend.query({ name, text }, params);
    } catch (/** @type {any} */ error) {
      if (!UNPREPARED.includes(error?.code)) throw error;
      this.#names = null;
      return this.#backend.query(text, params);
    }
  }

  /**
   * Runs a query at read committed, and commits it before its answer is sent. That is slower than `query`.
   *
   * @param {Query} query - it reads its arguments as `$1[1]` and so on, and returns one JSON value
   * @param {unknown[]} args @param {Needs} [needs]
   */
  async call(query, args, needs = 'procedure') {
    const list = args.map((_, at) => `$${at + 2}::text`).join(', ');
    const { rows } = await this.#send(needs, ({ fences, procedure: schema = '' }) =>
      this.#backend.query(fill(texts.call, { schema, arguments: list }), [query(fences), ...args]),
    );
    return JSON.parse(rows[0].answer);
  }

  /** @param {Needs} needs @param {(found: Found) => Promise<any>} send */
  async #send(needs, send) {
    const { connection } = this.#backend;
    for (let attempt = 1; ; attempt++) {
      const earlier = known.get(connection);
      const isKnown = earlier && !lackOf(earlier, needs, '');
      const found = isKnown ? earlier : await this.#find(needs);
      try {
        return await send(found);
      } catch (/** @type {any} */ error) {
        // Above read committed, a statement fails if a new term has changed the register since it began. It has stored nothing.
        if (error?.code === SERIALIZATION_FAILURE && attempt < ATTEMPTS) continue;
        if (![...UNDEFINED, DENIED].includes(error?.code) || !names(error, found))
          throw refusal(error);
        known.delete(connection);
        if (error.code === DENIED)
          throw denied(found, error, needs === 'feeds' && this.#backend.schema);
        if (!isKnown || attempt >= ATTEMPTS)
          throw this.#missing('an incomplete fence', found, error);
      }
    }
  }

  /** @param {Needs} needs @returns {Promise<Found>} */
  async #find(needs) {
    const lack = (/** @type {Found} */ it) => lackOf(it, needs, this.#backend.schema);
    let found = await (this.#finding ??= this.#locate().finally(() => (this.#finding = undefined)));
    let cause;
    if (lack(found) && this.#mayCreate) {
      try {
        await this.#ask(fill(texts.install, { feeds: String(needs === 'feeds') }));
      } catch (/** @type {any} */ error) {
        if (error?.code === NO_SCHEMA)
          throw refused(
            `BullMQ's schema "${this.#backend.schema}" is missing, or this role lacks USAGE on it, so no job was added. To create it, pass migrate: true in the queue's connection`,
            error,
          );
        if (error?.code !== DENIED) throw error;
        cause = error;
      }
      found = await this.#locate();
      if (lack(found) && !cause)
        throw configError(
          `the queue's connection does not search BullMQ's schema, so no job was added. Behind a pooler, run this as the queue's role, and reconnect the pooler: ALTER ROLE CURRENT_USER SET search_path = "${this.#backend.schema}"`,
        );
    }
    if (lack(found)) {
      const why = this.#mayCreate ? 'this role may not create it' : 'createTable is false';
      throw this.#missing(`${lack(found)}, and ${why}`, found, cause);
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
    const [procedure] = schemasOf('interrex_run');
    const hasFeeds = schemasOf('interrex_feeds').length > 0;
    return { fences: schemasOf('interrex_fence'), procedure, hasFeeds };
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
        `psql "$DATABASE_URL" -v ON_ERROR_STOP=1 -1 -c 'SET LOCAL search_path = ${schema}' -f -`,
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
  /interrex_(fence|run|feed)/.test(message) ||
  (!where && fences.some((schema) => message.endsWith(` ${schema}`)));

/** @param {Found} found @param {Error} cause @param {string | false} home - BullMQ's schema, for a feed */
function denied({ fences: [schema], procedure }, cause, home) {
  const ofFence =
    `GRANT USAGE ON SCHEMA ${schema} TO ROLE; GRANT EXECUTE ON FUNCTION ${schema}.interrex_fence TO ROLE; ` +
    `GRANT SELECT, INSERT, UPDATE ON ${schema}.interrex_fences TO ROLE`;
  const ofFeeds = home
    ? `; GRANT SELECT, INSERT, UPDATE, DELETE ON ${schema}.interrex_fences, "${home}".interrex_feeds, "${home}".interrex_feed_checkpoints TO ROLE; GRANT EXECUTE ON FUNCTION "${home}".interrex_feed_1 TO ROLE`
    : '';
  const grants = cause.message.includes('interrex_run')
    ? `GRANT EXECUTE ON PROCEDURE ${procedure}.interrex_run TO ROLE`
    : ofFence + ofFeeds;
  return refused(
    `the queue's role may not use the fence, so no job was added. With its name for ROLE, run: ${grants}`,
    cause,
  );
}

module.exports = { Database, MAY_CREATE, fill, passing };
