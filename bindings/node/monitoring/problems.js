'use strict';
// problems(): the core's list. The core decides what a problem is; this file only makes sure that it knows the jobs.

const { hasCode } = require('../common/error.js');

/** @import { Problem } from './problem-types.js' */
/** @typedef {{ problems(showsUrl: boolean): string }} Handle */

/** The method of an election or a group that returns knownProblems() for a health check. */
const PROBLEMS = Symbol.for('interrex.problems');
/** The method with which an election begins to follow the ledger. It neither waits nor fails. */
const FOLLOW = Symbol.for('interrex.follow');

/** Longer than a monitor's interval, so that its calls share one reading of the ledger. */
const FOLLOW_MS = 300_000;

/** It asks the store nothing. @param {Handle} handle @returns {Problem[]} */
const knownProblems = (handle, { showsUrl = true } = {}) =>
  JSON.parse(handle.problems(showsUrl) || '[]');

/** @param {Handle} handle @param {(timeLimit: number) => Promise<unknown>} readLedger */
async function readProblems(handle, readLedger) {
  const isCutOff = () => knownProblems(handle)[0]?.kind === 'store-unreachable';
  try {
    if (!isCutOff()) await readLedger(FOLLOW_MS);
  } catch (error) {
    // A backend without a ledger has no jobs.
    if (!hasCode(error, 'UNSUPPORTED') && !isCutOff()) throw error;
  }
  return knownProblems(handle);
}

module.exports = { FOLLOW, FOLLOW_MS, PROBLEMS, knownProblems, readProblems };
