'use strict';
// Declares an open fenced queue as work of its election, so that a standby reports a leader that has none.

const { clearInterval, setInterval } = require('node:timers'); // not the fake timers of an application's test
const { WORK } = require('../supervision/work.js');

/** The core and Python know it by this name too. */
const NAME = 'fenced queue';
/** A queue on a shared connection emits nothing when it closes. A standby waits 5 s before it reports. */
const POLL_MS = 1000;

/** @type {Map<() => void, () => boolean>} By what withdraws a declaration: whether its queue is closed. */
const declared = new Map();
/** @type {NodeJS.Timeout | undefined} */
let timer;

function withdrawClosed() {
  for (const [withdraw, isClosed] of declared) {
    if (!isClosed()) continue;
    declared.delete(withdraw);
    withdraw();
  }
  if (declared.size === 0) clearInterval(timer);
}

/** @param {any} election @param {() => boolean} isClosed */
function declareWhileOpen(election, isClosed) {
  const withdraw = election[WORK]?.declare(NAME);
  if (!withdraw) return;
  if (declared.size === 0) timer = setInterval(withdrawClosed, POLL_MS).unref();
  declared.set(withdraw, isClosed);
}

module.exports = { NAME, declareWhileOpen };
