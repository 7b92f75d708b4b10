'use strict';
// Decides whether an owner may read on from the stored position, or has to wait for a seek.

const { shown } = require('../common/values.js');
const { RESET_ADVICE, SEEK_ADVICE } = require('./history.js');
const { decode, describe, fromJson } = require('./position.js');

/** @import { Leadership } from '../index.js' */
/** @import { Reach } from './reach.js' */
/** @import { Trouble } from './report.js' */
/** @import { Plan } from './runner.js' */
/** @import { Stop, Stored } from './store-types.js' */
/** @import { FeedPosition } from './types.js' */

/** After an outage a member reconnects within its lease, but at most this long, and then needs a moment to rejoin. */
const RECONNECT_MAX_MS = 5000;
const REJOIN_MS = 500;

/** Version 0.6 stored every stop of a source. No later event can pass for the one at these positions of a stream or an outbox. @param {Stored} stored */
function canRecheck({ stop, position }) {
  const { resumeAt, advice } = JSON.parse(stop || '{}');
  return resumeAt !== undefined && !advice && /^"(\d{13}-\d+\/\d+|\d+:\d+)"$/.test(position);
}

class Start {
  #plan;
  #reach;
  #electionName;
  #hasSeenOutage = false;
  /** @type {{ term: number, at: number } | undefined} When every running instance has had time to join. */
  #joined;

  /** @param {Plan} plan @param {Reach} reach */
  constructor(plan, reach) {
    this.#plan = plan;
    this.#reach = reach;
    this.#electionName = plan.election.toJSON().name;
    plan.election.on('error', () => (this.#hasSeenOutage = true));
  }

  /**
   * The fenced read keeps earlier owners out. A number is the time after which to ask again.
   *
   * @param {Leadership} leadership @returns {Promise<{ stored: Stored } | { trouble: Trouble } | number>}
   */
  async find(leadership) {
    const { report, store } = this.#plan;
    const known = report.state.position;
    let stored = await this.#reach.answer(store.read(leadership.token), leadership);
    if (stored.stamp === '') {
      const wait =
        this.#lost() || this.#plan.requirePosition ? 0 : await this.#untilJoined(leadership);
      const trouble = this.#lost() ?? this.#required();
      if (report.state.position !== known) return 0; // it may have been stored since the read
      if (trouble) return { trouble };
      if (wait > 0) return wait;
      const createdAt = Date.now();
      report.note({ createdAt });
      stored = await this.#reach.answer(store.create(leadership.token, createdAt), leadership);
    }
    if (stored.election !== this.#electionName) return { trouble: this.#foreign(stored) };
    const { stop } = report.state;
    if (stop?.seeks === stored.seek && !stored.stop)
      stored = await this.#reach.answer(store.stop(stop.reason, stop.seeks), leadership);
    if (canRecheck(stored)) {
      await this.#reach.answer(store.seek(stored.position, stored.seek, null), leadership);
      return 0;
    }
    report.noteStored(stored, leadership.term);
    if (stored.stop)
      return { trouble: this.troubleOf(JSON.parse(stored.stop), decode(stored.position)) };
    const trouble = stored.position === '' && stored.seek === 0 && this.#required();
    return trouble ? { trouble } : { stored };
  }

  /** A new instance cannot tell a first start from a Redis that has just lost its data. Older ones can. @param {Leadership} leadership */
  async #untilJoined(leadership) {
    const { election, store } = this.#plan;
    const { term } = leadership;
    if (this.#joined?.term !== term) {
      const lease = leadership.remaining();
      const age = this.#hasSeenOutage ? 0 : await this.#reach.answer(store.age(), leadership);
      // Another store has not lost its members together with the queue's data.
      const needed = this.#plan.isOnRedis ? Math.min(lease, RECONNECT_MAX_MS) + REJOIN_MS : 0;
      this.#joined = { term, at: performance.now() + needed - age };
    }
    const left = this.#joined.at - performance.now();
    if (left <= 0) await Reflect.get(election, Symbol.for('interrex.refresh'))();
    return left;
  }

  /** Only a person knows whether to repeat the whole history or to go on. */
  #lost() {
    const { remedies, report } = this.#plan;
    const mark = report.memory.gather();
    const position = fromJson(mark?.position) ?? report.state.position;
    if (position === undefined) return null;
    report.note({ position, events: mark?.events ?? 0 });
    return {
      cause:
        'the server has lost its position, and perhaps its waiting jobs. To add those again, seek to an earlier position, ' +
        'or to the beginning with --reset',
      advice: 'To continue after the last known position, without the lost jobs',
      remedy: remedies.seek(position),
    };
  }

  #required() {
    if (!this.#plan.requirePosition) return null;
    return {
      cause: `it requires a position, and has none. ${SEEK_ADVICE}`,
      advice: RESET_ADVICE,
      remedy: this.#plan.remedies.seek(undefined),
    };
  }

  /** @param {Stored} stored */
  #foreign(stored) {
    const position = decode(stored.position);
    return {
      cause:
        `${shown(stored.election)} has stored ${describe(position)} under that name for this queue. If that is ` +
        'another application, rename the feed',
      advice: 'If the election was renamed, and its old instances have stopped',
      remedy: this.#plan.remedies.seek(position, position),
    };
  }

  /** @param {Stop} stop @param {FeedPosition | undefined} current */
  troubleOf({ cause, position, resumeAt, advice }, current) {
    advice ||=
      resumeAt === null
        ? 'To read all that the source has, which repeats the jobs of delivered events'
        : 'To accept that and continue';
    const target = resumeAt === undefined ? current : fromJson(resumeAt);
    const remedy = this.#plan.remedies.seek(target, current);
    return { cause, position: fromJson(position), advice, remedy };
  }
}

module.exports = { Start };
