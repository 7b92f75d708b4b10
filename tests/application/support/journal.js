'use strict';
// Reads what shop/journal.ts writes. All replicas append to one file, so its order needs no clock.

const fs = require('node:fs');
const { linesOf } = require('./instance.js');

class Journal {
  #entries = [];

  constructor(file) {
    this.file = file;
    fs.writeFileSync(file, '');
  }

  /** The number of entries so far. Each entry has its own position as `at`. */
  get position() {
    return this.#read().length;
  }

  #read() {
    for (const line of linesOf(this.file).slice(this.#entries.length)) {
      this.#entries.push({ ...JSON.parse(line), at: this.#entries.length });
    }
    return this.#entries;
  }

  events(event) {
    return this.#read().filter((entry) => entry.event === event);
  }

  /** The calls of `tracked()`, of one kind or of all. One that has ended has `outcome` and `endedAt`. */
  runs(kind) {
    const ends = new Map(
      this.events('end').map(({ id, outcome, at }) => [id, { outcome, endedAt: at }]),
    );
    return this.events('begin')
      .filter((run) => kind === undefined || run.kind === kind)
      .map((run) => ({ ...run, ...ends.get(run.id) }));
  }

  /** The longest time between two runs with one key, in milliseconds. */
  longestPause(kind, keyOf) {
    const entries = this.#read();
    const lastEntry = new Map(entries.map(({ replica, at }) => [replica, at]));
    const idleSince = new Map();
    let longest = 0;
    for (const run of this.runs(kind)) {
      longest = Math.max(longest, run.time - (idleSince.get(keyOf(run)) ?? run.time));
      idleSince.set(keyOf(run), entries[run.endedAt ?? lastEntry.get(run.replica)].time);
    }
    return longest;
  }

  /** The runs that began before the previous one with their key had ended, or had written its replica's last entry. */
  overlaps(kind, keyOf = (run) => run.key) {
    const lastEntry = new Map(this.#read().map(({ replica, at }) => [replica, at]));
    const busyUntil = new Map();
    return this.runs(kind).filter((run) => {
      const overlaps = run.at <= busyUntil.get(keyOf(run));
      busyUntil.set(keyOf(run), run.endedAt ?? lastEntry.get(run.replica));
      return overlaps;
    });
  }
}

const duplicates = (values) => values.filter((value, index) => values.indexOf(value) !== index);

module.exports = { duplicates, Journal };
