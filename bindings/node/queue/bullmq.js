'use strict';
// Fenced queues of BullMQ 5 and 6: how its classes reach Redis, and which of its scripts add. BullMQ defines its scripts on
// the client that a RedisConnection gives out, and calls them by their names there; so that client is what is exchanged.
// postgres.js does the like for PostgreSQL. Where a version does otherwise, fence() throws: nothing is ever added past the fence.

const { versionAdvice } = require('../common/borrowed.js');
const { configError } = require('../common/error.js');
const { guardOf } = require('./bypass.js');
const { fence: fenceClient } = require('./client.js');
const { CLAIMING, Gate, onRedis } = require('./gate.js');
const { overlay } = require('./overlay.js');
const { PostgresFence, isPostgres } = require('./postgres.js');
const { MAY_CREATE } = require('./postgres-database.js');
const { keptRepeatable, keptScheduler } = require('./schedule.js');

/** @import { Fenced, Methods, Sign } from './gate-types.js' */

// Those that any version has to have.
const ADDING = [
  'addStandardJob',
  'addDelayedJob',
  'addPrioritizedJob',
  'addParentJob',
  'addJobScheduler',
];
// Whatever begins so adds, in versions to come too; a log is no job.
const ADDS = /^(add(?!Log\b)|updateJobScheduler|updateRepeatableJob)/;

/** @param {string} why @param {any} [connection] */
function unknown(why, connection) {
  const advice = connection ? `. ${versionAdvice('bullmq', connection.packageVersion)}` : '';
  return configError(
    `the queue can't be fenced: ${why}. Fencing supports BullMQ 5 and 6 on Redis, and 6 on PostgreSQL${advice}`,
  );
}

/** The adding scripts of the very copy of BullMQ that the connection is of: name -> { lua, numberOfKeys }. @param {any} connection */
function scriptsOf(connection) {
  const scripts = new Map([CLAIMING]);
  /** @param {string} name @param {any} definition */
  const defineCommand = (name, definition) => ADDS.test(name) && scripts.set(name, definition);
  connection.loadCommands.call({ _client: { defineCommand } }, connection.packageVersion);
  for (const name of ADDING) {
    const { lua, numberOfKeys = 0 } = scripts.get(`${name}:${connection.packageVersion}`) ?? {};
    if (typeof lua !== 'string' || !(numberOfKeys > 0))
      throw unknown(`it has no script ${name}`, connection);
  }
  return scripts;
}

/** From now on whoever asks this part of a view for its client gets the fenced one. @param {any} part @param {Gate} gate */
function exchange(part, gate) {
  const { connection } = part;
  if (
    typeof connection?.loadCommands !== 'function' ||
    typeof connection.client?.then !== 'function'
  )
    throw unknown('it has no BullMQ connection to Redis', connection);
  const scripts = scriptsOf(connection);
  const stands = (/** @type {string} */ key) => gate.stands(key);
  const client = connection.client.then((/** @type {any} */ it) =>
    fenceClient(it, scripts, stands),
  );
  client.catch(() => {}); // told by the queue, and to whoever adds
  Object.defineProperty(connection, 'client', { get: () => client, configurable: true });
  remakeScripts(part);
}

/** The scripts of BullMQ 5 keep the client that was there when they were made. @param {any} part */
function remakeScripts(part) {
  if (!part.scripts) return part;
  const makeScripts = part.createScripts ?? part.setScripts;
  if (typeof makeScripts !== 'function')
    throw unknown('its scripts cannot be redefined', part.connection);
  makeScripts.call(part);
  return part;
}

/** @type {Methods} */
const QUEUE = {
  add: (sign, [name, data, opts]) => [name, data, sign(name, data, opts)],
  addBulk: (sign, [jobs]) => [
    jobs.map((/** @type {any} */ job) => ({ ...job, opts: sign(job.name, job.data, job.opts) })),
  ],
  upsertJobScheduler: (sign, [id, repeat, template]) => [
    id,
    repeat,
    { ...template, opts: sign(template?.name ?? id, template?.data, template?.opts, true) },
  ],
};

/**
 * BullMQ 6 has no repeatable jobs.
 *
 * @type {NonNullable<Fenced['scheduleOf']>}
 */
const scheduleOf = (queue, method, args) => {
  if (method === 'upsertJobScheduler') return () => keptScheduler(queue, args);
  if (args[2]?.repeat && 'repeat' in queue) return () => keptRepeatable(queue, args);
  return undefined;
};

/** @param {Sign} sign @param {{ name: string, data: unknown, opts: object, children?: any[] }} flow @returns {object} */
const signedFlow = (sign, flow) => ({
  ...flow,
  opts: sign(flow.name, flow.data, flow.opts),
  ...(flow.children && { children: flow.children.map((child) => signedFlow(sign, child)) }),
});
/** @type {Methods} */
const FLOW_PRODUCER = {
  add: (sign, [flow, ...rest]) => [signedFlow(sign, flow), ...rest],
  addBulk: (sign, [flows, ...rest]) => [
    flows.map((/** @type {any} */ flow) => signedFlow(sign, flow)),
    ...rest,
  ],
};

/** @param {any} base @param {any} election */
function gateOnRedis(base, election) {
  const main = base.backend ?? base;
  const store = onRedis(base.opts?.prefix ?? 'bull', () => main.connection.client);
  const gate = new Gate(election, store);
  exchange(main, gate);
  return gate;
}

/** @param {any} base @param {any} election @param {any} queue */
function gateOnPostgres({ backend }, election, queue) {
  const store = new PostgresFence(queue.backend, () => gate, election[MAY_CREATE]);
  /** @type {Gate} */
  const gate = new Gate(election, store);
  Object.defineProperties(backend, Object.getOwnPropertyDescriptors(store.methods(backend)));
  return gate;
}

/** Each queue of a flow may have another register, and a successor may have raised any of them. @param {Gate} gate */
const flowsBehind = (gate) => (/** @type {any} */ flows) => {
  /** @type {Set<string>} */
  const others = new Set();
  const visit = (/** @type {any} */ nodes) => {
    for (const node of Array.isArray(nodes) ? nodes : []) {
      const prefix = node?.prefix || gate.prefix;
      others.add(gate.resource(`${prefix}:${node?.queueName}`, prefix));
      visit(node?.children);
    }
  };
  visit(flows);
  return [...others];
};

/** A mock, even an automatic one, lacks this data. @param {any} queue */
const recognizes = (queue) =>
  isPostgres(queue.backend) ||
  typeof (queue.backend ?? queue).connection?.packageVersion === 'string';

/** An overlay of each part that fencing changes, and of each that keeps a client. @param {any} queue @param {() => boolean} isAdding */
function overlayOf(queue, isAdding) {
  const { backend } = queue;
  const guard = guardOf(isAdding);
  if (isPostgres(backend)) {
    const ready = (/** @type {any} */ part) => ({ waitUntilReady: () => part.waitUntilReady() });
    const connection = overlay(backend.connection, ready(backend.connection), guard);
    return overlay(queue, { backend: overlay(backend, { connection, ...ready(backend) }, guard) });
  }
  const connection = overlay((backend ?? queue).connection, {}, guard);
  if (backend) {
    const inner = overlay(backend.queue, {}, guard);
    Object.defineProperty(inner, 'client', { get: () => connection.client });
    return overlay(queue, { backend: overlay(backend, { connection, queue: inner }, guard) });
  }
  const queues = queue.queues instanceof Map && { queues: new Map() };
  return overlay(queue, { ...queues, connection, scripts: queue.scripts });
}

/**
 * Puts the queue's own schedulers on the fenced parts. New ones would listen to the shared connection for as long as it is open.
 *
 * @param {any} base @param {any} queue
 */
function shareSchedulers(base, queue) {
  const { backend, connection } = base;
  const fenced = (/** @type {any} */ it) =>
    backend
      ? overlay(it, { backend })
      : remakeScripts(overlay(it, { connection, scripts: it.scripts }));
  for (const name of ['jobScheduler', 'repeat'])
    if (name in queue) Object.defineProperty(base, name, { get: () => queue[name].then(fenced) });
}

/** @param {any} queue @param {any} election @returns {Fenced} */
function fence(queue, election) {
  const isQueue = typeof queue.upsertJobScheduler === 'function';
  if (!isQueue && typeof queue.getFlow !== 'function')
    throw unknown(
      'it is not a Queue or FlowProducer with job schedulers, as those of BullMQ 5.34 or newer are',
    );
  let isAdding = () => false;
  const base = overlayOf(queue, () => isAdding());
  const gate = isPostgres(queue.backend)
    ? gateOnPostgres(base, election, queue)
    : gateOnRedis(base, election);
  isAdding = () => gate.awaitsWrite;
  if (!isQueue) return { gate, base, methods: FLOW_PRODUCER, flowsOf: flowsBehind(gate) };
  shareSchedulers(base, queue);
  return { gate, base, methods: QUEUE, scheduleOf };
}

module.exports = { fence, recognizes, scriptsOf };
