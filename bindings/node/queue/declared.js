'use strict';
// Declares an open fenced queue as work of its election, so that a standby can take over from a leader that has none. It
// keeps no election alive.

const { clearInterval, setInterval } = require('node:timers'); // not the fake timers of an application's test
const { outsideWork } = require('../supervision/current.js');
const { WORK } = require('../supervision/work.js');

/** On a partition's election: the election of its group. */
const GROUP = Symbol.for('interrex.group');
/** The core and Python know it by this name too. */
const NAME = 'fenced queue';
/** A queue on a shared connection emits nothing when it closes. A standby waits 5 s before it acts. */
const POLL_MS = 1000;

/** @type {WeakMap<object, Map<() => void, () => boolean>>} By election, and by what withdraws a declaration: whether its queue is closed. */
const declared = new WeakMap();
/** @type {Set<WeakRef<object>>} */
const elections = new Set();
/** @type {NodeJS.Timeout | undefined} */
let timer;

function withdrawClosed() {
  for (const weak of elections) {
    const election = weak.deref();
    const queues = election && declared.get(election);
    for (const [withdraw, isClosed] of queues ?? [])
      if (isClosed() && queues?.delete(withdraw)) withdraw();
    if (!queues?.size) elections.delete(weak);
  }
  if (elections.size === 0) clearInterval(timer);
}

/** @param {any} election @param {() => boolean} isClosed */
function declareWhileOpen(election, isClosed) {
  const withdraw = election[WORK]?.declare(NAME);
  if (!withdraw) return;
  // The timer would otherwise keep the caller's async context, and with it a leadership.
  if (elections.size === 0)
    outsideWork(() => (timer = setInterval(withdrawClosed, POLL_MS).unref()));
  const queues = declared.get(election) ?? new Map();
  if (queues.size === 0) elections.add(new WeakRef(election));
  declared.set(election, queues.set(withdraw, isClosed));
}

module.exports = { GROUP, NAME, declareWhileOpen };
