'use strict';
// Partitions stay only with members that can work on them.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { prometheus } = require('interrex/metrics');
const { Registry } = require('prom-client');
const { freshName, until } = require('../support/elections.js');
const { drained, joined, open } = require('../support/groups.js');
const { onMedia } = require('../support/media.js');
const { oneOf } = require('../support/share.js');

/** A call of owned() would count as a handler. */
const ownedBy = (group) => group.toJSON().owned;
const codesOf = ({ problems }) => problems.flatMap((it) => ('partition' in it ? [it.code] : []));

/** A member whose handler works until it drains. `working` holds the partitions in which it does. */
async function healthy(t, options) {
  const working = new Set();
  const group = await joined(t, options, async (_, partition, leadership) => {
    working.add(partition);
    await drained(leadership);
    working.delete(partition);
  });
  const worksOn = (count) =>
    until(
      () => working.size === count,
      () => `it works on ${count} partitions, not ${working.size}`,
    );
  return Object.assign(group, { worksOn });
}

function tests(place) {
  const at = (partitions) => ({ name: freshName(), url: place.url, partitions });

  it('a member whose handler always throws loses its partitions', async (t) => {
    const options = at(4);
    const broken = await joined(t, options, () => Promise.reject(new RangeError('disk full')));
    await until(() => ownedBy(broken).length === 4, 'it owns all');
    await (await healthy(t, options)).worksOn(4);
    assert.ok(broken.problems.filter(({ cause }) => cause instanceof RangeError).length >= 6);
  });

  it('a member without a handler loses its partitions, and is told why', async (t) => {
    const options = at(4);
    const idle = await joined(t, options);
    await until(() => ownedBy(idle).length === 4, 'alone, it owns all');
    const worker = await healthy(t, options);
    await worker.worksOn(4);
    await until(() => idle.problems.some((it) => /has no handler/.test(it.message)), 'a warning');
    void idle.run((_, leadership) => drained(leadership));
    await worker.worksOn(2);
  });

  const USES = {
    'a listener': (group) => group.on('assigned', () => {}),
    'a call of owned()': (group) => group.owned(),
  };
  for (const [name, use] of Object.entries(USES)) {
    it(`${name} counts as a handler`, async (t) => {
      const options = at(4);
      const worker = await healthy(t, options);
      await worker.worksOn(4);
      const group = open(t, options);
      use(group);
      await group.start();
      await until(() => ownedBy(group).length === 2, 'it gets its share');
    });
  }

  it('a partition that fails everywhere visits each member, stays, and counts as without work', async (t) => {
    const options = at(1);
    /** The member of each call. */
    const calls = [];
    const poisoned = (group) => Promise.reject(new Error(`call ${calls.push(group)}`));
    await Promise.all([joined(t, options, poisoned), joined(t, options, poisoned)]);
    await until(() => new Set(calls).size === 2, 'both have tried');
    const [second, from] = [calls.at(-1), calls.length];
    // The delays between these calls exceed the two timeouts after which a partition is offered.
    await until(() => calls.length >= from + 6, 'six more calls');
    assert.ok(calls.slice(from).every((group) => group === second));
    const registry = new Registry();
    prometheus(registry);
    const series = new RegExp(`^interrex_partitions_without_work{.*"${options.name}".*} 1$`, 'm');
    assert.match(await registry.metrics(), series);
  });

  it('a stalled handler is restarted in its assignment', async (t) => {
    const group = await joined(t, at(1));
    const terms = [];
    const stalling = (_, leadership) => (terms.push(leadership.term), drained(leadership));
    assert.throws(() => group.run(stalling, { timeout: 100 }), /run\(\) has no option "timeout"/);
    void group.run(stalling, { progressTimeout: 100 });
    await until(() => terms.length >= 2, 'the second call');
    assert.deepEqual([terms[1], codesOf(group)[0]], [terms[0], 'TIMEOUT']);
  });

  it('a stalled handler that does not return is given up, and its checkpoint is refused', async (t) => {
    const options = at(2);
    const stuck = await joined(t, options);
    const resumes = [];
    const hanging = async (partition, leadership) => {
      if (resumes.length === 2) return drained(leadership);
      const tell = await new Promise((resume) => resumes.push(resume));
      tell(stuck.election(partition).publish('old'));
    };
    const running = stuck.run(hanging, { progressTimeout: 100 });
    await until(() => codesOf(stuck).length >= 2, 'both stall');
    const worker = await healthy(t, options);
    await worker.worksOn(2);
    await worker.stop();
    await until(() => ownedBy(stuck).length === 2, 'they return for want of another member');
    for (const resume of resumes) await assert.rejects(new Promise(resume), { code: 'NOT_LEADER' });
    await stuck.stop();
    await running;
  });
}

onMedia(oneOf(['redis', 'memory', 'postgres']), tests, 8);
