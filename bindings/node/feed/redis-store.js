'use strict';
// Sends a feed's jobs and position as one call of core/fence/feed.lua. The queue's own addBulk builds each job, with its
// defaults and checks, on a client that only records the calls. The queue itself is left as it is.

const { createHash, randomUUID } = require('node:crypto');
const { setImmediate: nextTurn } = require('node:timers/promises');
const { refusal } = require('../common/arguments.js');
const { defineCommand } = require('../common/define-command.js');
const { configError, hasCode } = require('../common/error.js');
const { bindSocketTimeout } = require('../common/socket-timeout.js');
const fences = require('../fence/redis.js');
const { withTexts } = require('../fence/texts.js');
const tokens = require('../fence/token.js');
const { withAdvice } = require('../queue/advice.js');
const { addersOf } = require('../queue/one-script.js');
const { pack } = require('../queue/pack.js');
const { counterOf, unmetered } = require('./meter.js');
const { Connection } = require('./connection.js');

/** @import { Token } from '../index.js' */
/** @import { Entry, Library, Store, Stored } from './store-types.js' */
/** @import { FeedJob } from './types.js' */
/** @typedef {{ script: string, args: any[] }} Call */

const texts = withTexts({}, { lua: 'feed' });
/** The recording only inherits from the queue, so it lacks such members. */
const PRIVATE_MEMBER = /^TypeError: (Cannot .*private|Receiver must be an instance)/;

/** @implements {Store} */
class RedisStore {
  #library;
  #election;
  #keys;
  #register;
  #checksWorkers;
  #addBulk;
  #queue;
  #isProbed = false;
  /** @type {Connection | undefined} Kept, so that a live event is sent without awaiting the client. */
  #connection;
  /** @type {WeakMap<object, Map<string, string>>} The commands that are defined on each client, by their parts. */
  #commands = new WeakMap();

  /**
   * @param {any} queue @param {Library} library @param {string} name @param {string} election
   * @param {{ checksWorkers?: boolean, suffix?: string }} [settings] - `suffix` ends the register's name
   */
  constructor(queue, library, name, election, { checksWorkers = false, suffix = '' } = {}) {
    this.#checksWorkers = checksWorkers;
    this.#library = library;
    this.#election = election;
    /** @type {string} Under the queue's prefix, and so in its slot of a cluster. */
    this.key = queue.toKey(`interrex:feed:${encodeURIComponent(name)}:position`);
    this.#keys = [this.key, ...['wait', 'paused', 'prioritized'].map((it) => queue.toKey(it))];
    // The terms of different elections cannot be compared, so each has its own register.
    this.#register = `${this.key}:fence:${encodeURIComponent(election)}${suffix}`;
    // The prototype's, because the queue may be a view, whose own method is fenced.
    const recording = library.withClient(this.#recorder());
    this.#addBulk = Object.getPrototypeOf(queue).addBulk.bind(unmetered(recording));
    this.#queue = queue;
    Promise.resolve(library.client()).then(bindSocketTimeout, () => {}); // the queue reports its failure
  }

  /** Each call comes back as the id of its job, so overlapping bulks cannot be confused. */
  #recorder() {
    const onExec = () => (this.#isProbed = true);
    class Recording {
      /** @type {[null, Call][]} */
      results = [];
      /** @param {string} script @param {any[]} args */
      runCommand(script, args) {
        this.results.push([null, { script, args }]);
      }
      exec() {
        onExec();
        return this.results;
      }
    }
    for (const script of this.#library.scripts.keys()) {
      /** @this {Recording} @param {any[]} args */
      const call = function (args) {
        this.runCommand(script, args);
      };
      Reflect.set(Recording.prototype, script, call);
    }
    return { pipeline: () => new Recording(), multi: () => new Recording() };
  }

  /** For the start. A subclass's addBulk may wait for Redis or fail for now, and prepare() then tries again. */
  async check() {
    await Promise.race([this.#probe(), nextTurn()]).catch((error) => {
      if (hasCode(error, 'CONFIG')) throw error;
    });
  }

  /** An empty bulk shows, at no risk, that nothing passes the recording. */
  async #probe() {
    try {
      await this.#addBulk([]);
    } catch (error) {
      if (!PRIVATE_MEMBER.test(String(error))) throw error;
      this.#isProbed = false;
      throw this.#unsupported(', with a #private member of its class or subclass');
    }
    if (!this.#isProbed) throw this.#unsupported();
  }

  #unsupported(how = '') {
    return configError(
      `this version of the queue adds jobs in an unsupported way${how}. ${this.#library.advice()}`,
    );
  }

  /** @param {string} position @param {readonly FeedJob[]} jobs @param {Token} token */
  async prepare(position, jobs, { term, incarnation }) {
    if (!this.#isProbed) await this.#probe();
    const interrex = { election: this.#election, term, incarnation };
    const signed = jobs.map(({ name, data, opts }) => {
      if (name === undefined && this.#library.needsNames)
        throw refusal("a job's name", name, 'a string', '');
      return { name, data, opts: { ...opts, interrex } };
    });
    const built = signed.length > 0 ? await this.#addBulk(signed) : [];
    /** @type {Entry} */
    const entry = { position, jobs: [], bytes: 0, count: counterOf(this.#queue, built) };
    for (const { id: call } of built) {
      if (!this.#library.scripts.has(call?.script)) throw this.#unsupported();
      entry.jobs.push(call);
      for (const argument of call.args) entry.bytes += argument?.length ?? 0;
    }
    if (entry.jobs.length !== jobs.length) throw this.#unsupported();
    return entry;
  }

  /** @param {Token} [token] */
  read(token) {
    return this.#send(['read'], token);
  }

  /** @type {Store['create']} */
  create(token, now) {
    return this.#send(['create', this.#election, randomUUID(), now], token);
  }

  /** @type {Store['seek']} */
  seek(position, expected, known, from) {
    const counts = [known?.seeks ?? 0, known?.events ?? 0];
    const words = ['seek', this.#election, randomUUID(), position, expected, ...counts];
    if (from !== undefined) words.push(from);
    return this.#send(words, undefined, [], [...this.#keys, this.#register]);
  }

  /** @type {Store['stop']} */
  stop(reason, expected, token) {
    return this.#send(['stop', this.#election, randomUUID(), reason, expected], token);
  }

  unfence() {
    return this.#send(['unfence'], undefined, [], [...this.#keys, this.#register]);
  }

  release() {
    this.#connection?.release();
  }

  async age() {
    return 1000 * Number(await this.#evaluate(['age']));
  }

  /** @type {Store['checkpoints']} */
  checkpoints(extent) {
    return this.#evaluate(['checkpoints', extent]);
  }

  /** @type {Store['write']} */
  write({ entries, digest, stop }, stamp, expected, token) {
    /** @type {unknown[][]} */
    const lists = [];
    /** @type {string[]} */
    const adders = [];
    const keys = [...this.#keys];
    for (const { position, jobs, isStart, checkpoints = '' } of entries) {
      lists.push([position, checkpoints, isStart ? -1 : jobs.length]);
      for (const { script, args } of /** @type {Call[]} */ (jobs)) {
        const keyCount = this.#library.scripts.get(script)?.numberOfKeys ?? 0;
        if (!adders.includes(script)) {
          adders.push(script);
          keys.push(...args.slice(0, keyCount)); // a script's keys depend only on the queue
        }
        lists.push([...args.slice(keyCount), adders.indexOf(script) + 1]);
      }
    }
    const words = ['write', this.#election, stamp, expected, digest, stop, pack(lists)];
    return this.#send(words, token, adders, keys);
  }

  /** @param {[words: unknown[], token?: Token | undefined, adders?: string[], keys?: string[]]} call @returns {Promise<Stored>} */
  async #send(...call) {
    const [waiting, stamp, position, election, seek, refused, cause, events, ...rest] =
      await this.#evaluate(...call);
    const [digest, stop, starts, untakenAt, createdAt] = rest;
    const counts = { waiting: Number(waiting), seek: Number(seek), events: Number(events) };
    return {
      stamp,
      position,
      election,
      refused,
      cause,
      digest,
      stop,
      ...counts,
      starts: Number(starts),
      untakenAt: Number(untakenAt) || null,
      createdAt: Number(createdAt) || null,
    };
  }

  /** @param {unknown[]} words @param {Token} [token] @param {string[]} adders */
  async #evaluate(words, token, adders = [], keys = this.#keys) {
    if (!this.#connection) {
      const client = await this.#library.client();
      this.#connection ??= new Connection(client);
    }
    if (token && this.#checksWorkers) words[0] = `${words[0]} ${Date.now()}`;
    const args = token
      ? [...keys, this.#register, ...words, tokens.print(token)]
      : [...keys, ...words];
    try {
      return await this.#connection.send((client) => {
        const command = this.#command(client, adders, keys.length, token !== undefined);
        return client.runCommand ? client.runCommand(command, args) : client[command](args);
      });
    } catch (error) {
      // ioredis attaches the command, and a log would then show the data of every job.
      Reflect.deleteProperty(Object(error), 'command');
      throw tokens.refusal(withAdvice(error));
    }
  }

  /** @param {any} client @param {string[]} adders @param {number} keyCount @param {boolean} isFenced */
  #command(client, adders, keyCount, isFenced) {
    const parts = `${isFenced} ${keyCount} ${adders}`;
    const known = this.#commands.get(client)?.get(parts);
    if (known) return known;
    const { scripts } = this.#library;
    const text = addersOf(adders.flatMap((name) => scripts.get(name) ?? [])) + texts.lua;
    const lua = isFenced ? fences.before(text) : text;
    const command = `interrex:feed:${keyCount}:${createHash('sha1').update(lua).digest('hex')}`;
    defineCommand(client, command, { lua, numberOfKeys: keyCount + Number(isFenced) });
    this.#commands.set(client, (this.#commands.get(client) ?? new Map()).set(parts, command));
    return command;
  }
}

module.exports = { RedisStore };
