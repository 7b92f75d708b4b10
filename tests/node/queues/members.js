'use strict';
// What the tests of fenced queues share: which libraries a run covers, and leaders that were deposed without knowing it.

const { Election } = require('interrex');
const { COPIES } = require('./libraries.js');

const ALL = process.env.INTERREX_TESTS === 'all';

/** The newest of each major version, and under INTERREX_TESTS=all the oldest too. */
const SHARE = COPIES.filter((copy) => ALL || !copy.endsWith('-first'));

/** A leader as it is when it was stopped right after it was asked: it still believes in this token. */
function pausedAt(leader) {
  const { token } = leader;
  return { token, isLeader: () => true, toJSON: () => leader.toJSON() };
}

/** The same, as an Election. */
function frozenAt(leader) {
  const election = new Election({ name: leader.toJSON().name, url: 'memory:' });
  return Object.defineProperty(election, 'token', { value: leader.token });
}

/** Leads anew, so that an earlier token is an old one. */
async function leadAgain(leader) {
  await leader.resign();
  await leader.whenLeader();
}

async function countOf(queue) {
  return Object.values(await queue.getJobCounts()).reduce((sum, count) => sum + count, 0);
}

module.exports = { SHARE, countOf, frozenAt, leadAgain, pausedAt };
