'use strict';
// A feed's source for a stream of KurrentDB. It yields no event that does not directly follow the position.
//
// A position is `REVISION/ID`, because a restored server gives the same revisions to other events. In a projection's stream it ends
// with `/EPOCH`, because a reset writes the whole history again under the next revisions.

const { argumentError, checkOptions, refusal } = require('../common/arguments.js');
const { FeedStop, reports } = require('../feed/stop.js');
const { checkContext, checkToJobs, jobsOf } = require('./common.js');
const { kurrentAll } = require('./kurrent-all.js');
const { KurrentReader } = require('./kurrent-reader.js');

/** @import { FeedPosition } from '../feed/types.js' */
/** @import { Resolved } from './kurrent-reader.js' */
/** @import * as Types from './stream-types.js' */
/** @typedef {{ revision: bigint, id?: string, epoch?: string }} Cursor */

/** The position in a stream that has never had an event. */
const EMPTY = 'empty';
const FORM = /^(\d{1,18})n?(?:\/([\da-f-]{36})(?:\/(-?\d+))?)?$/;
/** The epoch of a projection that was never reset. */
const FIRST_EPOCH = '-1';

/** @param {FeedPosition} position @returns {Cursor} */
function parse(position) {
  if (position === EMPTY) return { revision: -1n };
  const [, revision, id, epoch] = FORM.exec(`${position}`) ?? [];
  if (!revision) throw refusal('the position', position, 'a revision such as 4711', 'string');
  return { revision: BigInt(revision), id, epoch };
}

/** @param {Cursor} cursor */
const format = ({ revision, id, epoch }) => `${revision}/${id}${epoch ? `/${epoch}` : ''}`;

/** A projection marks what it writes with `$v`, which begins with `PROJECTION:EPOCH:`. @param {Types.KurrentEvent} entry @returns {Cursor} */
function cursorAt({ revision, id, metadata }) {
  return { revision: BigInt(revision), id, epoch: /^\d+:(-?\d+):/.exec(Object(metadata).$v)?.[1] };
}

/** @param {KurrentReader} reader @param {Cursor} cursor @param {bigint} next */
function checkGap(reader, { revision }, next) {
  if (next > revision + 1n)
    throw new FeedStop(
      `${reader.who} has lost its unread revisions ${revision + 1n} to ${next - 1n} to truncation or deletion`,
      null,
      'To skip the lost events, which repeats nothing',
    );
}

/** Says why the page neither begins at the cursor nor follows it. @param {KurrentReader} reader @param {Cursor} cursor @param {Resolved[] | null} page */
async function problemOf(reader, cursor, page) {
  const { revision, id, epoch = FIRST_EPOCH } = cursor;
  if (!page && revision >= 0n) return 'was deleted, or its projection was reset';
  if (!page?.[0]) {
    const last = page ? await reader.lastRevision() : undefined;
    if (last === undefined) checkGap(reader, cursor, await reader.truncatedBefore());
    else if (last < revision) return `has gone back from revision ${revision} to ${last}`;
    return null;
  }
  const first = cursorAt(page[0].entry);
  if (first.revision === revision) {
    if (id && id !== first.id)
      return `was replaced or has gone back: revision ${revision} is another event now`;
  } else if (revision >= 0n && first.epoch && first.epoch !== epoch) {
    return `repeats its history from revision ${first.revision}, because its projection was reset`;
  }
  return null;
}

/** @param {KurrentReader} reader @param {Cursor} cursor @param {string} problem @param {number | null} [completeAt] */
function stopFor(reader, cursor, problem, completeAt) {
  const positionBefore = async (/** @type {number} */ ms) => {
    const last = await reader.lastBefore(ms);
    return last && format(cursorAt(last));
  };
  // Without an id, a later event of that revision would pass for the delivered one.
  return reader.stop(problem, completeAt, positionBefore, !cursor.id);
}

/** @type {typeof Types.kurrentStream<any>} */
const kurrentStream = (client, options, toJobs) => {
  if (typeof client?.readStream !== 'function' || typeof client.subscribeToStream !== 'function')
    throw argumentError('kurrentStream() needs a KurrentDBClient of @kurrent/kurrentdb-client');
  checkOptions(options, 'kurrentStream', ['stream', 'filter']);
  const { stream, filter } = options;
  if (typeof stream !== 'string' || stream === '')
    throw refusal(
      'stream',
      stream,
      'the name of a stream, such as "$ce-order" or "$all"',
      'string',
    );
  checkToJobs(toJobs);
  if (stream === '$all') return kurrentAll(client, filter, toJobs);
  if (filter !== undefined) throw argumentError('KurrentDB can filter only the stream "$all"');

  return async function* (context) {
    checkContext(context);
    const { after, signal, leadership } = context;
    let cursor = after === undefined ? undefined : parse(after);
    const reader = new KurrentReader(client, stream, signal);
    try {
      for (;;) {
        const from = cursor?.revision ?? -1n;
        const page = await reader.page(from);
        const problem = cursor && (await problemOf(reader, cursor, page));
        if (cursor && problem)
          throw await stopFor(reader, cursor, problem, reports.get(leadership)?.state.completeAt);
        if (!cursor && !page && (await reader.truncatedBefore()) === 0n) {
          cursor = parse(EMPTY);
          yield { position: EMPTY, jobs: [] };
        }
        for (const { entry, event } of page ?? []) {
          const [previous, next] = [cursor, cursorAt(entry)];
          if (previous) checkGap(reader, previous, next.revision);
          cursor = next;
          const position = format(next);
          if (next.revision > from) {
            const hasJobs = event && !event.type.startsWith('$');
            const jobs = hasJobs ? await jobsOf(toJobs, event, position, signal) : [];
            yield { position, jobs, at: (event ?? entry).created };
          } else if (!previous?.id && page?.length === 1) {
            yield { position, jobs: [] }; // a bare revision could not be checked at the next start
          }
        }
        if (cursor && cursor.revision > from) continue;
        leadership.progress();
        await reader.wait(from);
      }
    } finally {
      reader.close();
    }
  };
};

module.exports = { kurrentStream };
