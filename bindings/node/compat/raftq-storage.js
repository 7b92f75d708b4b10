'use strict';
// The data of a Raftq, and its copy with the application's persistAgent. It reads records that the package raftq wrote,
// { term, votedFor, data }, and writes records that the package can read. It must never replace a stored record that it
// has not been able to read with an empty one.

const { isDeepStrictEqual } = require('node:util');

/** @typedef {import('interrex/compat/raftq').RaftNode} RaftNode */
/** @typedef {{ term: number, index: number }} Version */
/** @typedef {Version & { data: unknown }} Kept */

/** @param {Version} a @param {Version} b */
const isNewer = (a, b) => a.term > b.term || (a.term === b.term && a.index > b.index);

/**
 * The data of a stored record with its version; null if it has none.
 *
 * @param {any} record @param {RaftNode} node @returns {Kept | null}
 */
function read(record, node) {
  const { term, index, votedFor, data } = record ?? {};
  if (index > 0) return term > 0 ? { term, index, data } : null;
  // A raftq node raises its term without having data, and must not outrank one that has some.
  if (!(term >= 0) || data === undefined || isDeepStrictEqual(data, {})) return null;
  // raftq's terms begin at 0 and have no versions within them. The term's leader has voted for itself.
  return { term: term + 1, index: votedFor === node.id ? 2 : 1, data };
}

class Storage {
  /** The term is 0 while there is no data. @type {Kept} */
  kept = { term: 0, index: 0, data: undefined };
  #agent;
  #log;
  #wasRead = false;
  /** Writes must not overlap, or an older one could finish last. @type {Promise<void>} */
  #writing = Promise.resolve();
  /** @type {unknown} */
  #last;

  /**
   * @param {import('interrex/compat/raftq').PersistAgent} agent
   * @param {(message: string) => void} log
   */
  constructor(agent, log) {
    this.#agent = agent;
    this.#log = log;
  }

  /** @param {RaftNode} node @param {() => boolean} isWanted */
  async restore(node, isWanted) {
    this.#wasRead = false;
    try {
      await this.#writing;
      const stored = read(await this.#agent.restore(node), node);
      if (!isWanted()) return;
      if (stored && isNewer(stored, this.kept)) this.kept = stored;
      this.#wasRead = true;
    } catch (error) {
      this.#log(`the data could not be restored: ${error}`);
    }
    if (this.kept.term === 0) this.kept.data = {};
  }

  /** @param {RaftNode} node @param {Kept} kept */
  keep(node, kept) {
    this.kept = kept;
    return this.#write(node);
  }

  /** At a crash and at the end, raftq persists even if there is no data. @param {RaftNode} node */
  async flush(node) {
    if (this.#wasRead || this.kept.term > 0) this.#write(node);
    // A later record may take this one's place.
    for (let awaited; awaited !== this.#writing;) await (awaited = this.#writing);
  }

  /** Of the records that wait for a slow agent, only the last is written. @param {RaftNode} node */
  #write(node) {
    const record = { ...this.kept, votedFor: null };
    this.#last = record;
    this.#writing = this.#writing
      .then(() => (this.#last === record ? this.#agent.persist(node, record) : undefined))
      .catch((error) => this.#log(`the data could not be persisted: ${error}`));
    return this.#writing;
  }
}

module.exports = { Storage, isNewer };
