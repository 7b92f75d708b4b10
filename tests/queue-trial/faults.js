'use strict';
// The faults, and their seeded order. Each producer is deposed in each way and meets each fault of its requests, each fault of the store strikes alone, and two rounds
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

/** Each strikes the calls that `add` begins, on the leader's connections. */
const OF_REQUESTS = {
  'loses its replies': async (site, leader, add) => {
    leader.proxy.dropRepliesFrom('call');
    const calls = await add();
    await site.cut(() => leader.proxy.restore());
    return calls;
  },
  'sends requests that arrive after their second copies': async (site, leader, add) => {
    leader.proxy.hold();
    const calls = await add();
    let deliver;
    await site.cut(() => (deliver = leader.proxy.strand()));
    await site.ended(calls);
    await site.added();
    await deliver();
    return calls;
  },
  'loses its replies, and is deposed before it asks again': async (site, leader, add) => {
    leader.proxy.dropRepliesFrom('call');
    const calls = await add();
    await site.lead(1 - leader.slot);
    await site.cut(() => leader.proxy.restore());
    return calls;
  },
};

async function duringRequests(site, slot, strike, flushes) {
  const leader = await site.lead(slot);
  await site.withoutTraffic(async () => {
    const add = async () => {
      const calls = await site.addInEveryWay(leader);
      if (flushes) await site.store.flushScripts?.();
      return calls;
    };
    await site.ended(await strike(site, leader, add));
  });
}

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
      ...Object.entries(OF_REQUESTS).map(([what, strike]) => {
        const flushes = random.chance(0.5);
        return {
          title: `${site.producers[slot].language} ${what}${flushes ? ', and the scripts are flushed' : ''}`,
          run: () => duringRequests(site, slot, strike, flushes),
        };
      }),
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
