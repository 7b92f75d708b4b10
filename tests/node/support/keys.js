'use strict';
// Members that run a task per key, with a record of where each key runs.

const { until } = require('./elections.js');
const { drained, open } = require('./groups.js');

const numbered = (count) => Array.from({ length: count }, (_, index) => `key-${index}`);

function gate() {
  let open;
  return Object.assign(new Promise((resolve) => (open = resolve)), { open });
}

class Site {
  /** By key: its member's label and its leadership, once it has started. */
  running = new Map();
  starts = [];
  /** Keys that started while they were running. */
  doubled = [];
  list = () => this.keys;
  before = () => {};
  during = (_key, leadership) => drained(leadership);
  /** The handler of the call `command`. */
  command = (label, payload, { key }) => ({ label, key, holder: this.running.get(key)?.label });

  constructor(options, keys) {
    this.options = options;
    this.keys = keys;
  }

  async join(t, label, options) {
    const group = open(t, { ...this.options, label });
    group.handle('command', (...call) => this.command(label, ...call));
    await group.start();
    const settings = { keys: () => this.list(), refresh: 600_000, ...options };
    group.running = group.runKeys(settings, (...call) => this.#task(label, ...call));
    await group.refreshKeys();
    return group;
  }

  /** Resolves when the listed keys run, and no others. */
  settled() {
    const text = (keys) => `${[...keys].sort()}`;
    return until(
      () => text(this.running.keys()) === text(this.keys),
      () => `${text(this.keys)} run, not ${text(this.running.keys())}`,
    );
  }

  async #task(label, key, leadership) {
    await this.before(key, leadership);
    if (this.running.has(key)) this.doubled.push(key);
    this.starts.push(key);
    this.running.set(key, { label, leadership });
    leadership.progress();
    try {
      await this.during(key, leadership);
      await new Promise((resolve) => setTimeout(resolve, 2)); // as a connection takes to close
    } finally {
      this.running.delete(key);
    }
  }
}

module.exports = { Site, gate, numbered };
