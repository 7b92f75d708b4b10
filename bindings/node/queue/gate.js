'use strict';
// Who may add to a queue: the leader of an election, under the token it had when the call began. What is decided here
// holds for every kind of queue; how a queue reaches its store, its own file knows. All views that an election has of a
// queue share one gate.

const { AsyncLocalStorage } = require('node:async_hooks');
const { argumentError } = require('../common/arguments.js');
const {
  SOURCE,
  WRITE,
  noteAwareness,
  progressOfCaller,
  isRevoked,
  writerOf,
} = require('../supervision/current.js');
const { InterrexError, configError, tell } = require('../common/error.js');
const fences = require('../fence/redis.js');
const { print } = require('../fence/token.js');
const { sameToken } = require('../election/leadership.js');
const { IS_UNUSED } = require('../election/life.js');
const { shown } = require('../common/values.js');
const { Ahead } = require('./ahead.js');
const { withAdvice } = require('./advice.js');
const { GROUP, declareWhileOpen } = require('./declared.js');
const { isServerFault } = require('./faults.js');
const { healthOf } = require('./health.js');
const { Outcomes } = require('./outcomes.js');
const { checkPrefix, registerNames } = require('./register.js');

/** @import { Store } from './gate-types.js' */
/** @import { Jobs } from './outcomes.js' */

const leaderships = new AsyncLocalStorage(); // the one that during() was given
const calls = new AsyncLocalStorage(); // the adding call under way: { gate, token, others, jobs, sent, isKept }
// Where a view has its gate. Nest hands out proxies of what it provides, so a view is not known by its identity.
const GATE = Symbol('interrex:gate');

const TOO_EARLY =
  'the election has not started. Add them once elected: in election.poll() or election.lead(), or in Nest in a ' +
  '@LeaderPoll or @WhileLeader method instead of a startup hook';

/** A script that does nothing, which is what stands behind the fence when a leader claims a queue. */
const CLAIM = 'interrex:claim';
/** @type {[string, { lua: string, numberOfKeys: number }]} */
const CLAIMING = [CLAIM, { lua: 'return 1', numberOfKeys: 1 }];

/** @param {string} prefix @param {() => any} client @returns {Store} */
function onRedis(prefix, client) {
  const raise = async (key) => {
    const it = await client();
    await (it.runCommand ? it.runCommand(CLAIM, [key]) : it[CLAIM](key));
  };
  return { prefix, client, raise };
}

function noteProgress(writer) {
  progressOfCaller()(WRITE);
  writer?.progress?.(WRITE);
}

const hasJobs = (added) => (Array.isArray(added) ? added.length > 0 : added != null);

class Gate {
  #election;
  #store;
  #ahead;
  #health;
  #queue;
  #hasWarned = false;
  #writing = new Map(); // by the id or name of a schedule, the last call that writes it

  /** @param {any} election @param {Store} store */
  constructor(election, store) {
    this.#election = election;
    this.#store = store;
    this.#health = healthOf(election);
    this.outcomes = new Outcomes(election);
    this.#ahead = new Ahead(election, store.client ? 'that key' : 'its row in interrex_fences');
    this.name = election.toJSON().name;
    this.prefix = store.prefix;
    this.resource = registerNames(store, this.name, election);
    if (store.client) checkPrefix(store.prefix, election);
    if (store.client) fences.key(this.resource()); // throws where there can be no register
  }

  isOf(election) {
    return this.#election === election;
  }

  /** Has this member report adds to the queue that keep failing, and declares the queue as its work. */
  watch(queue) {
    this.#queue = queue;
    const election = this.#election;
    const isClosed = () => Boolean(queue.closing);
    // A partition's owner fences its queue only once it owns the partition.
    if (!election[GROUP]) declareWhileOpen(election, isClosed);
  }

  /** A transaction stops no other client of PostgreSQL. */
  warnOfLargeBulk = (warning) => {
    if (this.#store.client && !this.#hasWarned) tell(this.#election, 'warning', warning);
    this.#hasWarned = true;
  };

  /** A flow counts for the queue of its root, and a bulk of flows for that of its first. @param {any} [flow] */
  queueName(flow) {
    return String(this.#queue.name ?? flow?.queueName ?? 'flows');
  }

  /** The leadership that during() was given, or that of the caller's handler. */
  writer() {
    return writerOf(this.#election[SOURCE], leaderships.getStore());
  }

  /** @param {any} [leadership] - the one that the add has to belong to, if any */
  token(leadership = this.writer()) {
    const { token } = this.#election;
    const isCurrent = () => sameToken(token, leadership.token) && !isRevoked(leadership);
    if (token !== null && (!leadership || isCurrent())) return token;
    noteAwareness();
    const isEarly = this.#election[IS_UNUSED] && !this.#election[GROUP];
    const story = leadership
      ? `its leadership of term ${leadership.term} is over, or belongs to another election`
      : isEarly
        ? TOO_EARLY
        : 'it is not the leader';
    throw new InterrexError(
      `this member of the election "${this.name}" cannot add jobs: ${story}`,
      'NOT_LEADER',
    );
  }

  /** For the client: the token under which something is added whose first key that is, its resource, and any others. */
  stands(key) {
    const call = calls.getStore();
    const resource = this.resource(key);
    if (call?.gate !== this) return { resource, token: print(this.token()) };
    call.sent = true;
    return { resource, token: print(call.token), others: call.others, jobs: call.jobs };
  }

  /** True within an adding call that has sent nothing past the fence yet. */
  get awaitsWrite() {
    const call = calls.getStore();
    return call?.gate === this && !call.sent;
  }

  /** For a mock: checks and counts the call as an add, and changes nothing about it. */
  async pass(add) {
    const writer = this.writer();
    this.token(writer);
    const added = await add();
    noteProgress(writer);
    return added;
  }

  /**
   * Runs an adding call under this token, and counts it as progress of its writer and for the queue's health.
   *
   * @param {any} token @param {any} writer @param {() => Promise<any>} add @param {Jobs} [jobs] - none for a claim
   * @param {string[]} [others] - the resources of all flows
   */
  async add(token, writer, add, jobs, others) {
    const name = jobs?.queue ?? this.queueName();
    const observed = this.#health.began(name, this.#queue, token);
    const call = {
      gate: this,
      token,
      others,
      jobs,
      sent: false,
      isKept: false,
    };
    try {
      const added = await calls.run(call, add);
      if (hasJobs(added) && !call.sent)
        throw configError('this queue adds jobs in an unsupported way: a job was added unfenced');
      this.#health.ended(observed, hasJobs(added));
      if (added !== undefined && !call.isKept) noteProgress(writer);
      if (jobs && hasJobs(added) && !call.isKept) this.outcomes.added(jobs);
      return added;
    } catch (error) {
      void this.#ahead.look(error, token);
      withAdvice(error);
      if (isServerFault(error)) this.#health.failed(observed, error);
      else this.#health.ended(observed, false);
      throw jobs ? this.outcomes.refused(jobs, error) : error;
    } finally {
      call.gate = null; // timers and sockets that the call has begun keep its context
    }
  }

  /** Writes a schedule unless `kept` finds it unchanged. @param {() => Promise<any>} kept @param {() => Promise<any>} add @param {Jobs} jobs */
  schedule(token, writer, id, kept, add, jobs) {
    const write = async () => {
      // A deposed leader is refused even if it would change nothing, and cannot change what is read next.
      await this.#raise();
      const job = await kept();
      Object.assign(calls.getStore(), job ? { isKept: true } : { sent: false });
      return job ?? add();
    };
    return this.#inTurn(id, () => this.add(token, writer, write, jobs));
  }

  /** Of overlapping calls for one schedule the last one counts, as on a plain queue, although each reads first. */
  async #inTurn(id, write) {
    const turn = this.#writing.get(id)?.then(write, write) ?? write();
    this.#writing.set(id, turn);
    try {
      return await turn;
    } finally {
      if (this.#writing.get(id) === turn) this.#writing.delete(id);
    }
  }

  /** Raises the register to this leadership's token. */
  async claim() {
    const token = this.token();
    if (this.#queue) await this.add(token, undefined, () => this.#raise());
  }

  async #raise() {
    const { client, prefix } = this.#store;
    await this.#store.raise((client && this.#queue.toKey?.('meta')) ?? prefix);
  }
}

function known(queue) {
  const gate = queue?.[GATE];
  if (!(gate instanceof Gate))
    throw configError('this queue is not fenced: use the view that election.fence(queue) returns');
  return gate;
}

/**
 * Keeps out whatever an earlier leader still has under way, from now on: for a new leader that looks what is there
 * before it adds.
 */
async function claim(queue) {
  await known(queue).claim();
}

/** What the queue's register is called by, for scripts of one's own behind the same fence. */
function resourceOf(queue) {
  return known(queue).resource(queue.toKey?.('meta'));
}

/** Adds within `work` belong to this leadership, and are refused once it is over, even if this member leads again. */
function during(leadership, work) {
  if (typeof leadership?.check !== 'function' || !leadership.token)
    throw argumentError(`during() takes a leadership first, not ${shown(leadership)}`);
  return leaderships.run(leadership, work);
}

/** Under which leadership a job was added: { election, term, incarnation }; null for one that no leader did. */
function origin(job) {
  return job.opts?.interrex ?? null;
}

module.exports = { CLAIMING, GATE, Gate, claim, during, onRedis, origin, resourceOf };
