'use strict';
// The checker accepts what the published value may do, and rejects each way of breaking its promise.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { check } = require('./check.js');

const publish = (value, call, at, outcome = 'acknowledged') => ({
  kind: 'publish',
  process: 0,
  value,
  call,
  at,
  outcome,
});
const inherit = (value, at, term = at) => ({ kind: 'inherit', process: 1, value, at, term });
const show = (value, at) => ({ kind: 'show', process: 2, value, at });
const first = publish(1, 1, 2);
const failed = publish(2, 3, 4, 'TIMEOUT');

const GOOD = {
  'an acknowledged value is inherited': [inherit(0, 0, 1), first, inherit(1, 3)],
  'a failed publish is inherited': [first, failed, inherit(2, 5)],
  'a failed publish is not inherited': [first, failed, inherit(1, 5)],
  'a failed publish appears before the next leader': [first, failed, show(2, 5), inherit(2, 6)],
  'a follower lags': [first, publish(2, 3, 4), inherit(2, 5), show(1, 6), show(2, 7)],
  'acknowledgements overtake one another': [publish(2, 2, 3), publish(1, 1, 4), inherit(2, 5)],
  'an acknowledgement arrives in the next term': [inherit(1, 2), publish(1, 1, 3)],
};

const BAD = {
  'an acknowledged value is lost': [/at inherit 1/, first, publish(2, 3, 4), inherit(1, 5)],
  'all values are lost': [/at inherit 0/, first, inherit(0, 3)],
  'a value that was shown is lost': [/at inherit 1/, first, failed, show(2, 5), inherit(1, 6)],
  'an inherited value is lost': [/at inherit 1/, first, failed, inherit(2, 5), inherit(1, 6)],
  'a refused value is shown': [/at show 1/, publish(1, 1, 2, 'NOT_LEADER'), show(1, 3)],
  'a refused value is inherited': [/at inherit 1/, publish(1, 1, 2, 'NOT_LEADER'), inherit(1, 3)],
  'a failed publish is shown after a leader began without it': [
    /not linearizable/,
    first,
    failed,
    inherit(1, 5),
    show(2, 6),
  ],
  'a failed publish skips a leader': [
    /not linearizable/,
    first,
    failed,
    inherit(1, 5),
    inherit(2, 6),
  ],
  'a deposed leader is acknowledged unseen': [
    /not linearizable/,
    inherit(0, 2),
    publish(1, 1, 3),
    inherit(0, 4),
  ],
  'the earlier of two overlapping publishes wins': [
    /at inherit 1/,
    publish(2, 2, 3),
    publish(1, 1, 4),
    inherit(1, 5),
  ],
  'a member goes back': [/went back from 2/, first, publish(2, 3, 4), show(2, 5), show(1, 6)],
  'a value is shown before it is published': [/at show 1/, show(1, 1), publish(1, 2, 3)],
  'a term goes back': [/in term 8/, inherit(0, 1, 9), inherit(0, 2, 8)],
};

for (const [name, history] of Object.entries(GOOD)) {
  it(`accepts: ${name}`, () => {
    const { status, verdict } = check(`examples ${name}`, history);
    assert.equal(status, 0, verdict);
  });
}

for (const [name, [reason, ...history]] of Object.entries(BAD)) {
  it(`rejects: ${name}`, () => {
    const { status, verdict } = check(`examples ${name}`, history);
    assert.equal(status, 1, verdict);
    assert.match(verdict, reason);
  });
}

it('gives no verdict on an empty or malformed history', () => {
  for (const history of [[], [{ kind: 'write' }], [show(0, 2), show(0, 1)], [publish(1, 2, 1)]]) {
    assert.equal(check('examples malformed', history).status, 2);
  }
});
