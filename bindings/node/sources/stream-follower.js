'use strict';
// Keeps the place of one call of redisStream(). It continues after the newest checkpoint that the stream confirms, and otherwise
// stops, so it never passes an entry that has no job. stream_follower.py does the same.

const { progressTimeouts, reports } = require('../feed/stop.js');
const { IDLE_MS } = require('./common.js');
const { StreamCheckpoints, digestOf } = require('./stream-checkpoints.js');
const rules = require('./stream-position.js');

/** @import { FeedContext } from '../feed/types.js' */
/** @import { Cursor, Start } from './stream-position.js' */
/** @import { Entry, Page, StreamReader } from './stream-reader.js' */
/** @typedef {{ cursor: Cursor, digest: string, page: Page }} Found The end of a run of delivered entries, and the page after it. */

/** A new entry ends a wait at once, so an idle stream needs few. A page only shows that it was replaced. */
const WAIT_MAX_MS = 8000;
const WAITS_PER_PAGE_MAX = 4;

class StreamFollower {
  #reader;
  #context;
  #report;
  #checkpoints;
  #origin;
  /** @type {Cursor} */
  #cursor = { id: rules.ZERO, count: 0, deleted: rules.ZERO };
  /** @type {string | undefined} Of the entry at the cursor, if that is known. */
  #digest;
  /** The position of the last item. */
  #position = '';
  /** Of the entry that the reader watches, which was the stream's latest. */
  #counted = { count: 0, digest: '' };
  #emptyPages = 0;

  /** @param {StreamReader} reader @param {FeedContext<any>} context */
  constructor(reader, context) {
    this.#reader = reader;
    this.#context = context;
    this.#checkpoints = new StreamCheckpoints(reader.who, context);
    this.#report = reports.get(context.leadership);
    const { origin = '', counted = '' } = this.#report?.state ?? {};
    this.#origin = origin;
    const [, id, count, digest = '', who] = /^(\d+-\d+)\/(\d+) (\S+) (.*)$/.exec(counted) ?? [];
    if (who === reader.who)
      [reader.watched, this.#counted] = [id, { count: Number(count), digest }];
  }

  get id() {
    return this.#cursor.id;
  }

  /** Returns the first page, and a position that is to be stored although no entry follows it. @param {Cursor | Start} start */
  async open(start) {
    const { after } = this.#context;
    this.#digest = await this.#checkpoints.latest();
    let page;
    while (rules.awaitsEntry(after, (page = await this.#reader.page(start.id)), Date.now()))
      await this.#wait(start.id);
    this.#cursor = 'count' in start ? start : await this.#locate(start, page);
    this.#position = 'count' in start ? `${after}` : rules.format(this.#cursor);
    if (await this.#endsElsewhere(page)) this.#digest = undefined;
    if (!this.#digest) await this.#seed(start, page);
    if ('count' in start) page = await this.check(page);
    else this.#accept(page);
    // Without a stored count, a trim before the next start could not be judged.
    const isNews = !('count' in start) && page.entries.length === 0;
    return { page, position: isNews ? this.#position : undefined };
  }

  close() {
    this.#checkpoints.close();
  }

  /** Moves on to the next entry of a checked page, and returns its position. @param {Entry} entry */
  pass(entry) {
    this.#emptyPages = 0;
    this.#cursor.id = entry[0];
    this.#cursor.count++;
    let position = rules.format(this.#cursor);
    // A stream that has gone back can reuse an id and its count, and a feed refuses a position that repeats.
    while (position === this.#position || position === this.#context.after)
      position = position.replace('/', '/0');
    this.#digest = this.#checkpoints.note(position, entry);
    return (this.#position = position);
  }

  /** Returns a page that continues from the cursor, which may have gone back. @param {Page} page - one after the cursor */
  async check(page) {
    if (!(await this.#isConfirmed(page))) page = await this.#recover(page);
    rules.checkGap(this.#reader.who, this.#cursor, page);
    this.#reportLoss(page);
    this.#accept(page);
    return page;
  }

  /** After an empty page, resolves when the next one is worth reading. */
  async awaitNews() {
    const limitMs = (progressTimeouts.get(this.#context.leadership) ?? Infinity) / 3;
    const idleMs = 2 ** this.#emptyPages++ * IDLE_MS;
    const ms = Math.max(Math.floor(Math.min(idleMs, WAIT_MAX_MS, limitMs)), IDLE_MS);
    const waits = idleMs > WAIT_MAX_MS ? WAITS_PER_PAGE_MAX : 1;
    for (let done = 0; done < waits; done++) if (await this.#wait(this.id, ms)) return;
  }

  // ---- the start -------------------------------------------------------------------------------

  /**
   * Whether the latest checkpoint is not that of the position, although the stream has not gone back. Those of merged streams
   * can lag or be another stream's, and a key that has its former name again finds those from before it was renamed.
   *
   * @param {Page} page
   */
  async #endsElsewhere(page) {
    if (!this.#digest || (await this.#isConfirmed(page))) return false;
    if (this.#checkpoints.areShared) return true;
    if (
      page.own &&
      digestOf(page.own) !== this.#digest &&
      (await this.#checkpoints.endWith(page.own))
    )
      return true;
    const delivered = await this.#checkpoints.all();
    const found = await this.#search(delivered.oldest, (it) => delivered.hasDigestOf(it));
    return found?.digest === this.#digest && found.cursor.id !== this.id;
  }

  /** Gives a position its count. @param {Start} start @param {Page} page @returns {Promise<Cursor>} */
  async #locate(start, page) {
    if (!rules.confirms(start, page)) throw await this.#unconfirmed(start, page);
    rules.checkGap(this.#reader.who, start, page);
    const count = await this.#countUpTo(start.id, page);
    return { id: page.entries.length > 0 ? start.id : page.last, count, deleted: page.deleted };
  }

  /**
   * After a seek or an upgrade, the entries before the position become its checkpoints. The stream must confirm the position,
   * or be as it was when version 0.7 found it to have gone back.
   *
   * @param {Cursor | Start} start @param {Page} page
   */
  async #seed(start, page) {
    if (!page.own && !rules.hasOlder(page, this.id)) return;
    if ('count' in start && !(await this.#isConfirmed(page))) {
      const kept = rules.keptCount(this.#origin, this.id);
      if (kept === undefined || kept !== (await this.#countUpTo(this.id, page))) return;
    }
    this.#digest = await this.#checkpoints.seed(this.#position, this.#reader.before(this.id));
  }

  // ---- a stream that has gone back -------------------------------------------------------------

  /** @param {Page} page */
  async #isConfirmed(page) {
    rules.recount(this.#cursor, page, this.#origin);
    if (!rules.confirms(this.#cursor, page) || (await this.#isReplaced(page))) return false;
    if (!this.#digest) return true;
    return page.own ? digestOf(page.own) === this.#digest : this.#neighboursAgree(page);
  }

  /** Another copy that lacks the cursor's entry can have the same counts. So the entry before must have a job, and the next none. @param {Page} page */
  async #neighboursAgree(page) {
    const [next] = page.entries;
    const [previous] = rules.hasOlder(page, this.id) ? await this.#reader.upTo(this.id, 1) : [];
    if (!next && !previous) return true;
    const delivered = await this.#checkpoints.all();
    if (next && delivered.has(next, this.id)) return false;
    if (!previous || delivered.has(previous, this.id)) return true;
    return rules.isAfter(delivered.oldest ?? this.id, previous[0]);
  }

  /** Copies that were trimmed differently have other origins too, but begin with a delivered entry. @param {Page} page */
  async #isReplaced(page) {
    if (!rules.isReplaced(this.#cursor, page, this.#origin)) return false;
    return !(await this.#checkpoints.all()).has([page.first, page.firstFields], this.id);
  }

  /** The cursor stays until a new entry has come, so nothing is repeated if the lost entries return. @param {Page} page */
  async #recover(page) {
    const reader = this.#reader;
    const delivered = await this.#checkpoints.all();
    const isDelivered = (/** @type {Entry} */ entry) => delivered.has(entry, this.id);
    for (let last; !(await this.#isConfirmed(page)); page = await reader.page(this.id)) {
      /** @type {Found | false | undefined} */
      const found =
        !(await this.#isReplaced(page)) &&
        ((last && (await this.#search(last, isDelivered))) ||
          (await this.#search(delivered.oldest, isDelivered)));
      if (!found) throw await this.#unconfirmed(this.#cursor, page);
      /** @type {Cursor} */
      const cursor = found.cursor;
      rules.checkGap(reader.who, cursor, found.page);
      if (!last && cursor.id !== this.id) this.#reportRewind(cursor);
      this.#reportLoss(found.page);
      if (found.page.entries.length > 0 || cursor.id === this.id) {
        if (rules.isAfter(this.id, cursor.id)) this.#checkpoints.leave(this.id);
        [this.#cursor, this.#digest] = [cursor, found.digest];
        return found.page;
      }
      this.#origin = rules.rewoundOrigin(page, this.id, cursor.count);
      this.#report?.note({
        origin: this.#origin,
        rewoundAt: this.#report.state.rewoundAt ?? Date.now(),
      });
      await this.#wait((last = cursor.id));
    }
    return page;
  }

  /** Finds the end of the unbroken run of delivered entries that begins at an id. @param {string | undefined} id @param {(entry: Entry) => boolean} isDelivered */
  async #search(id, isDelivered) {
    if (id === undefined) return undefined;
    for (let isFirst = true; ; isFirst = false) {
      const page = await this.#reader.page(id);
      const digest = page.own && digestOf(page.own);
      if (page.own ? !isDelivered(page.own) : !isFirst) return undefined;
      const end = page.entries.findIndex((entry) => !isDelivered(entry));
      if (end !== 0 && page.entries.length > 0) {
        [id] = /** @type {Entry} */ (page.entries.at(end > 0 ? end - 1 : -1));
        continue;
      }
      if (!digest) return undefined;
      // An entry that was deleted after the cursor had no job.
      const { deleted } = rules.isAfter(page.deleted, this.id) ? this.#cursor : page;
      return { cursor: { id, count: await this.#countUpTo(id, page), deleted }, digest, page };
    }
  }

  /** @param {Cursor | Start} from @param {Page} page */
  async #unconfirmed(from, page) {
    const kept = await this.#countUpTo(from.id, page);
    return rules.unconfirmed(this.#reader.who, from, page, this.#origin, kept);
  }

  /** @param {string} id @param {Page} page */
  async #countUpTo(id, page) {
    return page.added - (rules.remaining(page, id) ?? (await this.#reader.count(page)));
  }

  /** @param {string} id @param {number} [ms] */
  #wait(id, ms) {
    this.#context.leadership.progress();
    return this.#reader.wait(id, ms);
  }

  // ---- reports ---------------------------------------------------------------------------------

  /** @param {Cursor} found */
  #reportRewind(found) {
    const { id, count } = this.#cursor;
    const lost = count > found.count ? `${count - found.count} entries` : 'the entries';
    this.#report?.noteWarning(
      `${this.#reader.who} has gone back to ${found.id}, as in a failover. It has lost ${lost} up to ${id}, ` +
        'which have their jobs, and any later ones that the feed had not read. The feed continues by itself. ' +
        'It repeats no job, except those from before a seek or from version 0.7, or if deleted entries have returned',
    );
  }

  /** @param {Page} page */
  #reportLoss(page) {
    const { watched, who } = this.#reader;
    const { count, digest } = this.#counted;
    const isKept = page.watched && digestOf(page.watched) === digest;
    if (watched && count > this.#cursor.count && !isKept) {
      this.#report?.note({ sourceLostAt: Date.now(), counted: '' });
      this.#report?.noteWarning(
        `${who} has lost entries up to ${watched} that the feed had counted and not delivered, so they get no job. ` +
          `They are among the ${count - this.#cursor.count} that followed ${this.id}`,
      );
    }
    this.#reader.watched = undefined;
  }

  /** @param {Page} page */
  #accept(page) {
    const reader = this.#reader;
    const ahead = page.entries.length > 0 ? page.newest : undefined;
    const digest = ahead ? digestOf(ahead) : '';
    [reader.watched, this.#counted] = [ahead?.[0], { count: page.added, digest }];
    this.#origin = rules.originOf(page);
    const isOwn = ahead && !this.#checkpoints.areShared;
    const counted = isOwn ? `${ahead[0]}/${page.added} ${digest} ${reader.who}` : '';
    this.#report?.note({ origin: this.#origin, counted, rewoundAt: null });
  }
}

module.exports = { StreamFollower };
