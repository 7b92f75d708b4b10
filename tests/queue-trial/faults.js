'use strict';
// The faults, and their seeded order. Each producer is deposed in each way, each fault of the store strikes alone, and two rounds
// have one of each kind at once.

const { setTimeout: sleep } = require('node:timers/promises');

/** Each begins to depose a leader, and returns what ends the fault. */
const OF_LEADER = {
  'is killed': async (site, leader) => {
    await leader.kill();
    return () => site.launch(leader.slot);
  },
  'is frozen': (site, { child }) => {
    child.kill('SIGSTOP');
    return () => child.kill('SIGCONT');
  },
  resigns: (site, leader) => {
    // It leads again if the other is too slow to claim.
    const timer = setInterval(() => leader.tell({ resign: true }), 200).unref();
    return () => clearInterval(timer);
  },
};

const OF_STORE = {
  'the connections are reset': (site) =>
    site.cut(() => site.producers.forEach(({ proxy }) => proxy.restore())),
  'the store restarts': (site) => site.cut(() => site.store.restart()),
  'the scripts are flushed': (site) => site.store.flushScripts(),
};

/** The leader's adds reach the store only after its successor's first, so nothing but the fence can stop them. */
async function depose(site, slot, how, meanwhile) {
  const leader = await site.lead(slot);
  await site.withoutTraffic(async () => {
    leader.proxy.hold();
    const late = await site.addInEveryWay(leader, { withLarge: how === 'resigns' });
    const end = await OF_LEADER[how](site, leader);
    await meanwhile?.(site);
    await site.added(leader);
    leader.proxy.release();
    await end();
    await site.ended(late);
  });
}

async function duringAdds(site, strike, afterMs) {
  const adding = site.addInEveryWay(await site.leader());
  await sleep(afterMs);
  await strike(site);
  await site.ended(await adding);
}

function planFaults(site, random) {
  const ofStore = Object.keys(OF_STORE).filter(
    (what) => site.store.flushScripts || !what.includes('scripts'),
  );
  const deposing = (slot, how, what) => ({
    title: `${site.producers[slot].language} ${how}${what ? `, and ${what}` : ''}`,
    run: () => depose(site, slot, how, OF_STORE[what]),
  });
  const ofLeader = Object.keys(OF_LEADER);
  const faults = [
    ...site.producers.flatMap(({ slot }) => [
      ...ofLeader.map((how) => deposing(slot, how)),
      deposing(slot, random.pick(...ofLeader), random.pick(...ofStore)),
    ]),
    ...ofStore.map((title) => {
      const afterMs = random.below(30);
      return { title, run: () => duringAdds(site, OF_STORE[title], afterMs) };
    }),
  ];
  return Array.from(
    { length: faults.length },
    () => faults.splice(random.below(faults.length), 1)[0],
  );
}

module.exports = { planFaults };
