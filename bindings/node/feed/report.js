'use strict';
// A feed's status. The owner publishes it as the value of the feed's election, where standbys, the status page, the metrics
// and the command find it. It is for people: a feed never resumes from it.

const { randomUUID } = require('node:crypto');
const { clearTimeout, setTimeout } = require('node:timers'); // taken now, before a test fakes them
const { outsideWork } = require('../supervision/current.js');
const { InterrexError } = require('../common/error.js');
const { withInnermost } = require('../common/thrown.js');
const { Memory } = require('./memory.js');
const { decode, describe, fromJson, toJson } = require('./position.js');

/** @import { Election } from '../index.js' */
/** @import { Mark, Stored } from './store-types.js' */
/** @import { FeedPosition, FeedStatus } from './types.js' */
/**
 * @typedef {object} Trouble
 * @property {string} cause
 * @property {FeedPosition | undefined} [position] - of the event that failed
 * @property {string} [advice] - leads up to the remedy
 * @property {string} [remedy]
 */

const PUBLISH_EVERY_MS = 1000;
/** An idle owner publishes this often, so that its death does not show as hours of lag. */
const IDLE_PUBLISH_MS = 30_000;
/** In bytes. A published value has 64 KiB. */
const MESSAGE_MAX = 4000;
const CAUSE_MAX = 16_000;
/** As in the core's feed_report.c. */
const CRASH_LOOP_ATTEMPTS = 4;

const initialState = () => ({
  position: /** @type {FeedPosition | undefined} */ (undefined),
  progressAt: /** @type {number | null} */ (null),
  lastError: /** @type {(Partial<Trouble> & { message: string, at: number }) | null} */ (null),
  isFailing: false,
  isStopped: false,
  isHung: false,
  isFull: false,
  /** Since when it has been published as failing, and as full. */
  failingAt: /** @type {number | null} */ (null),
  fullAt: /** @type {number | null} */ (null),
  /** Since when no worker has taken the jobs that are due. */
  untakenAt: /** @type {number | null} */ (null),
  /** When Redis was last found to have lost the position. */
  lostAt: /** @type {number | null} */ (null),
  /** When the source was last found to have lost events that it had counted and not delivered. */
  sourceLostAt: /** @type {number | null} */ (null),
  /** Since when the source has gone back, and has had no new event. */
  rewoundAt: /** @type {number | null} */ (null),
  events: 0,
  /** As last measured. */
  lag: /** @type {number | null} */ (null),
  /** Every event up to this time is stored. */
  completeAt: /** @type {number | null} */ (null),
  /** The failure does not end merely because the queue answers again. */
  needsProgress: false,
  /** The source calls `progress()`. Without that, silence cannot be told from a lack of events. */
  reportsIdleness: false,
  /** How many owners in a row have started the source, and neither made progress nor handed over, and since when. */
  attempts: 0,
  attemptsAt: /** @type {number | null} */ (null),
  /** When an owner last found nothing stored, and started from the beginning. */
  createdAt: /** @type {number | null} */ (null),
  /** What a source has noted to tell its stream from another. */
  origin: '',
  /** What a source has noted of its latest event, while that is ahead of the position. */
  counted: '',
  /** A stop that the next owner stores if Redis lacks it, because the source will not show its cause again. */
  stop: /** @type {{ reason: string, seeks: number } | null} */ (null),
});

/** @param {string} text @param {number} bytes */
function publishable(text, bytes) {
  const masked = text.slice(0, 2 * bytes).replace(/:\/\/\S*@/g, '://***@');
  const encoded = Buffer.from(masked.replace(/[^\P{Cc}\n\t]/gu, '?'));
  return encoded.length > bytes
    ? `${encoded.subarray(0, bytes)}... (the log has the rest)`
    : `${encoded}`;
}

/** @param {string} message @param {Partial<Trouble>} trouble */
const withRemedy = (message, { advice, remedy }) =>
  remedy ? `${message}. ${advice}: ${remedy}` : message;

class Report {
  state = initialState();
  #election;
  #key;
  #title;
  #warn;
  #author = randomUUID();
  #isChanged = false;
  /** The published remedy may be a seek that was just made, and would repeat jobs. */
  #isSought = false;
  #publishedAt = 0;
  /** In which this instance last read the position. */
  #term = 0;
  /** The state has an error that is this instance's alone. */
  #hasEnded = false;
  /** In which this instance last counted an attempt, and whether that is still in the count. */
  #attempt = { term: 0, isCounted: false };
  /** @type {NodeJS.Timeout | undefined} Until the next publish is allowed. */
  #timer;

  /** @param {Election | null} election - null publishes nothing @param {string} key @param {string} title @param {(warning: Error) => void} warn */
  constructor(election, key, title, warn) {
    this.#election = election;
    this.#key = key;
    this.#title = title;
    this.#warn = warn;
    this.memory = new Memory(election, key);
    election?.on('value', () => election.token === null && this.#adopt(election.value));
    election?.on('message', ({ data }) => {
      const story = Object(data).feedLoss;
      if (typeof story === 'string' && !this.state.isFailing) this.#recordLoss(story);
    });
    election?.on('elected', () => this.#adopt(election.value));
    election?.on(
      'leader',
      (leader) =>
        leader && this.#hasEnded && election.token === null && this.#adopt(election.value),
    );
  }

  /** @param {boolean} hasOwner @returns {Omit<FeedStatus, 'name' | 'owner' | 'isOwner'>} */
  status(hasOwner) {
    const { position, progressAt, isFailing, isStopped, isHung, isFull, events } = this.state;
    const { completeAt, lastError: error } = this.state;
    const isCrashing = this.state.attempts >= CRASH_LOOP_ATTEMPTS;
    const isReading = hasOwner && !isCrashing && !isFailing && !isHung && !isFull;
    const lag = isReading ? this.state.lag : completeAt && Math.max(Date.now() - completeAt, 0);
    const lastError = error && {
      message: isFailing ? withRemedy(error.message, error) : error.message,
      at: error.at,
      position: error.position,
      cause: error.cause,
      remedy: isFailing ? error.remedy : undefined, // after a recovery, its seek would add jobs again
    };
    return { position, progressAt, lastError, isFailing, isStopped, isHung, isFull, lag, events };
  }

  /** What is known stays if the election's store has lost it. @param {any} value */
  #adopt(value) {
    if (value?.feed !== 1 || value.key !== this.#key) return;
    if (value.author === this.#author) return; // the state is that, or newer
    const before = this.state;
    const { lastError } = value;
    this.#hasEnded = false;
    this.state = {
      ...initialState(),
      ...Object.fromEntries(Object.entries(value).filter(([name]) => name in before)),
      position: fromJson(value.position),
      lastError: lastError ? { ...lastError, position: fromJson(lastError.position) } : null,
      stop: value.stop ?? before.stop,
    };
    const loss = this.memory.adopt(value);
    if (before.progressAt !== null && value.createdAt && value.createdAt !== before.createdAt)
      this.#tell(
        `had reached ${describe(before.position)}, but the server has lost that, and a new instance has started from the ` +
          'beginning. Set the position if those jobs must not be added again',
      );
    else if (loss) this.#tellOfLoss(loss[0], loss[1]);
  }

  /** @param {Stored} stored @param {number} term */
  noteStored({ position: text, seek: seeks, events, starts }, term) {
    const position = decode(text);
    const known = this.memory.mark;
    const mark = { seeks, events, position: toJson(position) };
    const lost = this.memory.note(mark, term);
    if (known && (seeks > known.seeks || events > known.events)) this.forgetAttempts();
    // A stopped feed reads the same every second.
    if (term !== this.#term || seeks !== known?.seeks) this.#change({});
    this.#term = term;
    this.note({ position, events: events - starts });
    if (lost) this.#tellOfLoss(lost, mark);
    else if (known && seeks > known.seeks) {
      this.#isSought = true;
      this.note({ needsProgress: false, lag: null, completeAt: null });
      this.note({ origin: '', counted: '', rewoundAt: null });
    } else if (known && events > known.events) this.note({ needsProgress: false, rewoundAt: null });
  }

  /** @param {Mark} from @param {Mark} to */
  #tellOfLoss(from, to) {
    const [later, earlier] = [from, to].map(({ position }) => describe(fromJson(position)));
    this.#tell(
      `went back from ${later} to ${earlier}, so the jobs in between are added again. The server no longer has ${later}, ` +
        'as after a restart from a snapshot or a failover. If the source has gone back too, the events that it lost get no job',
    );
  }

  /** Of a loss that the feed runs on from. @param {string} story */
  #tell(story) {
    this.#recordLoss(story);
    this.#warn(new InterrexError(`${this.#title} ${story}`, 'STATE'));
    // Only the owner can put it into the status, and it may know nothing of the loss.
    if (this.#election?.token === null)
      this.#election.send('leader', { feedLoss: story }).catch(() => {});
  }

  /** @param {string} story */
  #recordLoss(story) {
    this.state.lostAt = Date.now();
    this.#record(`${this.#title} ${story}`, { cause: `it ${story}` });
  }

  /** @param {string} cause */
  noteWarning(cause) {
    const message = `${this.#title} continues: ${cause}`;
    this.#record(message, { cause });
    this.#warn(new InterrexError(message, 'STATE'));
  }

  /** The queue answers, and lets the source run. The source's own stop or failure ends only with its progress. */
  noteRunning() {
    const { isStopped, needsProgress } = this.state;
    this.note({ isStopped: isStopped && needsProgress, stop: null, isFailing: needsProgress });
    if (this.#isSought) this.publish();
    this.#isSought = false;
  }

  noteProgress() {
    this.note({ progressAt: Date.now() });
  }

  noteRecovery() {
    this.note({ isFailing: false, isStopped: false, needsProgress: false, isHung: false });
    this.forgetAttempts();
  }

  /** An owner cannot report its own crash, so it is counted before its source runs. @param {number} term */
  countAttempt(term) {
    if (!this.#election || term === this.#attempt.term) return;
    this.#attempt = { term, isCounted: true };
    const { attempts, attemptsAt } = this.state;
    this.note({ attempts: attempts + 1, attemptsAt: attempts ? attemptsAt : Date.now() });
    this.publish();
  }

  /** The source's call has ended. That was no crash if this instance still owns the feed. */
  withdrawAttempt() {
    const { term, isCounted } = this.#attempt;
    if (isCounted && this.#election?.token?.term === term)
      this.note({ attempts: this.state.attempts - 1 });
    this.#attempt.isCounted = false;
  }

  forgetAttempts() {
    this.#attempt.isCounted = false;
    this.note({ attempts: 0 });
  }

  /** @param {number} at */
  noteCaughtUp(at) {
    this.state.completeAt = at;
    this.note({ lag: 0 });
    if (this.state.isFull || performance.now() - this.#publishedAt >= IDLE_PUBLISH_MS)
      this.#change({});
  }

  /** @param {number} ms */
  noteHang(ms) {
    if (this.state.isHung) return;
    this.note({ isHung: true });
    const text = `the source of ${this.#title} has neither yielded nor reported progress for ${ms / 1000} s`;
    this.#warn(
      new InterrexError(`${text}. To restart a source that hangs, set progressTimeout`, 'TIMEOUT'),
    );
  }

  get failed() {
    return `${this.#title} failed after ${describe(this.state.position)}`;
  }

  /** @param {Trouble} trouble @param {boolean} needsProgress @param {unknown} [error] */
  noteError(trouble, needsProgress, error) {
    const cause = withInnermost(trouble.cause, error, MESSAGE_MAX / 2);
    this.#record(`${this.failed}: ${cause}`, { ...trouble, cause });
    this.note({ isFailing: true, needsProgress: needsProgress || this.state.needsProgress });
    if (needsProgress) this.note({ isStopped: false });
  }

  /** A stop is not dated by the failures before it. @param {Trouble} trouble @param {boolean} needsProgress */
  noteStop(trouble, needsProgress) {
    if (!this.state.isStopped) this.state.failingAt = null;
    this.noteError(trouble, false);
    this.note({ isStopped: true, needsProgress, isFull: false, isHung: false });
    this.forgetAttempts();
    this.publish(); // the command checks the printed seek against the published report
  }

  /** @param {string} cause */
  noteEndOfElection(cause) {
    this.#hasEnded = true;
    this.noteError({ cause }, false);
  }

  /** @param {string} message @param {Trouble} trouble */
  #record(message, trouble) {
    const lastError = {
      ...trouble,
      message: publishable(message, MESSAGE_MAX),
      at: Date.now(),
      position: trouble.position ?? this.state.position,
      cause: publishable(trouble.cause, CAUSE_MAX),
    };
    this.#change({ lastError });
  }

  /** @param {Partial<Report['state']>} changes */
  note(changes) {
    for (const name in changes)
      if (Reflect.get(changes, name) !== Reflect.get(this.state, name))
        return this.#change(changes);
  }

  /** @param {Partial<Report['state']>} changes */
  #change(changes) {
    Object.assign(this.state, changes);
    this.#isChanged = true;
    this.#timer ??= setTimeout(() => this.publish(), 0).unref();
  }

  /** The owner also calls it at a handover, so that its last changes are not lost. */
  publish() {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const election = this.#election;
    if (!this.#isChanged || !election?.token) return;
    this.#isChanged = false;
    this.#timer = setTimeout(() => this.publish(), PUBLISH_EVERY_MS).unref();
    this.#publishedAt = performance.now();
    const { position, lastError, isFailing, failingAt, isFull, fullAt } = this.state;
    this.state.failingAt = isFailing ? (failingAt ?? Date.now()) : null;
    this.state.fullAt = isFull ? (fullAt ?? Date.now()) : null;
    const value = {
      feed: 1,
      key: this.#key,
      author: this.#author,
      ...this.state,
      position: toJson(position),
      lastError: lastError && { ...lastError, position: toJson(lastError.position) },
      memory: this.memory.toJSON(),
    };
    // A publish inside the supervised call would count as its progress.
    outsideWork(() => {
      election.publish(value).catch(({ code }) => code === 'UNSUPPORTED' || this.#change({}));
    });
  }
}

module.exports = { Report, publishable, withRemedy };
