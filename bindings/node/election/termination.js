'use strict';
// Stops the running elections at a SIGTERM for which the application has no listener, and then ends the process by it.
// The signal is caught natively, and must never get a listener here: packages like signal-exit count the listeners, and
// leave the end of the process to any other.

const { setImmediate, setInterval } = require('node:timers'); // taken now, before a test fakes them
const { isMainThread } = require('node:worker_threads');
const native = require('../native/native.js');

/** @typedef {{ stop(): Promise<void> }} Member - an election or a group */
/** @typedef {{ limits: Map<Member, number>, stopListening?: () => void }} Watch */

const KEEP_ALIVE_MS = 60_000;
// Bun and Deno have their own ways to install handlers, which the listeners do not show.
const HAS_SIGNALS = isMainThread && !process.versions.bun && !process.versions.deno;

const { termination } = native;
/** @type {Watch} Of all copies of this file, which share the addon. */
const watch = (native.signalWatch ??= { limits: new Map() });

function catchUnlessHandled() {
  if (process.listenerCount('SIGTERM') > 0) termination.delegate();
  else if (watch.limits.size > 0) termination.catch();
}

/** Node.js replaces our handler at the first listener, and leaves the default action after the last. */
function followListeners() {
  /** @param {string | symbol} event */
  const added = (event) => event === 'SIGTERM' && termination.delegate();
  // Not at once, because whoever removes a listener to raise the signal expects the default action.
  /** @param {string | symbol} event */
  const removed = (event) => event === 'SIGTERM' && setImmediate(catchUnlessHandled);
  /** @type {import('node:events').EventEmitter} */
  const emitter = process;
  emitter.on('newListener', added).on('removeListener', removed);
  return () => void emitter.off('newListener', added).off('removeListener', removed);
}

function end() {
  native.closeAll(); // releases the locks of unfinished work
  termination.end();
}

async function drain() {
  setInterval(() => {}, KEEP_ALIVE_MS);
  await Promise.allSettled([...watch.limits.keys()].map((member) => member.stop()));
  setImmediate(end); // after the warnings of the last work
}

function renewWatch() {
  const failure = termination.watch(Math.max(...new Set(watch.limits.values())), drain);
  if (failure) process.emitWarning(`interrex cannot drain its elections on SIGTERM: ${failure}`);
}

/** @param {Member} member @param {number} drainLimitMs */
function stopOnSigterm(member, drainLimitMs) {
  if (!HAS_SIGNALS) return;
  watch.limits.set(member, drainLimitMs);
  watch.stopListening ??= followListeners();
  renewWatch();
  catchUnlessHandled();
}

/** @param {Member} member */
function forgetOnSigterm(member) {
  if (!watch.limits.delete(member)) return;
  if (watch.limits.size > 0) return renewWatch();
  termination.unwatch();
  watch.stopListening?.();
  watch.stopListening = undefined;
}

/** A program that ends during the drain must not report success. Any other code shows an error. @param {number} code */
function endWatchAtExit(code) {
  if (!HAS_SIGNALS) return;
  termination.unwatch();
  if (code === 0 && termination.hasBegun()) end();
}

module.exports = { endWatchAtExit, forgetOnSigterm, stopOnSigterm };
