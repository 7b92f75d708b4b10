'use strict';
// What the tests of fenced queues share: which libraries a run covers, and leaders that were deposed without knowing it.

const assert = require('node:assert/strict');
const { Election } = require('interrex');
const { PRIVATE_SCHEME } = require('../../../bindings/node/queue/register.js');
const { COPIES } = require('./libraries.js');

const ALL = process.env.INTERREX_TESTS === 'all';

/** The newest of each major version, and under INTERREX_TESTS=all the oldest too. */
const SHARE = COPIES.filter((copy) => ALL || !copy.endsWith('-first'));

/** A leader as it is when it was stopped right after it was asked: it still believes in this token. */
function frozenAt(leader, namespace) {
  const election = new Election({ name: leader.toJSON().name, namespace, url: 'memory:' });
  election[PRIVATE_SCHEME] = leader[PRIVATE_SCHEME]; // so that it has the leader's register
  return Object.defineProperty(election, 'token', { value: leader.token, writable: true });
}

/** Leads anew, so that an earlier token is an old one. */
async function leadAgain(leader) {
  await leader.resign();
  await leader.whenLeader();
}

async function countOf(queue) {
  return Object.values(await queue.getJobCounts()).reduce((sum, count) => sum + count, 0);
}

/** A former leader keeps five adds in flight through a view of `far`, while its successor adds through a view of `near`. */
async function overtake(leader, far, near) {
  const former = frozenAt(leader).fence(far);
  const ids = [(await former.add('job', {})).id];
  const senders = Array.from({ length: 5 }, () =>
    assert.rejects(
      async () => {
        for (;;) ids.push((await former.add('job', {})).id);
      },
      { code: 'FENCED' },
    ),
  );
  await former.add('job', {}).then(({ id }) => ids.push(id));
  await leadAgain(leader);
  const { id } = await leader.fence(near).add('job', {});
  await Promise.all(senders);
  assert.deepEqual(
    ids.filter((it) => Number(it) > Number(id)),
    [],
  );
  assert.equal(await countOf(near), ids.length + 1);
}

module.exports = { SHARE, countOf, frozenAt, leadAgain, overtake };
