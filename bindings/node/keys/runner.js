'use strict';
// One call of runKeys(): makes the tasks of each owned partition match the last listing.

const { earlyReturn } = require('../supervision/early-return.js');
const { InterrexError } = require('../common/error.js');
const { OpenCalls } = require('../partitions/open-calls.js');
const { abortedOr, onAbort } = require('../common/signals.js');
const { Waiters } = require('../election/waiters.js');
const { Listing } = require('./listing.js');
const { Pacer } = require('./pacer.js');
const { isRevoked } = require('../supervision/current.js');
const { KeyTask } = require('./task.js');

/** @import { Leadership } from '../index.js' */
/** @import { Work } from '../supervision/work.js' */
/** @import { Key, KeyGroup, KeyHandler, KeyHost, KeySettings, Listed, Shard } from './key-types.js' */

/** How long a new partition waits for a fresh listing before it makes do with the last. */
const FRESH_MS = 250;

class KeyRunner {
  #settings;
  #group;
  /** @type {KeyHost} */
  #host;
  /** @type {Listing | null} While the group is started. */
  #listing = null;
  /** @type {Listed | null} */
  #listed = null;
  /** @type {Listed | null} The same, but kept for the calls in a stop's drain. */
  #lastListed = null;
  /** @type {string | undefined} Until a listing has succeeded: why the last one failed. */
  refusal;
  /** @type {Map<number, Shard>} By index. */
  #shards = new Map();
  /** @type {Set<string>} The codes of the warnings that were given. */
  #warned = new Set();

  /** @param {KeySettings} settings @param {KeyHandler} handler @param {KeyGroup} group */
  constructor(settings, handler, group) {
    const { policy, startLimit, concurrency } = settings;
    this.#settings = settings;
    this.#group = group;
    this.#host = {
      ...{ policy, startLimit, handler, count: group.count, onError: group.onError },
      ability: group.ability,
      pacer: new Pacer(concurrency, group.slices),
      detached: (fn) => group.slices.detached(fn),
      startedLate: (key, wasAwaited) => {
        if (concurrency === Infinity && !wasAwaited) return;
        const story =
          `has not reported its start within ${startLimit} ms, and now counts as started. Calls and other starts wait ` +
          'for that: call leadership.progress() once the task is ready, or raise startLimit';
        this.#warnOnce(key, story, 'TIMEOUT');
      },
      returnedEarly: (key) => this.#warnOnce(key, earlyReturn('key'), 'STATE'),
    };
  }

  start() {
    const { keys, refresh } = this.#settings;
    const apply = (/** @type {Listed} */ listed) => {
      this.#listed = this.#lastListed = listed;
      this.refusal = undefined;
      this.#group.ability.noteReady(this, true);
      return Promise.all([...this.#shards.values()].map((shard) => this.#reconcile(shard)));
    };
    const report = (/** @type {Error} */ error) => {
      if (!this.#listed) this.refusal = error.message;
      for (const { waiters } of this.#listed ? [] : this.#shards.values()) waiters.resolve();
      this.#group.onError(error.cause ?? error, 'keys', this.#group.name);
      this.#host.handler.reportListing(error);
    };
    this.#listing = new Listing(
      { keys, refresh, apply, report, noteFailing: (is) => this.#group.ability.noteFailing(is) },
      this.#group.list,
      this.#group.slices,
    );
    this.#group.ability.noteReady(this, false);
    void this.#listing.refresh();
  }

  stop() {
    this.#listing?.stop();
    this.#group.ability.noteReady(this, true);
    this.#listing = this.#listed = null;
    this.refusal = undefined;
  }

  async refresh() {
    await this.#listing?.refresh();
  }

  refreshForCall() {
    this.#listing?.refreshForCall();
  }

  /** Resolves when every task has returned, or was given up. */
  async finished() {
    for (const { tasks } of this.#shards.values())
      for (const task of tasks.values()) await task.finished();
  }

  /** @param {number} index @param {Leadership} leadership @param {Work} work */
  assigned(index, leadership, work) {
    const shard = this.#shardAt(index);
    const assignment = { leadership, work, isReconciled: false };
    shard.assignment = assignment;
    onAbort(leadership.signal, () => {
      const isAwaited = !isRevoked(leadership);
      shard.tasks.forEach((task) => task.lost(leadership, isAwaited));
    });
    onAbort(leadership.draining, () => {
      if (shard.assignment === assignment) shard.assignment = null;
      OpenCalls.of(leadership).after(
        this.#settings.policy.drainLimit,
        () => void this.#group.slices.run(drain(shard, leadership)),
      );
    });
    const useLast = () => {
      clearTimeout(timer);
      if (!assignment.isReconciled) void this.#reconcile(shard);
    };
    const timer = setTimeout(useLast, FRESH_MS).unref();
    void this.refresh().then(useLast);
  }

  /** No later drain waits for a task that has outlasted a move. @param {number} index @param {Leadership} leadership */
  revoked(index, leadership) {
    this.#shards.get(index)?.tasks.forEach((task) => task.lost(leadership, false));
  }

  /** The key's task, if it is to run here. @param {number} index @param {string} text */
  taskOf(index, text) {
    const task = this.#shards.get(index)?.tasks.get(text);
    return task?.isWanted ? task : undefined;
  }

  /** Whether the key is listed, and its task has not started or is over. @param {number} index @param {string} text */
  lacksTask(index, text) {
    const task = this.#shards.get(index)?.tasks.get(text);
    if (task?.hasStarted || task?.isWanted) return !task.hasStarted;
    return this.#lastListed?.[index]?.has(text) ?? false;
  }

  /** Whether it has applied a listing to the partition, or has none to apply. @param {number} index */
  isSettled(index) {
    return (
      Boolean(this.#shards.get(index)?.assignment?.isReconciled ?? true) || Boolean(this.refusal)
    );
  }

  /** Resolves once the listings asked for so far have reached the partition. @param {number} index @param {AbortSignal} signal */
  async whenListed(index, signal) {
    const pending = this.#listing?.pending;
    if (pending) await abortedOr(signal, pending);
    signal.throwIfAborted();
    const shard = this.#shardAt(index);
    if (shard.assignment?.isReconciled === false && !this.refusal) await shard.waiters.wait(signal);
  }

  /** @param {number} index */
  #shardAt(index) {
    const shard = this.#shards.get(index) ?? {
      ...{ index, partition: this.#group.list.at(index), assignment: null },
      ...{ tasks: new Map(), waiters: new Waiters() },
    };
    this.#shards.set(index, shard);
    return shard;
  }

  /** @param {Shard} shard */
  #reconcile(shard) {
    return shard.assignment && this.#listed && this.#group.slices.run(this.#steps(shard));
  }

  /** It gives way to a newer listing or assignment, which has a loop of its own. @param {Shard} shard */
  *#steps(shard) {
    const { assignment, tasks } = shard;
    const all = this.#listed;
    if (!assignment || !all) return;
    const isCurrent = () => shard.assignment === assignment && this.#listed === all;
    const listed = all[shard.index] ?? new Map();
    let removal;
    for (const [text, task] of tasks) {
      if (!isCurrent()) return;
      if (!listed.has(text)) task.drain((removal ??= removed()), true);
      yield;
    }
    for (const [text, key] of listed) {
      if (!isCurrent()) return;
      const task = tasks.get(text) ?? new KeyTask(key, shard, this.#host);
      tasks.set(text, task);
      yield task.start(key, assignment.leadership, assignment.work);
    }
    assignment.isReconciled = true;
    shard.waiters.resolve();
  }

  /** @param {Key} key @param {string} story @param {string} code */
  #warnOnce(key, story, code) {
    if (this.#warned.has(code)) return;
    this.#warned.add(code);
    const { handler } = this.#host;
    const warning = new InterrexError(`${handler.name(key)} ${story}`, code);
    queueMicrotask(() => handler.warn(key, warning));
  }
}

function removed() {
  const error = new InterrexError('the key is no longer listed', 'NOT_LEADER');
  return Object.assign(error, { reason: 'removed' });
}

/** @param {Shard} shard @param {Leadership} leadership */
function* drain({ tasks }, leadership) {
  for (const task of tasks.values()) {
    if (leadership.signal.aborted) return; // all have ended, and the next assignment may have begun
    yield task.drain(leadership.draining.reason, false);
  }
}

module.exports = { KeyRunner };
