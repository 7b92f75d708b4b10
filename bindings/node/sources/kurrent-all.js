'use strict';
// A feed's source for KurrentDB's `$all`. It reads from a subscription, because only that tells how far a filter has scanned.
//
// A position is `C:COMMIT/P:PREPARE/ID`, and always names an event, so that a server that has gone back is noticed.

const { clearInterval, clearTimeout, setInterval, setTimeout } = require('node:timers'); // taken now, before a test fakes them
const { refusal } = require('../common/arguments.js');
const { abortedOr } = require('../common/signals.js');
const { reports } = require('../feed/stop.js');
const { failure } = require('../supervision/interruption.js');
const { IDLE_MS, checkContext, jobsOf } = require('./common.js');
const { KurrentReader, LEADER, PAGE } = require('./kurrent-reader.js');

/** @import { FeedPosition } from '../feed/types.js' */
/** @import { KurrentEvent, KurrentFilter, StreamSource, ToJobs } from './stream-types.js' */
/** @typedef {{ commit: bigint, prepare: bigint }} Place */
/** @typedef {KurrentEvent & { position: Place }} Logged */
/** @typedef {{ position: Place, id?: string }} Cursor */
/** @typedef {{ event?: Logged, checkpoint?: Place, isLive?: boolean }} Message */

/** The position before the first event. */
const START = 'start';
const FORM = /^C:(\d{1,18})\/P:(\d{1,18})(?:\/([\da-f-]{36}))?$/;

/** @param {FeedPosition | undefined} position @returns {Cursor | undefined} */
function parse(position) {
  if (position === undefined || position === START) return undefined;
  const [, commit, prepare, id] = FORM.exec(`${position}`) ?? [];
  if (!commit)
    throw refusal('the position', position, 'a position in $all such as C:4711/P:4711', 'string');
  return { position: { commit: BigInt(commit), prepare: BigInt(prepare) }, id };
}

/** @param {Logged} event */
const format = ({ position, id }) => `C:${position.commit}/P:${position.prepare}/${id}`;

/** @param {Place} place @param {Cursor | undefined} cursor */
const follows = ({ commit, prepare }, cursor) =>
  !cursor || (commit - cursor.position.commit || prepare - cursor.position.prepare) > 0n;

/** A projection's results have ordinary types. @param {KurrentEvent} event */
const isOfSystem = ({ type, streamId }) => type.startsWith('$') || streamId.startsWith('$');

/** Gives a subscription's events, checkpoints and changes of state in the order in which the server sent them. */
class Subscription {
  #stream;
  /** @type {unknown} */
  #error;
  #wake = () => {};

  /** @param {any} client @param {KurrentFilter | undefined} filter @param {Cursor | undefined} cursor */
  constructor(client, filter, cursor) {
    // The client reports these while earlier events are still in its buffer, so they join that buffer.
    const enqueue = (/** @type {Message} */ message) => void this.#stream.push(message);
    const fail = (/** @type {unknown} */ error) => {
      this.#error ??= error;
      this.#wake();
    };
    /** @type {(_: unknown, checkpoint: Place) => void} */
    const checkpointReached = (_, checkpoint) => enqueue({ checkpoint });
    /** @type {import('node:stream').Readable & { unsubscribe(): Promise<void> }} */
    const stream = client.subscribeToAll({
      ...LEADER,
      fromPosition: cursor?.position ?? START,
      resolveLinkTos: false, // each projection's link would repeat its event
      filter: filter && { ...filter, checkpointReached },
    });
    this.#stream = stream
      .on('caughtUp', () => enqueue({ isLive: true }))
      .on('fellBehind', () => enqueue({ isLive: false }))
      .on('readable', () => this.#wake())
      .on('end', () => fail(new Error('the server ended it')))
      .on('error', fail);
  }

  /** It is null after a second of silence. @param {AbortSignal} signal @returns {Promise<Message | null>} */
  async next(signal) {
    let message = this.#stream.read();
    if (!message && !this.#error) {
      const timer = setTimeout(() => this.#wake(), IDLE_MS);
      await abortedOr(signal, new Promise((resolve) => (this.#wake = () => resolve(null))));
      clearTimeout(timer);
      message = this.#stream.read();
    }
    signal.throwIfAborted();
    if (!message && this.#error)
      throw failure("the subscription to KurrentDB's $all failed", this.#error);
    return message;
  }

  close() {
    // This is not awaited, because the client first waits for its connection.
    this.#stream.unsubscribe().catch(() => {});
  }
}

/** The newest come first. @param {KurrentReader} reader @param {Place | 'end'} fromPosition @param {number} maxCount */
const before = (reader, fromPosition, maxCount) =>
  reader.all({ fromPosition, direction: 'backwards', maxCount });

/** The position of the last event that was created before that time. @param {KurrentReader} reader @param {number} ms */
async function lastBefore(reader, ms) {
  let page = await before(reader, 'end', PAGE);
  for (; page.length > 0; page = await before(reader, page[page.length - 1].position, PAGE)) {
    const found = page.find(({ created }) => Number(created) < ms);
    if (found) return format(found);
  }
  return undefined;
}

/**
 * Positions are byte offsets, so in another log one can lie inside a record. The client reports a read from there as an outage,
 * and only a subscription's error keeps the server's text.
 *
 * @param {any} client @param {KurrentReader} reader @param {Cursor} cursor @param {AbortSignal} signal
 */
async function isInsideRecord(client, reader, cursor, signal) {
  await before(reader, 'end', 1);
  const subscription = new Subscription(client, undefined, cursor);
  try {
    await subscription.next(signal);
    return false;
  } catch (error) {
    return String(error).includes('InvalidPosition');
  } finally {
    subscription.close();
  }
}

/**
 * A subscription from beyond the log's end would silently skip every event up to there.
 *
 * @param {any} client @param {KurrentReader} reader @param {Cursor | undefined} cursor @param {AbortSignal} signal
 * @param {number | null} [completeAt]
 */
async function checkCursor(client, reader, cursor, signal, completeAt) {
  /** @param {string} problem */
  const stop = (problem) => reader.stop(problem, completeAt, (ms) => lastBefore(reader, ms), true);
  const [found] = await reader
    .all({ fromPosition: cursor?.position ?? START, maxCount: 1 })
    .catch(async (error) => {
      if (!cursor || !(await isInsideRecord(client, reader, cursor, signal))) throw error;
      throw await stop("was replaced or has gone back: the feed's position is inside a record");
    });
  if (!cursor) return;
  // A later event means that the cursor's was scavenged.
  if (found && (!cursor.id || cursor.id === found.id || follows(found.position, cursor))) return;
  const problem = found
    ? "was replaced or has gone back: another event is at the feed's position"
    : "has gone back: it ends before the feed's position";
  throw await stop(problem);
}

/** @param {any} filter */
function checkFilter(filter) {
  if (filter === undefined) return;
  const hasRule = typeof filter?.regex === 'string' || Array.isArray(filter?.prefixes);
  if (!hasRule || !filter.filterOn || !(filter.checkpointInterval > 0))
    throw refusal('filter', filter, 'a filter of the client, as from eventTypeFilter()', '');
  if (filter.checkpointReached)
    throw refusal(
      'filter.checkpointReached',
      filter.checkpointReached,
      'left out, because the feed stores the checkpoints',
      '',
    );
}

/** @param {any} client @param {KurrentFilter | undefined} filter @param {ToJobs<KurrentEvent>} toJobs @returns {StreamSource} */
function kurrentAll(client, filter, toJobs) {
  checkFilter(filter);
  return async function* (context) {
    checkContext(context);
    const { after, signal, leadership } = context;
    let cursor = parse(after);
    const reader = new KurrentReader(client, '$all', signal);
    const check = () =>
      checkCursor(client, reader, cursor, signal, reports.get(leadership)?.state.completeAt);
    await check();
    const subscription = new Subscription(client, filter, cursor);
    /** @type {Place | undefined} Nothing between the cursor and this needs a job. */
    let scanned;
    let [isLive, isDue, hasPosition] = [false, false, after !== undefined];
    // Storing a checkpoint takes a read and a write, and the server sends one for every 32 events.
    const timer = setInterval(() => (isDue = true), IDLE_MS).unref();
    try {
      for (;;) {
        const message = await subscription.next(signal);
        const event = message?.event;
        isLive = message?.isLive ?? isLive;
        if (event && !isOfSystem(event)) {
          const position = format(event);
          const jobs = await jobsOf(toJobs, event, position, signal);
          [cursor, scanned] = [event, undefined];
          yield { position, jobs, at: event.created };
          continue;
        }
        // Ordinary reads hide some system events, so those could not be checked as positions.
        scanned = event?.position ?? message?.checkpoint ?? scanned;
        if (scanned && (!message || isDue)) {
          // A checkpoint has no id, and may lie between two events.
          const [last] = await before(reader, scanned, 1);
          [scanned, isDue] = [undefined, false];
          if (last && follows(last.position, cursor)) {
            cursor = last;
            yield { position: format(last), jobs: [], at: last.created };
          }
        }
        if (message) continue;
        await check();
        if (!isLive) continue;
        if (!cursor && !hasPosition) yield { position: START, jobs: [] };
        hasPosition = true;
        leadership.progress();
      }
    } finally {
      clearInterval(timer);
      subscription.close();
    }
  };
}

module.exports = { kurrentAll };
