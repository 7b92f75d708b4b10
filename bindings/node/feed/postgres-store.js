'use strict';
// Sends a feed's jobs and position as one call of core/fence/create_feed_function.sql. The queue's own addBulk builds each job, with its
// defaults and checks, on a backend that only records the command. The queue itself is left as it is.

const { randomUUID } = require('node:crypto');
const { refusal } = require('../common/arguments.js');
const { configError } = require('../common/error.js');
const { withTexts } = require('../fence/texts.js');
const { print } = require('../fence/token.js');
const { guardOf } = require('../queue/bypass.js');
const { overlay } = require('../queue/overlay.js');
const { Database, fill } = require('../queue/postgres-database.js');
const { counterOf, unmetered } = require('./meter.js');
const { ANSWER_MS } = require('./reach.js');

/** @import { Token } from '../index.js' */
/** @import { Store, Stored } from './store-types.js' */
/** @typedef {{ text: string, isIndependent: boolean }} Recorded The jobs of one item. */

const texts = withTexts({}, { feed: 'queue_feed' });
const ABSENT = {
  ...{ stamp: '', position: '', election: '', refused: '', cause: '', digest: '', stop: '' },
  ...{ waiting: 0, seek: 0, events: 0, starts: 0, untakenAt: null },
};

/** What BullMQ's SQL takes for an absent key, besides null. @type {Record<string, unknown>} */
const DEFAULTS = {
  id: '',
  priority: 0,
  delay: 0,
  attempts: 1,
  lifo: false,
  addToWaitingChildren: false,
};

/** Most keys of a plain job have their defaults, and PostgreSQL need not parse them. @param {Record<string, unknown>} entry */
function withoutDefaults(entry) {
  for (const key in entry) {
    if (entry[key] === null || entry[key] === DEFAULTS[key]) entry[key] = undefined;
  }
  return entry;
}

const unsupported = () => configError('this version of the queue adds jobs in an unsupported way');

/** The jobs come back as the id of the first, so overlapping bulks cannot be confused. @param {string} command @param {string[]} params */
async function record(command, params) {
  if (command !== 'add_jobs_bulk' && command !== 'add_flow') throw unsupported();
  const text = String(params.at(-1)).slice(1, -1);
  return { rows: [{ id: { text, isIndependent: command === 'add_jobs_bulk' } }] };
}

/**
 * Uses the queue's pool itself, because BullMQ never gets over a failed first connection, and sets no time limit.
 *
 * @param {any} backend
 */
const directly = ({ schema, connection }) => ({
  schema,
  connection,
  /** @param {string} text @param {unknown[]} [values] */
  async query(text, values) {
    await connection.waitUntilReady().catch(() => {}); // its migrations; the query meets any lasting cause
    return connection.pool.query({ text, values, query_timeout: ANSWER_MS });
  },
});

/** @implements {Store} */
class PostgresStore {
  /** A transaction holds no other client up, and its fixed cost is that of some fifty jobs. */
  batchMax = 2000;
  #database;
  #common;
  #addBulk;
  #queue;

  /**
   * @param {any} queue @param {string} name @param {string} election
   * @param {{ maxWaiting: number, checksWorkers: boolean, mayCreate: boolean, suffix?: string }} settings
   */
  constructor(queue, name, election, { maxWaiting, checksWorkers, mayCreate, suffix = '' }) {
    const { backend } = queue;
    const key = (this.key = `${backend.schema}:${queue.name}:feed:${encodeURIComponent(name)}`);
    // The terms of different elections cannot be compared, so each has its own register.
    const register = `${key}:${encodeURIComponent(election)}${suffix}`;
    this.#common = { key, register, election, queue: queue.name, maxWaiting, checksWorkers };
    this.#database = new Database(directly(backend), mayCreate);
    const own = {
      run: record,
      query: () => Promise.reject(unsupported()),
      toBatchEntry: (/** @type {unknown[]} */ ...args) =>
        withoutDefaults(backend.toBatchEntry(...args)),
    };
    const recording = overlay(
      backend,
      own,
      guardOf(() => true),
    );
    // The prototype's, because the queue may be a view, whose own method is fenced.
    this.#addBulk = Object.getPrototypeOf(queue).addBulk.bind(
      unmetered(Object.create(queue, { backend: { value: recording } })),
    );
    this.#queue = queue;
  }

  /** @type {Store['prepare']} */
  async prepare(position, jobs, { term, incarnation }) {
    if (jobs.length === 0) return { position, jobs: [], bytes: 0 };
    const interrex = { election: this.#common.election, term, incarnation };
    const signed = jobs.map(({ name, data, opts }) => {
      if (name === undefined) throw refusal("a job's name", name, 'a string', '');
      return { name, data, opts: { ...opts, interrex } };
    });
    const built = await this.#addBulk(signed);
    /** @type {Recorded | undefined} */
    const recorded = built[0]?.id;
    if (typeof recorded?.text !== 'string' || built.length !== jobs.length) throw unsupported();
    const count = counterOf(this.#queue, built);
    return { position, jobs: jobs.map(() => recorded), bytes: recorded.text.length, count };
  }

  /** @type {Store['read']} */
  read(token) {
    return this.#send({ operation: 'read' }, token);
  }

  /** @type {Store['create']} */
  create(token, now) {
    return this.#send({ operation: 'create', now }, token);
  }

  /** @type {Store['seek']} */
  seek(position, seeks, known, from) {
    const counts = { knownSeeks: known?.seeks ?? 0, knownEvents: known?.events ?? 0 };
    return this.#send({ operation: 'seek', position, seeks, from, ...counts });
  }

  /** @type {Store['stop']} */
  stop(stop, seeks, token) {
    return this.#send({ operation: 'stop', stop, seeks }, token);
  }

  unfence() {
    return this.#send({ operation: 'unfence' });
  }

  /** It does not lose its data together with an election on Redis. */
  async age() {
    return Infinity;
  }

  /** @type {Store['checkpoints']} */
  async checkpoints(extent) {
    return (await this.#send({ operation: 'checkpoints', extent })).words ?? '';
  }

  /** @type {Store['write']} */
  write({ entries, digest, stop }, stamp, expected, token) {
    /** @type {(Recorded | undefined)[]} */
    const recorded = entries.map(({ jobs }) => jobs[0]);
    const items = entries.map((it) => [it.position, Boolean(it.isStart), it.checkpoints ?? '']);
    const areIndependent = recorded.every((it) => it?.isIndependent ?? true);
    const request = { operation: 'write', stamp, expected, digest, stop, items, areIndependent };
    return this.#send(request, token, recorded.map((it) => it?.text ?? '').join('\n'));
  }

  /** @param {object} request @param {Token} [token] @returns {Promise<Stored & { words?: string }>} */
  async #send(request, token, jobs = '') {
    const all = { ...this.#common, stamp: randomUUID(), token: token && print(token), ...request };
    const query = (/** @type {string[]} */ [schema]) => fill(texts.feed, { schema });
    const stored = await this.#database.call(query, [JSON.stringify(all), jobs], 'feeds');
    return { ...ABSENT, ...stored };
  }
}

module.exports = { PostgresStore };
