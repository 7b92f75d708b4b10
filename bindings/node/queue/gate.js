'use strict';
// Who may add to a queue: the leader of an election, under the token it had when the call began. What is decided here
// holds for every kind of queue; how a queue reaches its store, its own file knows.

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
const { asNumber } = require('../common/settings.js');
const { refuseUnknown, shown } = require('../common/values.js');
const { Ahead } = require('./ahead.js');
const { Bulks } = require('./bulk.js');
const { withClusterAdvice } = require('./cluster.js');
const { declareWhileOpen } = require('./declared.js');
const { isServerFault } = require('./faults.js');
const { healthOf } = require('./health.js');
const { methodOf } = require('./overlay.js');
const { GROUP, watchPrefix } = require('./prefixes.js');
const { NAMESPACE, registerNames } = require('./register.js');

/** @import { Methods, Store } from './gate-types.js' */

const leaderships = new AsyncLocalStorage(); // the one that during() was given
const calls = new AsyncLocalStorage(); // the adding call under way: { gate, token, sent, over }
// Where a view has its gate. Nest hands out proxies of what it provides, so a view is not known by its identity.
const GATE = Symbol('interrex:gate');
const watched = new WeakMap(); // by queue: the elections that know of it, whatever the number of its views

const TOO_EARLY =
  'the election has not started. Add them once elected: in election.lead() or election.poll(), or in Nest in an ' +
  '@OnElected, @WhileLeader or @LeaderPoll method instead of a startup hook';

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

/** A flow producer has no name, so its flows count for the queue of the first root. */
const nameOf = (queue, given) => queue.name ?? (given?.[0] ?? given)?.queueName ?? 'flows';

class Gate {
  #election;
  #store;
  #slot;
  #ahead;
  #bulks;
  #health;
  #queue;
  #writing = new Map(); // by the id or name of a schedule, the last call that writes it

  /** @param {any} election @param {any} options @param {Store} store */
  constructor(election, options, store) {
    refuseUnknown(options ?? {}, ['slot', 'chunk'], '');
    const slot = options?.slot ?? undefined;
    if (slot !== undefined && typeof slot !== 'function')
      throw configError(`slot is ${shown(slot)}: it must be a function of name and data`);
    this.#election = election;
    this.#store = store;
    this.#slot = slot;
    this.#health = healthOf(election);
    this.#ahead = new Ahead(election, store.client ? 'that key' : 'its row in interrex_fences');
    // A transaction stops no other client of PostgreSQL.
    const warn = (warning) => store.client && tell(election, 'warning', warning);
    this.#bulks = new Bulks(asNumber(options?.chunk), warn);
    this.name = election.toJSON().name;
    this.resource = registerNames(store, this.name, election[NAMESPACE]);
    if (store.client) fences.key(this.resource()); // throws where there can be no register
  }

  isOf(election) {
    return this.#election === election;
  }

  get chunk() {
    return this.#bulks.chunk;
  }

  /** Has this member warned if the leader has no fenced queue, or has them elsewhere. */
  #watch(queue) {
    const election = this.#election;
    const elections = watched.get(queue) ?? new WeakSet();
    if (elections.has(election)) return;
    watched.set(queue, elections.add(election));
    const { prefix, client } = this.#store;
    const isClosed = () => Boolean(queue.closing);
    if (client) watchPrefix(election, { prefix, client, isClosed });
    // A partition's owner fences its queue only once it owns the partition.
    if (!election[GROUP]) declareWhileOpen(election, isClosed);
  }

  /** The leadership that during() was given, or that of the caller's handler. */
  #writer() {
    return writerOf(this.#election[SOURCE], leaderships.getStore());
  }

  /** `leadership` is the one that the add has to belong to, if any. */
  #token(leadership = this.#writer()) {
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

  /** For the client: the resource and the token under which something is added whose first key that is. */
  stands(key) {
    const call = calls.getStore();
    const isOurs = call?.gate === this && !call.over;
    if (isOurs) call.sent = true;
    return { resource: this.resource(key), token: print(isOurs ? call.token : this.#token()) };
  }

  /** True within an adding call that has sent nothing past the fence yet. */
  get awaitsWrite() {
    const call = calls.getStore();
    return call?.gate === this && !call.over && !call.sent;
  }

  /** For a mock: checks and counts the call as an add, and changes nothing about it. */
  async pass(add) {
    const writer = this.#writer();
    this.#token(writer);
    const added = await add();
    noteProgress(writer);
    return added;
  }

  /**
   * Gives the view the queue's methods that add, fenced: `methods` has, by name, how their arguments are signed. `self` is
   * what they are called on. `schedules(name, args)` gives, for a call that writes a schedule, a function that finds its job
   * if it is unchanged.
   *
   * @param {any} view @param {any} queue @param {Methods} methods @param {{ self?: any, schedules?: Function }} [how]
   */
  guard(view, queue, methods, { self = view, schedules } = {}) {
    this.#queue = queue;
    for (const [name, signed] of Object.entries(methods)) {
      const add = methodOf(queue, name);
      const value = async (...args) => {
        const writer = this.#writer();
        const send = async (token, given) => {
          const added = await this.#run(token, (sign) => add.apply(self, signed(sign, given)));
          noteProgress(writer);
          return added;
        };
        if (name === 'addBulk') {
          let token; // all chunks belong to the leadership of the first
          return this.#bulks.add(args[0], (part) => {
            token = this.#token(writer ?? (token && { token, term: token.term }));
            return this.#observe(token, part, () => send(token, [part, ...args.slice(1)]));
          });
        }
        const token = this.#token(writer);
        const kept = schedules?.(name, args);
        if (!kept) return this.#observe(token, args[0], () => send(token, args));
        signed((...job) => this.#signed(null, ...job), args); // bad input is refused before anything is sent
        const write = async () => {
          // A deposed leader is refused even if it would change nothing, and cannot change what is read next.
          await this.#run(token, () => this.#raise(view));
          return (await kept()) ?? send(token, args);
        };
        return this.#inTurn(args[0], () => this.#observe(token, null, write));
      };
      Object.defineProperty(view, name, { value, writable: true, configurable: true });
    }
    Object.defineProperty(view, GATE, { value: this });
    this.#watch(queue);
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

  /** Counts a call for the queue's health. It has succeeded if it returns jobs. */
  async #observe(token, given, work) {
    const add = this.#health.began(nameOf(this.#queue, given), this.#queue, token);
    try {
      const added = await work();
      this.#health.ended(add, hasJobs(added));
      return added;
    } catch (error) {
      if (isServerFault(error)) this.#health.failed(add, error);
      else this.#health.ended(add, false);
      throw error;
    }
  }

  /** Runs an adding call under this token. */
  async #run(token, add) {
    const call = { gate: this, token, sent: false, over: false };
    const origin = { election: this.name, term: token.term, incarnation: token.incarnation };
    try {
      const added = await calls.run(call, () => add((...job) => this.#signed(origin, ...job)));
      if (hasJobs(added) && !call.sent)
        throw configError('this queue adds jobs in an unsupported way: a job was added unfenced');
      return added;
    } catch (error) {
      void this.#ahead.look(error, token);
      throw withClusterAdvice(error);
    } finally {
      call.over = true;
    }
  }

  /** The options of a job, with its origin, and with the id of its slot where it has one. */
  #signed(origin, name, data, opts, isRepeated = opts?.repeat !== undefined) {
    if (['function', 'symbol', 'bigint'].includes(typeof data))
      throw argumentError(
        `the data of the job ${shown(name)} is ${shown(data)}: it cannot be serialized as JSON`,
      );
    const signed = { ...opts, interrex: origin };
    const slot = isRepeated || signed.jobId !== undefined ? undefined : this.#slot?.(name, data);
    if (slot == null) return signed;
    // Whatever else there is reads alike for different things, whose jobs would be taken for one.
    if (slot === '' || (typeof slot !== 'string' && !Number.isFinite(slot)))
      throw argumentError(
        `the slot of the job ${shown(name)} is ${shown(slot)}: it must be a number or a non-empty string`,
      );
    signed.jobId = [this.name, slot].map(encodeURIComponent).join('-');
    return signed;
  }

  /** Raises the register to this leadership's token. */
  async claim(queue) {
    const raise = async () => {
      await this.#store.client?.();
      await this.#run(this.#token(), () => this.#raise(queue));
    };
    const { token } = this.#election;
    await (token && this.#queue ? this.#observe(token, null, raise) : raise());
  }

  async #raise(queue) {
    await this.#store.raise((this.#store.client && queue.toKey?.('meta')) ?? this.#store.prefix);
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
  await known(queue).claim(queue);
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
