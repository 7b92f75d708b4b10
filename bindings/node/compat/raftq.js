'use strict';
// Raftq, as the package raftq has it, over an election by the application's own network: its methods, its events and their
// wiring. It decides nothing about leadership: the election does. What the members say to one another travels as a text in
// each message, so that JSON carries it; the type of the message only tells what its sender is.

const { once } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');
const { Election } = require('../election/election.js');
const { InterrexError, configError } = require('../common/error.js');
const { asNumber, converted } = require('../common/settings.js');
const { EVENTS, Listeners, RECEIVED } = require('./raftq-listeners.js');
const { Nodes, checkNode, isNode, nameOf } = require('./raftq-nodes.js');
const { Storage, isNewer } = require('./raftq-storage.js');
const { bar, standingBy } = require('./standby.js');

const RaftRole = Object.freeze({
  CANDIDATE: 1,
  FOLLOWER: 2,
  LEADER: 3,
  1: 'CANDIDATE',
  2: 'FOLLOWER',
  3: 'LEADER',
});

const TIMES = ['heartbeat', 'minimumElectionTime', 'maximumElectionTime'];
const BEAT_MIN_MS = 10;

function check(options) {
  for (const key of TIMES) {
    const value = options?.[key];
    if (!(value > 0) || !Number.isFinite(value))
      throw configError(`${key} must be a number of milliseconds above 0, not ${value}`);
  }
  const { minimumElectionTime, maximumElectionTime } = options;
  if (minimumElectionTime > maximumElectionTime)
    throw configError('minimumElectionTime must not be above maximumElectionTime');
  for (const key of ['persist', 'restore']) {
    if (typeof options.persistAgent?.[key] !== 'function')
      throw configError(`persistAgent must have the method ${key}`);
  }
}

const PASSING = new Set(['TIMEOUT', 'UNREACHABLE', 'UNAVAILABLE']);

class Raftq {
  #options;
  #nodes = new Nodes();
  #listeners = new Listeners();
  #storage;
  #election = null;
  #role = RaftRole.FOLLOWER;
  #starting = null; // { done } of the last serviceStarted, until a crash or the end
  #pending = null; // { data } of the last replicateData, until it has an outcome
  #pause; // timer: a node that crashed takes part again when it fires
  #leaderless; // timer: runs from the moment at which no leader is known
  #isOverdue = false; // it has fired
  #oldLeader = null; // timer: runs while a leader of the old package is heard
  #destroyed = false;
  #ending; // promise of the first destroy()

  constructor(given) {
    const options = converted(given ?? {}, Object.fromEntries(TIMES.map((key) => [key, asNumber])));
    check(options);
    this.#options = options;
    this.#storage = new Storage(options.persistAgent, (message) => this.#log(message));
    this.destroy = this.destroy.bind(this); // raftq's is an arrow function, which programs pass around
  }

  // ---- what the application tells --------------------------------------------------------------

  async dispatch(type, message) {
    if (this.#destroyed && type !== 'replicateData') return;
    this.#listeners.check(type);
    const isOurs = RECEIVED.includes(type) && typeof message?.packet === 'string';
    const told = isOurs ? this.#withData(type, message) : message;
    await Promise.all([this.#handle(type, message), ...this.#listeners.call(type, told)]);
  }

  #handle(type, message) {
    if (RECEIVED.includes(type)) return this.#receive(type, message);
    switch (type) {
      case 'serviceStarted':
        return this.#start(message?.node);
      case 'serviceCrashed':
        return this.#crash(message?.reason);
      case 'ackNode':
        return this.#acknowledge(message);
      case 'replicateData':
        return this.#replicate(message);
    }
  }

  subscribe(type, listener) {
    return this.#listeners.add(type, listener);
  }

  clean(...types) {
    this.#listeners.remove(types.length > 0 ? types : EVENTS);
  }

  clear() {
    this.clean();
  }

  async destroy() {
    this.#destroyed = true;
    await (this.#ending ??= this.#halt());
    this.#election = null;
    // Data may still come, and is not dropped in silence.
    this.#listeners.remove(EVENTS.filter((type) => type !== 'log'));
  }

  // ---- what is known ---------------------------------------------------------------------------

  getNode() {
    return this.#nodes.self;
  }

  getFollowers() {
    return this.#nodes.others();
  }

  getLeader() {
    if (this.getRole() === RaftRole.LEADER) return this.getNode().id;
    const leader = this.#election?.leader;
    return leader && leader.id !== this.#election.id ? this.#nodes.named(leader.label).id : null;
  }

  getRole() {
    if (this.#election?.isLeader()) return RaftRole.LEADER;
    const isCandidate = this.#isOverdue && this.#election?.leader === null;
    return isCandidate ? RaftRole.CANDIDATE : RaftRole.FOLLOWER;
  }

  // A leader reads its own writes at once, or updates that build on getData() would undo each other.
  getData() {
    return (this.#pending ?? this.#storage.kept).data;
  }

  /** The election underneath, from `serviceStarted` on: fencing tokens, reasons, metrics. */
  get election() {
    return this.#election;
  }

  // ---- life ------------------------------------------------------------------------------------

  // Where a port is taken, some servers begin again as another node. The last word counts.
  #start(node) {
    checkNode('serviceStarted', node);
    const name = nameOf(node.id);
    const isSame = name === nameOf(this.getNode().id);
    this.#nodes.self = node;
    if (!isSame || this.#starting === null) {
      clearTimeout(this.#pause);
      const starting = {};
      this.#starting = starting;
      starting.done = this.#join(isSame, () => this.#starting === starting).catch((error) => {
        if (this.#starting === starting) this.#starting = null;
        throw error;
      });
    }
    return this.#starting.done;
  }

  async #join(isSame, isWanted) {
    if (!isSame) {
      const election = this.#election;
      this.#election = null;
      await election?.stop();
      this.#look();
    }
    if (isWanted()) await this.#storage.restore(this.getNode(), isWanted);
    if (!isWanted()) return;
    // After a crash it is the same election, whose voter remembers what it has promised.
    this.#election ??= this.#open();
    bar(this.#election, this.#oldLeader !== null);
    this.#election.start().catch(({ code, message }) => code === 'STOPPED' || this.#log(message));
    this.#look();
  }

  #open() {
    const { heartbeat, minimumElectionTime } = this.#options;
    const beat = Math.max(BEAT_MIN_MS, Math.round(heartbeat));
    const { term, index } = this.#storage.kept;
    const node = this.getNode();
    return new Election({
      name: 'raftq',
      url: `host:${this.#nodes.voters()}?self=${nameOf(node.id)}`,
      label: nameOf(node.id),
      meta: { term, index },
      heartbeat: beat,
      timeout: Math.max(3 * beat, Math.round(minimumElectionTime)),
      transport: { send: (to, bytes) => this.#send(to, bytes, node) },
    })
      .on('role', () => this.#look())
      .on('leader', () => this.#look())
      .on('elected', (leadership) => this.#elected(leadership))
      .on('value', ({ version, value }) =>
        this.#storage.keep(this.getNode(), { ...version, data: value }),
      )
      .on('warning', ({ message }) => this.#log(message))
      .on('error', ({ message }) => this.#log(message));
  }

  // In raftq a crash is an interruption: the node steps down, and stands again after an election time.
  async #crash(reason) {
    this.#log(`the service crashed: ${reason}`);
    const halted = this.#halt();
    if (isNode(this.getNode())) {
      const resume = () => this.#start(this.getNode()).catch(({ message }) => this.#log(message));
      this.#pause = setTimeout(resume, this.#options.minimumElectionTime).unref();
    }
    await halted;
  }

  // It persists without waiting for the others' answers, because the process may be about to end.
  async #halt() {
    this.#starting = null;
    clearTimeout(this.#pause);
    const stopped = this.#election?.stop();
    this.#look();
    await Promise.all([stopped, this.#storage.flush(this.getNode())]);
  }

  // ---- members ---------------------------------------------------------------------------------

  #acknowledge(node) {
    const before = this.#nodes.voters().join();
    this.#nodes.acknowledge(node);
    const voters = this.#nodes.voters();
    if (voters.join() !== before) this.#election?.setVoters(voters);
  }

  // ---- messages --------------------------------------------------------------------------------

  // An election that is being replaced still speaks as the node for which it was `opened`.
  #send(to, bytes, opened) {
    const node = opened.id === this.getNode().id ? this.getNode() : opened;
    const message = {
      destination: this.#nodes.named(to),
      node,
      timeout: this.#options.maximumElectionTime,
      term: this.#election?.term ?? 0,
      packet: Buffer.from(bytes).toString('base64'),
    };
    if (this.#role === RaftRole.LEADER) this.#tell('syncData', this.#withData('syncData', message));
    else if (this.#election?.leader) this.#tell('dataResponse', { ...message, success: true });
    else this.#tell('voteRequest', { ...message, candidate: node });
  }

  // The packets carry the data when it changes. Listeners find it in `data`, which JSON leaves out to spare the network.
  #withData(type, message) {
    if (type !== 'syncData' && type !== 'dataReceived') return message;
    const data = { value: this.getData(), enumerable: type === 'dataReceived', writable: true };
    return Object.defineProperty({ ...message }, 'data', data);
  }

  #receive(type, message) {
    const { node, packet } = message ?? {};
    if (type === 'dataReceived' && packet === undefined) return this.#heardOldLeader();
    if (!isNode(node) || typeof packet !== 'string') {
      this.#log(
        'a message came without node or packet: does the transport drop fields, or is an instance of raftq still running?',
      );
      return;
    }
    this.#nodes.heardFrom(node);
    this.#election?.receive(nameOf(node.id), Buffer.from(packet, 'base64'));
  }

  // Only an old leader counts. Old candidates get no votes from new nodes, so waiting for them could leave nobody to lead.
  #heardOldLeader() {
    if (this.#oldLeader !== null) return void this.#oldLeader.refresh();
    const set = (timer) => {
      this.#oldLeader = timer;
      if (this.#election) bar(this.#election, timer !== null);
      this.#look();
    };
    // The old nodes get an election time to miss their leader, and one to elect the next.
    set(setTimeout(() => set(null), 2 * this.#options.maximumElectionTime).unref());
    this.#log(
      standingBy("a leader's data came without packet: raftq leads, or the transport drops fields"),
    );
  }

  #tell(type, message) {
    for (const call of this.#listeners.call(type, message)) {
      call.catch((error) => {
        if (type !== 'log') this.#log(`a listener of ${type} failed: ${error}`);
      });
    }
  }

  #log(message) {
    this.#tell('log', { message });
  }

  // ---- roles -----------------------------------------------------------------------------------

  // As in raftq, a node calls itself a candidate once it has known no leader for an election time, and before it leads.
  #look() {
    if (this.#starting === null || this.#election?.leader !== null) {
      clearTimeout(this.#leaderless);
      this.#leaderless = undefined;
      this.#isOverdue = false;
    } else {
      this.#leaderless ??= setTimeout(() => {
        this.#isOverdue = true;
        this.#look();
      }, this.#options.minimumElectionTime).unref();
    }
    const role = this.getRole();
    if (role === this.#role) return;
    if (role === RaftRole.LEADER) this.#become(RaftRole.CANDIDATE);
    this.#become(role);
  }

  #become(role) {
    if (role === this.#role) return;
    this.#role = role;
    this.#log(`${this.getNode().id} is ${RaftRole[role].toLowerCase()}`);
    this.#tell('roleChanged', role);
  }

  // ---- data ------------------------------------------------------------------------------------

  async #replicate(data) {
    if (this.#destroyed || this.#election === null) {
      const why = this.#destroyed ? 'destroy() was called' : 'the service has not started';
      this.#log(`the data was not replicated: ${why}`);
      return;
    }
    const pending = { data };
    if (this.#election.isLeader()) this.#pending = pending;
    try {
      await this.#publish(this.#election, pending);
    } catch (error) {
      if (!(error instanceof InterrexError) || error.code === 'TOO_LARGE') throw error;
      this.#log(`the data was not replicated: ${error.message}`);
    } finally {
      if (this.#pending === pending) this.#pending = null;
    }
  }

  // raftq sends the data with every heartbeat, so a lost packet or a node that is joining must not lose it.
  async #publish(election, pending) {
    const { term } = election;
    for (;;) {
      try {
        return await election.publish(pending.data);
      } catch (error) {
        if (!PASSING.has(error.code)) throw error;
        await sleep(this.#options.heartbeat);
        const leads = election.isLeader() && election.term === term;
        if (!leads || this.#pending !== pending) throw error;
      }
    }
  }

  // Those that were acknowledged are about to come, and are not waited for longer than for a leader.
  async #acquainted(election) {
    const waiting = new AbortController();
    const timer = setTimeout(() => waiting.abort(), this.#options.maximumElectionTime);
    try {
      while (election.members().length <= this.getFollowers().length)
        await once(election, 'members', waiting);
    } catch {
      // It goes on with those that are here.
    }
    clearTimeout(timer);
  }

  // Where all began anew, whoever persisted the newest data has to say it again.
  async #elected(leadership) {
    const election = this.#election;
    if (election?.value !== null) return;
    await this.#acquainted(election);
    if (!leadership.check() || election.value !== null || this.#pending !== null) return;
    const { kept } = this.#storage;
    const newest = election
      .members()
      .reduce((best, one) => (isNewer(one.meta ?? {}, best.meta) ? one : best), {
        id: election.id,
        meta: kept,
      });
    try {
      if (newest.id !== election.id) await election.transfer(newest.id);
      else if (kept.term > 0) await election.publish(kept.data);
    } catch (error) {
      this.#log(`the earlier data was not replicated: ${error.message}`);
    }
  }
}

module.exports = { Raftq, RaftRole, default: Raftq };
Object.defineProperty(module.exports, '__esModule', { value: true });
