'use strict';
// Decides what a page of a Redis Stream says about a position. It does no I/O, and stream_position.py has the same rules.
//
// A trim leaves no trace but in the stream's counters, so a position is `ID/COUNT`: exactly `entries-added` minus COUNT entries
// must follow ID. A third part is the highest id ahead that had been deleted before the feed was told to start there.

const { createHash } = require('node:crypto');
const { refusal } = require('../common/arguments.js');
const { FeedStop } = require('../feed/stop.js');

/** @import { FeedPosition } from '../feed/types.js' */
/** @import { Page } from './stream-reader.js' */
/** @typedef {{ id: string, count: number, deleted: string }} Cursor */
/** @typedef {{ id: string, isForced: boolean }} Start A position without a count. */

const ZERO = '0-0';
/** A seek or a write of version 0.7 voids the checkpoints, and an entry that returns without one ends the search for the newest. */
const NO_REPEAT =
  'which repeats no job (except those from before a seek or from version 0.7, or if deleted entries have returned)';
const PART_MAX = 2n ** 64n - 1n;
const FORM = /^(\d{1,20})(?:-(\d{1,20})(?:\/(force)|\/(\d{1,15})(?:\/(\d+-\d+))?)?)?$/;

/** @param {string} id */
const rank = (id) => id.split('-').reduce((sum, part) => (sum << 64n) + BigInt(part), 0n);
/** @param {string} id @param {string} other */
const isAfter = (id, other) => id !== ZERO && rank(id) > rank(other);

/** @param {FeedPosition} [position] @returns {Cursor | Start} */
function parse(position = ZERO) {
  if (position === '$') return { id: `${PART_MAX}-0`, isForced: true };
  const [, ms, sequence, force, count, deleted = ZERO] = FORM.exec(`${position}`) ?? [];
  if (!ms || BigInt(ms) > PART_MAX || BigInt(sequence ?? 0) > PART_MAX) {
    const rule = "an entry's id such as 1700000000000-0, a time in Unix milliseconds, or $";
    throw refusal('the position', position, rule, 'string');
  }
  const id = `${BigInt(ms)}-${BigInt(sequence ?? 0)}`;
  if (count) return { id, count: Number(count), deleted };
  return { id, isForced: Boolean(force) || !sequence || id === ZERO };
}

/** @param {Cursor} cursor */
function format({ id, count, deleted }) {
  return isAfter(deleted, id) ? `${id}/${count}/${deleted}` : `${id}/${count}`;
}

/** How many entries follow the id, if this page shows that. @param {Page} page @param {string} id */
function remaining(page, id) {
  if (page.isLast) return page.entries.length;
  return isAfter(page.first, id) ? page.length : undefined;
}

/** The stream's first id, how many entries it has dropped, and a digest where ids can be reused. @param {Page} page */
function originOf({ first, firstFields, added, length }) {
  if (length === 0) return '';
  const digest = timeOf(first)
    ? ''
    : createHash('sha256').update(firstFields.join(' ')).digest('hex');
  return `${first} ${added - length} ${digest.slice(0, 16)}`;
}

/** Whether the stream is the one with that origin. Trims can leave that open. @param {string} origin @param {Page} page */
function hasOrigin(origin, page) {
  const [, first, dropped, digest] = /^(\d+-\d+) (\d+) (\w*)/.exec(origin) ?? [];
  if (!first || page.length === 0) return undefined;
  if (first === page.first) return originOf(page).endsWith(` ${digest}`);
  const trimmed = page.added - page.length - Number(dropped);
  return (isAfter(page.first, first) ? trimmed > 0 : trimmed < 0) ? undefined : false;
}

/** The origin of a stream that has gone back, with the count of the checkpoint that it confirms. @param {Page} page @param {string} id @param {number} kept */
const rewoundOrigin = (page, id, kept) => `${originOf(page)} ${id}/${kept}`;

/** That count, if the origin has one for this position. @param {string} origin @param {string} id */
function keptCount(origin, id) {
  const [, kept] = origin.split(` ${id}/`);
  return kept === undefined ? undefined : Number(kept);
}

/** Takes that count once a trim has passed the position, since the two losses could cancel out. @param {Cursor} from @param {Page} page @param {string} origin */
function recount(from, page, origin) {
  if (isAfter(page.length > 0 ? page.first : page.last, from.id))
    from.count = keptCount(origin, from.id) ?? from.count;
}

/** @param {Page} page @param {string} id */
const hasOlder = (page, id) => page.length > 0 && isAfter(id, page.first);

/** Whether the stream has reused its ids, since its first entry is another. @param {Cursor} from @param {Page} page @param {string} origin */
const isReplaced = (from, page, origin) => !timeOf(from.id) && hasOrigin(origin, page) === false;

/** Whether the page leaves no doubt that the stream has had the entry at the position. @param {Cursor | Start} from @param {Page} page */
function confirms(from, page) {
  if ('isForced' in from && from.isForced) return true;
  const { id } = from;
  const isDeleted =
    page.deleted === id ||
    (isAfter(page.deleted, id) && (!('count' in from) || page.deleted === from.deleted));
  if (isAfter(id, page.last) || (hasOlder(page, id) && !page.own && !isDeleted)) return false;
  return (
    !('count' in from) || (remaining(page, id) ?? page.entries.length) <= page.added - from.count
  );
}

/** The stop for a stream that confirms no checkpoint. @param {string} who @param {Cursor | Start} from @param {Page} page @param {string} origin @param {number} kept - how many entries it counts up to the position */
function unconfirmed(who, from, page, origin, kept) {
  const { id } = from;
  const count = 'count' in from ? from.count : 0;
  const cause = `${who} was deleted or replaced, or has gone back: it does not continue from ${id}`;
  const mayRegrow = !timeOf(id) && isAfter(id, page.last);
  // Without older entries, further trims would make the counts agree for a moment.
  const mayBeHidden = kept > 0 && (mayRegrow || (!hasOlder(page, id) && kept < count));
  if (!timeOf(id) && count > 0 && !(hasOlder(page, id) && hasOrigin(origin, page)))
    return new FeedStop(cause, null, undefined, mayBeHidden);
  const end = mayRegrow ? page.last : id;
  return ofOtherCopy(cause, end, mayBeHidden);
}

/** @param {string} cause @param {string} end @param {boolean} [mayBeHidden] */
function ofOtherCopy(cause, end, mayBeHidden) {
  const advice = `If it is the wrong database, correct that. To skip its entries up to ${end}, even those without a job, ${NO_REPEAT}`;
  return new FeedStop(cause, `${end}/force`, advice, mayBeHidden);
}

/** A forced id from the past must not move back to the stream's end, which may be that of a wrong database. @param {FeedPosition | undefined} position @param {Page} page @param {number} now */
function awaitsEntry(position, page, now) {
  const { id } = parse(position);
  return (
    `${position}`.endsWith('/force') && isAfter(id, page.last) && (timeOf(id) ?? Infinity) < now
  );
}

/** Throws the stop if unread entries are gone. @param {string} who @param {Cursor | Start} from @param {Page} page */
function checkGap(who, from, page) {
  if ('isForced' in from && from.isForced) return;
  const { id } = from;
  /** @param {string} problem */
  const lost = (problem) =>
    new FeedStop(
      `${who} ${problem}. Entries that are trimmed while the feed is stopped are lost too`,
      `${id}/force`,
      `To skip the lost entries, ${NO_REPEAT}`,
    );
  if ('count' in from) {
    const missing = page.added - from.count - (remaining(page, id) ?? Infinity);
    const loss = `has lost ${missing} of its unread entries to a trim or XDEL`;
    // Neither has left a trace, so the entries may just as well stand before the position.
    if (missing > 0 && (page.own || hasOlder(page, id)) && !isAfter(page.deleted, id))
      throw ofOtherCopy(`${who} ${loss}, or is another copy that has them before ${id}`, id);
    if (missing > 0) throw lost(loss);
  } else if ((page.length === 0 || isAfter(page.first, id)) && page.last !== id) {
    throw lost(`no longer has the entry ${id}, so entries after it may have been trimmed too`);
  }
  if (isAfter(page.deleted, id) && page.deleted !== ('count' in from ? from.deleted : ZERO))
    throw lost(`has lost its unread entry ${page.deleted} to XDEL`);
}

/** The Unix milliseconds in an id, unless the application numbers its entries in another way. @param {string} id */
function timeOf(id) {
  return id.indexOf('-') === 13 ? Number(id.slice(0, 13)) : undefined;
}

module.exports = {
  ZERO,
  awaitsEntry,
  checkGap,
  confirms,
  format,
  hasOlder,
  isAfter,
  isReplaced,
  keptCount,
  originOf,
  parse,
  recount,
  remaining,
  rewoundOrigin,
  timeOf,
  unconfirmed,
};
