'use strict';
// An event log that a test appends to, and a feed's source that follows it. The position of an event is its number.

const { EventEmitter, once } = require('node:events');
const { readFileSync } = require('node:fs');

const itemOf = (n) => ({ position: n, jobs: [{ name: 'event', data: { n } }] });
const upTo = (last, first = 1) => Array.from({ length: last - first + 1 }, (_, at) => first + at);

function eventLog(length = 0, toItem = itemOf) {
  const appended = new EventEmitter();
  const log = {
    /** The `after` of each call of the source. */
    starts: [],
    open: 0,
    read: 0,
    append(count = 1) {
      length += count;
      appended.emit('event');
    },
    async *source({ after, signal }) {
      log.starts.push(after);
      log.open++;
      try {
        for (let n = (after ?? 0) + 1; ; n++) {
          while (n > length) await once(appended, 'event', { signal });
          log.read = n;
          yield toItem(n);
        }
      } finally {
        log.open--;
      }
    },
  };
  return log;
}

/** The first block of that language under a heading of docs/guides/sources.md. */
function printed(heading, language = 'js', guide = 'sources') {
  const page = readFileSync(`${__dirname}/../../../docs/guides/${guide}.md`, 'utf8');
  return page.split(`\n## ${heading}`)[1].split(`\`\`\`${language}\n`)[1].split('```')[0];
}

/** That block without its imports. */
const recipe = (...where) => printed(...where).replace(/^import .*\n/gm, '');

/** What a feed keeps for its source between calls. */
function feedMemory() {
  const { Report } = require('../../../bindings/node/feed/report.js');
  const warnings = [];
  const report = new Report(null, '', '', ({ message }) => warnings.push(message));
  return { report, warnings, words: '' };
}

/** Calls a source as a feed does. `read()` resolves to its items once it has caught up, and leaves it running. */
function drive(t, source, after, report, memory) {
  const { Checkpoints, checkpointsOf } = require('../../../bindings/node/feed/checkpoints.js');
  const controller = new AbortController();
  let caughtUp, pending;
  const leadership = { progress: () => caughtUp?.() };
  if (report) require('../../../bindings/node/feed/stop.js').reports.set(leadership, report);
  const store = (position) => (memory.words += checkpoints.take(position));
  const checkpoints =
    memory && new Checkpoints({ checkpoints: async () => memory.words }, () => store(after));
  if (memory) checkpointsOf.set(leadership, checkpoints);
  const items = source({ after, signal: controller.signal, leadership });
  const end = () => {
    controller.abort();
    return items.return();
  };
  t.after(end);
  /** With a count, it leaves the source suspended at that item. */
  async function read(count) {
    const found = [];
    while (found.length !== count) {
      const step = await new Promise((resolve, reject) => {
        caughtUp = count ? null : resolve;
        (pending ??= items.next()).then(resolve, reject);
      });
      if (!step) break;
      pending = null;
      found.push(step.value);
      if (memory) store(step.value.position);
    }
    return found;
  }
  return { read, end };
}

module.exports = { drive, eventLog, feedMemory, itemOf, printed, recipe, upTo };
