'use strict';
// Warns a member whose queue no leader feeds, as when two environments share an election and differ only in their queues'
// prefix. A leader sets one flag for each of its prefixes, and then one that says that it has done so. Only that last flag
// without the member's own prefix is a mismatch: a leader that has not set its flags causes no warning.
// Commands are sent only after the leader or the members have changed. Python follows the same rules.

const { EventEmitter } = require('node:events');
const { setTimeout } = require('node:timers'); // not the fake timers of an application's test
const { configError, tell } = require('../common/error.js');
const { databaseOf } = require('../common/redis-database.js');
const { hasFlag, setFlag } = require('./script-cache.js');

/**
 * @typedef {object} Producer
 * @property {string} prefix
 * @property {() => any} client - or a promise of it
 * @property {() => boolean} isClosed
 */
/** @typedef {{ client: any, prefix: string, database: number, key: string }} Place */
/** @typedef {{ id: string, label: string }} Feeder */

/** On a partition's election: the election of its group. */
const GROUP = Symbol.for('interrex.group');
/** The pauses between the rounds that follow a change. A leader takes about one `timeout` to see a new member. */
const DELAYS_MS = [1000, 1000, 1000, 2000, 4000, 8000, 16_000, 32_000, 64_000];
/** Flags stay until Redis restarts. A leader with more prefixes than this sets one flag for all. */
const PLACES_MAX = 16;
const ANY_PLACE = '*';
/** It takes several rounds, because the leader may be about to fence the same queue. */
const MISMATCHES = 3;

/** @type {WeakMap<object, Prefixes>} */
const watchers = new WeakMap();

/** @param {Producer} producer @returns {Promise<Place>} */
async function placeOf(producer) {
  const client = await producer.client();
  const { keyPrefix } = client.options ?? {};
  const database = databaseOf(client);
  const prefix = `${keyPrefix ?? ''}${producer.prefix}`;
  return { client, prefix, database, key: `${database} ${prefix}` };
}

class Prefixes {
  #election;
  #isGroup;
  /** @type {Map<Producer, object>} Each with the election that fences it. */
  #producers = new Map();
  /** The partitions have their own prefixes, as tenants may, so other members are expected to have others. */
  #isPerPartition = false;
  /** @type {Map<string, Map<string, number>>} By feeder and place: the mismatches seen, or Infinity once it is decided. */
  #verdicts = new Map();
  #round = 0;
  /** @type {NodeJS.Timeout | undefined} */
  #timer;

  /** @param {any} election @param {boolean} isGroup */
  constructor(election, isGroup) {
    this.#election = election;
    this.#isGroup = isGroup;
    for (const event of ['leader', 'elected', 'connected']) election.on(event, this.#changed);
  }

  /** @param {Producer} producer @param {object} fencing */
  add(producer, fencing) {
    for (const [known] of this.#producers) if (known.isClosed()) this.#producers.delete(known);
    this.#producers.set(producer, fencing);
    this.#changed();
  }

  #changed = () => {
    // A standby of a large election would have to fetch the member list for this listener.
    this.#election.off('members', this.#changed);
    // Nest warns of isLeader() before the start.
    if (this.#isGroup || (this.#election.id !== null && this.#election.isLeader()))
      this.#election.on('members', this.#changed);
    if (this.#round === 0 && this.#timer) return;
    this.#round = 0;
    this.#schedule();
  };

  #schedule() {
    this.#timer?.close();
    const delay = DELAYS_MS[this.#round];
    this.#timer = delay ? setTimeout(() => void this.#run(), delay).unref() : undefined;
  }

  async #run() {
    this.#timer = undefined;
    this.#round++;
    // The queue reports its own connection's trouble, and the next round tries again.
    const isDone = await this.#compare().catch(() => false);
    if (!isDone && !this.#timer) this.#schedule();
  }

  /** Resolves with false if another round could learn more. */
  async #compare() {
    const election = this.#election;
    if (!election.connected) return true;
    const open = [...this.#producers].filter(([producer]) => !producer.isClosed());
    const all = await Promise.all(open.map(([producer]) => placeOf(producer)));
    // A command in a client's offline queue would delay its close().
    if (all.some(({ client }) => client.status !== 'ready')) return false;
    const places = [...new Map(all.map((place) => [place.key, place])).values()];
    this.#isPerPartition ||= differ(open.map(([, fencing], at) => [fencing, all[at]?.key]));

    const { id, leader } = election;
    /** @type {Feeder[]} Each member of a group feeds the queue for its own partitions. */
    const feeders = this.#isGroup ? election.members() : leader ? [leader] : [];
    const others = feeders.filter((feeder) => feeder.id !== id);
    // A process that runs alone, perhaps every minute, leaves no flags behind.
    if (others.length < feeders.length && election.members().length > 1)
      await announce(id, places, this.#isPerPartition || places.length > PLACES_MAX);
    if (this.#isPerPartition) return true;

    const before = this.#verdicts;
    this.#verdicts = new Map(others.map((it) => [it.id, before.get(it.id) ?? new Map()]));
    let isDone = true;
    for (const place of places.slice(0, PLACES_MAX)) {
      const verdicts = await Promise.all(others.map((other) => this.#judge(other, place)));
      const stranger = others[verdicts.indexOf('mismatch')];
      if (stranger) tell(election, 'warning', this.#mismatch(stranger, place));
      isDone &&= !verdicts.includes('unknown');
    }
    return isDone;
  }

  /** @param {Feeder} feeder @param {Place} place */
  async #judge({ id }, { client, key }) {
    const verdicts = this.#verdicts.get(id);
    if (!verdicts || verdicts.get(key) === Infinity) return 'decided';
    if (!(await hasFlag(client, id))) return 'unknown';
    const isShared =
      (await hasFlag(client, `${id} ${key}`)) || (await hasFlag(client, `${id} ${ANY_PLACE}`));
    const count = isShared ? Infinity : (verdicts.get(key) ?? 0) + 1;
    verdicts.set(key, count === MISMATCHES ? Infinity : count);
    if (count === MISMATCHES) return 'mismatch';
    if (isShared) return 'decided';
    this.#round = 0;
    return 'unknown';
  }

  /** @param {Feeder} feeder @param {Place} place */
  #mismatch({ label }, { prefix, database }) {
    const place = `the prefix "${prefix}" in Redis database ${database}`;
    const problem = this.#isGroup
      ? `the member ${label} has no fenced queue with ${place}, so this member's queue gets no jobs from that member's partitions`
      : `the leader, ${label}, has no fenced queue with ${place}, so this member's queue gets no jobs`;
    return configError(
      `${problem}. A queue's prefix does not separate elections: give each environment its own namespace or election ` +
        'name. Within one environment, give all members the same prefix and database',
      'namespace',
    );
  }
}

/** Whether one of the elections lacks a place that another has. @param {[object, string | undefined][]} uses */
function differ(uses) {
  const byElection = new Map(uses.map(([election]) => [election, new Set()]));
  for (const [election, key] of uses) byElection.get(election)?.add(key);
  const { size } = new Set(uses.map(([, key]) => key));
  return [...byElection.values()].some((keys) => keys.size < size);
}

/** @param {string} id @param {Place[]} places @param {boolean} isMany */
async function announce(id, places, isMany) {
  const flagOf = (/** @type {Place} */ { key }) => `${id} ${isMany ? ANY_PLACE : key}`;
  await Promise.all(places.map((place) => setFlag(place.client, flagOf(place))));
  await Promise.all(places.map((place) => setFlag(place.client, id)));
}

/** @param {any} fencing - the election that fences the queue @param {Producer} producer */
function watchPrefix(fencing, producer) {
  const election = fencing[GROUP] ?? fencing;
  if (!(election instanceof EventEmitter)) return;
  const watcher = watchers.get(election) ?? new Prefixes(election, election !== fencing);
  watchers.set(election, watcher);
  watcher.add(producer, fencing);
}

module.exports = { GROUP, watchPrefix };
