'use strict';
// Groups of partitions in a test: they stop when it ends, and record what they report.

const { once } = require('node:events');
const { Partitions } = require('interrex');
const { until } = require('./elections.js');

const TIMING = { profile: 'fast', heartbeat: 100, timeout: 2000, drainLimit: 20_000 };

/** `group.problems` holds its errors and warnings. */
function open(t, options) {
  const group = new Partitions({ ...TIMING, ...options });
  group.problems = [];
  for (const event of ['error', 'warning']) group.on(event, (it) => group.problems.push(it));
  t.after(() => group.stop());
  return group;
}

async function joined(t, options, handler) {
  const group = open(t, options);
  await group.start();
  if (handler) group.running = group.run((...call) => handler(group, ...call));
  return group;
}

/** Waits until the groups own these numbers of partitions, in any order. */
function spread(groups, counts) {
  const owned = () => groups.map((group) => group.owned().length);
  return until(
    () => `${owned().sort()}` === `${[...counts].sort()}`,
    () => `they own ${counts}, not ${owned()}`,
  );
}

async function drained(leadership) {
  if (!leadership.draining.aborted) await once(leadership.draining, 'abort');
}

module.exports = { TIMING, open, joined, spread, drained };
