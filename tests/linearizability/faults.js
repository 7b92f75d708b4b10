'use strict';
// Drives a cluster through seeded faults while its leaders publish. The seed fixes the kinds of faults and their order;
// threads and timers are real, so two runs of one seed give different histories.

const { setTimeout: sleep } = require('node:timers/promises');
const { until } = require('../node/support/elections.js');
const { Cluster, TIMEOUT } = require('./cluster.js');

/** Numbers in [0, 1), from a linear congruential generator. */
function generator(seed) {
  let state = Math.imul(seed, 0x9e3779b1);
  return () => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return state / 2 ** 32;
  };
}

class Run {
  /** Whether leaders publish by themselves. A quiet leader lets older writes surface, which a new one would cover. */
  publishing = true;
  #hasChangedVoters = false;
  #newcomers = 0;

  constructor({ seed, saves }) {
    this.random = generator(seed + 2 ** 20);
    this.cluster = new Cluster({ saves, random: this.random });
  }

  pick(list) {
    return list[Math.floor(this.random() * list.length)];
  }

  /** Waits for up to so many timeouts. */
  pause(timeouts) {
    return sleep(this.random() * timeouts * TIMEOUT);
  }

  /** The leader first, then the others in a random order. */
  async cast() {
    const leader = await until(() => this.cluster.leader, 'somebody leads');
    const others = [...this.cluster.members.keys()].filter((name) => name !== leader);
    const turn = Math.floor(this.random() * others.length);
    return [leader, ...others.slice(turn), ...others.slice(0, turn)];
  }

  /** Without arguments, it heals the network. */
  isolate(...side) {
    this.cluster.route = (from, to) => (side.includes(from) === side.includes(to) ? [0] : []);
  }

  /** Gives another member time to take over, which the faults need not allow. */
  async successor(leader) {
    const leads = ([name, member]) => name !== leader && member.leads;
    for (const end = performance.now() + 5 * TIMEOUT; performance.now() < end;) {
      if ([...this.cluster.members].some(leads)) return;
      await sleep(5);
    }
  }

  restart(name) {
    this.cluster.crash(name);
    this.cluster.start(name);
  }

  /** Heals the network, and waits until every member shows a value that was published since. */
  async recover() {
    const { cluster } = this;
    const before = cluster.published;
    this.isolate();
    this.publishing = true;
    const values = () => [...cluster.members.values()].map(({ election }) => election.value);
    await until(
      () => cluster.acknowledged > before && values().every((value) => value > before),
      () => `all show a value above ${before}; they show ${values()}`,
    );
    if (this.#hasChangedVoters) {
      // Until a change is complete the removed voters count, and the next fault would leave no majority.
      const isComplete = ({ election }) => election.isCaughtUp();
      await until(() => [...cluster.members.values()].every(isComplete), 'the voters have changed');
      this.#hasChangedVoters = false;
    }
  }

  /** Without saved state, a restart is safe once the other stores have a value. An acknowledgement with one of three cut off proves that. */
  async fillStores() {
    const [, ...followers] = await this.cast();
    for (const name of followers) {
      const before = this.cluster.published;
      this.isolate(name);
      await until(() => this.cluster.acknowledged > before, `a publish succeeds without ${name}`);
    }
    await this.recover();
  }

  /** Overlapping publishes of whoever believes that it leads, and sometimes one of a follower. */
  tick() {
    if (!this.publishing) return;
    for (const [name, { leads }] of this.cluster.members) {
      const count = leads ? this.pick([0, 1, 1, 3]) : Number(this.random() < 0.02);
      for (let i = 0; i < count; i++) this.cluster.publish(name);
    }
  }

  #tell(method, voter) {
    for (const { election } of this.cluster.members.values()) election[method](voter);
    this.#hasChangedVoters = true;
  }

  addVoter() {
    const name = `n${++this.#newcomers}`;
    this.#tell('addVoter', name);
    this.cluster.voters.push(name);
    this.cluster.start(name);
    return name;
  }

  removeVoter(name) {
    this.cluster.crash(name);
    this.cluster.voters = this.cluster.voters.filter((voter) => voter !== name);
    this.#tell('removeVoter', name);
  }
}

/** Each begins with a cluster that has recovered, and may leave the network broken. */
const FAULTS = {
  async lossAndReordering(run) {
    const loss = run.pick([0, 0.1, 0.3]);
    const longest = run.pick([0.1, 0.5, 1.5]) * TIMEOUT;
    const delay = () => run.random() ** 3 * longest;
    run.cluster.route = () =>
      run.random() < loss ? [] : run.pick([[delay()], [delay(), delay()]]);
    await run.pause(6);
  },

  async oneWayLinks(run) {
    for (let round = 0; round < 3; round++) {
      const links = {};
      run.cluster.route = (from, to) => (links[`${from}>${to}`] ??= run.pick([[0], [0], []]));
      run.publishing = run.random() < 0.7;
      await run.pause(4);
    }
  },

  // The deposed leader's last publishes reach its own store alone, which then rejoins.
  async deposeLeader(run) {
    const [leader] = await run.cast();
    run.isolate(leader);
    run.publishing = false;
    if (run.cluster.members.has(leader)) run.cluster.publish(leader);
    await run.successor(leader);
    const next = run.cluster.leader;
    await run.pause(1);
    run.isolate(...run.pick([[], [next]]));
    await sleep(2 * TIMEOUT);
    await run.successor(next);
  },

  // A bare majority acknowledges a value. One of them restarts, and the others are cut off.
  async restartWitness(run) {
    const [leader, witness, lagging] = await run.cast();
    run.isolate(lagging);
    await run.cluster.publish(leader);
    run.publishing = false;
    const [restarted, apart] = run.pick([
      [leader, witness],
      [witness, leader],
    ]);
    run.isolate(apart);
    run.restart(restarted);
    await run.successor(apart);
  },

  // The leader's majority depends on a store that restarts.
  async restartUnderLeader(run) {
    const [, restarted, apart] = await run.cast();
    run.isolate(apart);
    await run.pause(2);
    run.restart(restarted);
    await run.pause(2);
  },

  async resign(run) {
    const [leader] = await run.cast();
    run.cluster.route = () => [run.random() * 0.2 * TIMEOUT];
    await run.pause(1);
    await run.cluster.members
      .get(leader)
      .election.resign()
      .catch(() => {});
    await run.pause(1);
  },
};

/** Without saved state these may lose the value. */
const FAULTS_WITH_SAVED_STATE = {
  async restartMany(run) {
    const names = await run.cast();
    for (const name of names.slice(0, run.pick([2, names.length]))) {
      run.restart(name);
      await run.pause(0.2);
    }
  },
};

const VOTER_CHANGES = {
  // The newcomer and another voter are cut off from the value, and one that has it leaves.
  async replaceVoter(run) {
    const [leader, leaving, lagging] = await run.cast();
    run.isolate(lagging);
    await run.cluster.publish(leader);
    run.publishing = run.random() < 0.5;
    run.isolate(lagging, run.addVoter());
    await run.pause(run.pick([0, 3]));
    run.removeVoter(leaving);
    await run.successor(leader);
  },

  async growAndShrink(run) {
    const names = await run.cast();
    for (let i = 0; i < 2; i++) {
      names.push(run.addVoter());
      await run.pause(0.3);
    }
    await run.recover();
    run.isolate(run.pick(names));
    for (let i = 0; i < 2; i++) {
      run.removeVoter(run.pick(run.cluster.voters));
      await run.pause(0.3);
    }
    await run.pause(4);
  },
};

/** Runs every fault that applies once. Returns the history, and the error if the cluster failed to recover. */
async function record({ seed, saves }) {
  const order = generator(seed);
  const faults = Object.values({
    ...FAULTS,
    ...(saves && FAULTS_WITH_SAVED_STATE),
    ...VOTER_CHANGES,
  })
    .map((fault) => ({ fault, rank: order() }))
    .sort((one, other) => one.rank - other.rank);
  const run = new Run({ seed, saves });
  const ticks = setInterval(() => run.tick(), TIMEOUT / 8);
  const { history } = run.cluster;
  let last = 'the start';
  try {
    await run.recover();
    for (const { fault } of faults) {
      if (!saves) await run.fillStores();
      const checked = history.length;
      last = fault.name;
      await fault(run);
      await run.recover();
      if (!saves && run.cluster.warnedOfLoss) {
        // A partition outlasted the claimant's patience, as on a machine that stalls. What was read before still counts.
        await run.cluster.close();
        const counts = ({ kind }, index) => index < checked || kind === 'publish';
        return { history: history.filter(counts), endedEarly: true };
      }
    }
    return { history };
  } catch (cause) {
    return { history, error: new Error(`no recovery after ${last}`, { cause }) };
  } finally {
    clearInterval(ticks);
    await run.cluster.close();
  }
}

module.exports = { record };
