'use strict';
// A leadership that is given up, or lost, before its elected event is taken: whoever gets it late gets it as it is then.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const {
  LIMIT_MS,
  acquainted,
  block,
  freshName,
  open,
  started,
  until,
} = require('../support/elections.js');
const { candidateOn, freshKind } = require('../support/candidates.js');
const { onEveryMedium, onMedium } = require('../support/media.js');

/** Waits without letting this thread take an event. */
function spinUntil(predicate, what) {
  for (const end = Date.now() + LIMIT_MS; Date.now() < end; block(1)) if (predicate()) return;
  assert.fail(`it did not happen: ${what}`);
}

/** How each leadership looked when its elected event came, and how each ended. */
function watch(election) {
  const seen = { elected: [], defeated: [] };
  election.on('elected', (leadership) => {
    const { signal, draining, term } = leadership;
    seen.elected.push({
      term,
      check: leadership.check(),
      draining: draining.aborted ? draining.reason.reason : null,
      over: signal.aborted ? signal.reason.reason : null,
    });
  });
  election.on('defeated', ({ term, reason }) => seen.defeated.push({ term, reason }));
  return seen;
}

onEveryMedium((place) => {
  it('stop before the elected event was taken: it is draining or over when it comes', async (t) => {
    const election = open(t, { name: freshName(), url: place.url });
    const seen = watch(election);
    election.start();
    spinUntil(() => election.isLeader(), 'it leads');
    await election.stop();
    assert.equal(seen.elected.length, 1);
    const [{ draining, over, check }] = seen.elected;
    assert.equal(draining, 'stopped');
    // It may end between the event and this look at it: then the defeated event says so next.
    assert.ok(over === null || (over === 'stopped' && !check), `over: ${over}, check: ${check}`);
  });

  it('resign before the elected event was taken: whenLeader waits for the next leadership', async (t) => {
    const election = open(t, { name: freshName(), url: place.url });
    const seen = watch(election);
    election.start();
    const first = election.whenLeader();
    spinUntil(() => election.isLeader(), 'it leads');
    const { term } = election;
    await election.resign();
    const leadership = await first;
    assert.ok(leadership.term > term, `${leadership.term} > ${term}`);
    assert.equal(leadership.draining.aborted, false);
    assert.equal(seen.elected[0].term, term);
    assert.equal(seen.elected[0].draining, 'resigned');
  });

  it('transfer before the elected event was taken: it is draining when it comes', async (t) => {
    const options = { name: freshName(), url: place.url };
    const first = await started(t, options);
    await first.whenLeader();
    const second = await started(t, options);
    const third = await started(t, options);
    await acquainted(first, second, third);
    const seen = watch(second);
    const given = first.transfer(second.id);
    spinUntil(() => second.isLeader(), 'the second leads');
    await second.transfer(third.id);
    await given;
    assert.equal(seen.elected[0].draining, 'transferred');
  });

  it('lost before the elected event was taken: it comes with both signals aborted, and why', async (t) => {
    const election = open(t, { name: freshName(), url: place.url, stallLimit: 200 });
    const seen = watch(election);
    election.start();
    spinUntil(() => election.isLeader(), 'it leads');
    block(1000);
    await election.whenLeader(); // a later one, since this one is over
    const [first] = seen.elected;
    assert.equal(first.check, false);
    assert.equal(first.over, 'host-stalled');
    assert.equal(first.draining, 'host-stalled');
    assert.deepEqual(seen.defeated[0], { term: first.term, reason: 'host-stalled' });
    await election.stop();
    assert.equal(seen.elected.length, seen.defeated.length);
  });

  it('a lead() whose leadership was given up before it began runs in the next one', async (t) => {
    const election = open(t, { name: freshName(), url: place.url });
    election.start();
    const held = [];
    const led = election.lead((leadership) => {
      held.push(leadership.term, leadership.draining.aborted, election.isLeader());
    });
    spinUntil(() => election.isLeader(), 'it leads');
    const { term } = election;
    await election.resign();
    await led;
    assert.ok(held[0] > term);
    assert.deepEqual(held.slice(1), [false, true]);
  });
});

onMedium('redis', (place) => {
  it('a Candidate that was stopped before its elected event was taken never says that it leads', async (t) => {
    const candidate = candidateOn(t, place.server, { kind: freshKind() });
    await candidate.start(); // its look for old instances needs this thread
    await candidate.election.setEligible(false);
    await until(() => candidate.state !== 'leader', 'it has stepped down');
    candidate.log.length = 0;
    candidate.election.setEligible(true);
    spinUntil(() => candidate.election.isLeader(), 'it leads');
    await candidate.stop();
    assert.equal(candidate.state, 'follower');
    assert.ok(!candidate.log.some(([event, state]) => event === 'elected' || state === 'leader'));
  });
});
