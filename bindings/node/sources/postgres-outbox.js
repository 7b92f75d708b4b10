'use strict';
// The source for a PostgreSQL outbox. Its rules are in core/fence/outbox_advance.sql; this file turns pages of rows into items.

const { setTimeout: pause } = require('node:timers/promises');
const { argumentError, checkOptions, refusal } = require('../common/arguments.js');
const { histories } = require('../feed/history.js');
const { FeedStop, reports } = require('../feed/stop.js');
const { electionOf } = require('../election/leadership.js');
const { IDLE_MS, checkContext, checkToJobs, jobsOf } = require('./common.js');
const { query } = require('./outbox-query.js');
const { namesOf, sqlOf } = require('./outbox-sql.js');

/** @import { FeedContext, FeedPosition } from '../feed/types.js' */
/** @import { OutboxOptions, OutboxPool, OutboxRow } from './outbox-types.js' */
/** @typedef {[position: string, id: string | undefined, type: string, payload: unknown, at: number | null]} Row */

const POLL_MS = 200;
const RETENTION_MAX_MS = 100 * 365 * 86_400_000;

/** @param {OutboxRow} row */
const oneJob = ({ type, payload }) => [{ name: type, data: payload }];

/** In seconds. @param {unknown} given */
function readRetention(given) {
  if (given === undefined) return null;
  const ms = typeof given === 'string' ? Number(given) : given;
  if (typeof ms === 'number' && ms > 0 && ms <= RETENTION_MAX_MS) return ms / 1000;
  const rule = 'a number of milliseconds above 0 and up to 100 years, or left out to keep all rows';
  throw refusal('retention', given, rule, 'number');
}

/** The feed's name, and positions that it is known to have stored. A yielded one may not be. @param {FeedContext} context */
function feedOf({ leadership, after }) {
  const election = electionOf(leadership);
  return {
    feed: election?.toJSON().name ?? '',
    stored: [after?.toString(), election?.value?.position],
    age: histories.get(leadership)?.age,
  };
}

/** @param {OutboxPool} pool @param {OutboxOptions} options @param {Parameters<typeof jobsOf<OutboxRow>>[0]} toJobs */
function postgresOutbox(pool, options, toJobs = oneJob) {
  if (typeof pool?.connect !== 'function' || typeof pool.totalCount !== 'number')
    throw argumentError(
      'postgresOutbox() takes a Pool of pg, not a single client, a URL or an ORM: pass new Pool({ connectionString })',
    );
  checkOptions(options, 'postgresOutbox', ['table', 'retention']);
  checkToJobs(toJobs);
  const names = namesOf(options.table);
  const { table } = names;
  const retention = readRetention(options.retention);
  /** @type {string | null} */
  let warning = null;

  /** @param {FeedContext} context @param {FeedPosition | undefined} after */
  async function readPage(context, after) {
    const request = { table, retention, after: after?.toString(), ...feedOf(context) };
    const next = await query(pool, table, sqlOf('advance', names, request), context.signal);
    if (next.stop) throw new FeedStop(next.stop, next.position, next.advice, next.mayBeHidden);
    if (next.warning && next.warning !== warning)
      reports.get(context.leadership)?.noteWarning(next.warning);
    warning = next.warning;
    /** @type {Row[]} */
    const rows = next.count
      ? await query(pool, table, sqlOf('read', names, next), context.signal)
      : [];
    /** @type {string} */
    const end = rows.at(-1)?.[0] ?? next.position + (next.count ? next.recipe : '');
    return {
      rows,
      end,
      isLast: next.isLast && rows.length === next.count,
      stale: AbortSignal.timeout(IDLE_MS), // a full queue can hold a page for hours
    };
  }

  return async function* (/** @type {FeedContext} */ context) {
    checkContext(context);
    const { signal, leadership } = context;
    let { after } = context;
    /** @type {ReturnType<typeof readPage> | null} The server prepares the next page while this one is added. */
    let ahead = null;
    for (;;) {
      /** @type {Awaited<ReturnType<typeof readPage>>} */
      const { rows, end, isLast, stale } = await (ahead ?? readPage(context, after));
      ahead = isLast ? null : readPage(context, end);
      ahead?.catch(() => {});
      for (const [position, id, type, payload, at] of rows) {
        if (id === undefined) continue;
        const jobs = await jobsOf(toJobs, { id, type, payload }, position, signal);
        yield { position: (after = position), jobs, at: at ?? undefined };
      }
      // Even an empty outbox needs a position, or a loss before its first job would go unnoticed.
      if (after !== end) yield { position: (after = end), jobs: [] };
      if (isLast && !stale.aborted) {
        leadership.progress();
        await pause(POLL_MS, null, { signal });
      }
    }
  };
}

/** @param {string} table */
const outboxSchema = (table) => sqlOf('schema', namesOf(table));

module.exports = { outboxSchema, postgresOutbox };
