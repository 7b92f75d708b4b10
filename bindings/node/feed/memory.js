'use strict';
// How far this instance knows its feed to have got. That shows when Redis has lost writes; a feed never resumes from it.

const { limits } = /** @type {any} */ (require('../native/native.js'));

/** @import { Election } from '../index.js' */
/** @import { Mark } from './store-types.js' */

/** Any member can have written it. @param {any} it @returns {it is Mark} */
const isMark = (it) => Number.isInteger(it?.seeks) && Number.isInteger(it.events);
/** @param {Mark} a @param {Mark} b */
const compare = (a, b) => a.seeks - b.seeks || a.events - b.events;
/** @param {Mark} a @param {Mark} b */
const differ = (a, b) => JSON.stringify(a.position) !== JSON.stringify(b.position);

class Memory {
  /** @type {Mark | null} */
  mark = null;
  /** @type {Mark | null} What the owner of `#term` found stored. A standby that knew more sees the loss by it. */
  #start = null;
  /** @type {Record<string, any> | null} To the command, by the ids of its requests. */
  #answers = null;
  #term = 0;
  #isOwn = false;
  #isShared = false;
  #election;
  #key;

  /** @param {Election | null} election @param {string} key */
  constructor(election, key) {
    this.#election = election;
    this.#key = key;
    election?.on('leader', (leader) => leader && this.#share());
  }

  /** Takes what this owner has read. Returns the earlier mark if Redis has gone back from it. @param {Mark} mark @param {number} term */
  note(mark, term) {
    const known = this.mark;
    const isContinued = this.#isOwn && term === this.#term;
    if (!isContinued) this.#start = mark;
    this.#keep(mark, term, true);
    if (!known) return null;
    // A stored report without counts may lag behind the position, so equal counts show a loss only within a term.
    const order = compare(mark, known);
    return (order < 0 || (order === 0 && isContinued)) && differ(mark, known) ? known : null;
  }

  /** Takes an owner's report. Returns the marks before and after a loss that it reveals. @param {any} report */
  adopt(report) {
    const { mark, start, term } = Object(report.memory);
    const known = this.mark;
    if (!isMark(mark) || !isMark(start) || !Number.isInteger(term)) {
      // A report that version 0.5 stored has only the position.
      if (report.memory === undefined)
        this.#keep({ seeks: 0, events: 0, position: report.position }, 0, false);
      return null;
    }
    if (term < this.#term || (term === this.#term && this.#isOwn)) return null;
    const isNewTerm = term > this.#term;
    this.#start = start;
    this.#keep(mark, term, false);
    return isNewTerm && known && compare(start, known) < 0 && differ(start, known)
      ? [known, start]
      : null;
  }

  /** Takes the latest mark of any member. Metadata outlasts a store's data, because each member writes its own when it rejoins. */
  gather() {
    for (const { meta } of this.#election?.members() ?? []) {
      const { key, mark } = Object(Object(meta).interrexFeed);
      if (key === this.#key && isMark(mark) && (!this.mark || compare(mark, this.mark) > 0))
        this.mark = mark;
    }
    return this.mark;
  }

  /** They go with the mark, because a member's metadata is one value. @param {object} answers */
  shareAnswers(answers) {
    this.#answers = answers;
    this.#share();
  }

  toJSON() {
    return { term: this.#term, start: this.#start ?? this.mark, mark: this.mark };
  }

  /** @param {Mark} mark @param {number} term @param {boolean} isOwn */
  #keep(mark, term, isOwn) {
    [this.mark, this.#term, this.#isOwn] = [mark, term, isOwn];
    if (!this.#isShared && mark.position != null) this.#share();
  }

  #share() {
    const election = this.#election;
    const mark = this.mark?.position == null ? null : this.mark;
    const answers = this.#answers;
    if (!election || !(mark || answers)) return;
    const { meta } = election;
    const ours = { key: this.#key, mark, answers };
    const fits = (/** @type {object} */ it) => Buffer.byteLength(JSON.stringify(it)) <= limits.meta;
    // The application's own metadata gives way first, and then the mark, which is shared again later.
    const shared = [
      { ...(typeof meta === 'object' && meta), interrexFeed: ours },
      { interrexFeed: ours },
    ].find(fits);
    this.#isShared = mark !== null && shared !== undefined;
    election
      .setMeta(shared ?? { interrexFeed: { ...ours, mark: null } })
      .catch(() => (this.#isShared = false));
  }
}

module.exports = { Memory };
