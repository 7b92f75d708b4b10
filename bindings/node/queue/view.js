'use strict';
// election.fence(): fences an overlay of a queue, and never the queue itself, which other code may share.

const { isDeepStrictEqual } = require('node:util');
const { configError } = require('../common/error.js');
const { shown } = require('../common/values.js');
const bull = require('./bull.js');
const bullmq = require('./bullmq.js');
const { GATE, Gate, gateOf } = require('./gate.js');

/** @type {(string | symbol)[]} */
const MOCKED = ['add', 'addBulk', 'upsertJobScheduler'];

/** @type {WeakMap<object, WeakMap<object, { view: object, options: object }>>} By election and queue: the latest view. */
const latest = new WeakMap();

/** Its adds are checked as any are, and reach the mock as they were made. @param {any} mock @param {object} election @param {object} options */
function mockView(mock, election, options) {
  const gate = new Gate(election, options, { prefix: 'bull', raise: async () => {} });
  // The mock is not the target, because a frozen one would forbid other values. A method keeps what it has recorded.
  return new Proxy(Object.create(mock), {
    get(_, key) {
      const value = key === GATE ? gate : mock[key];
      if (typeof value !== 'function' || key === 'constructor') return value;
      const call = (/** @type {unknown[]} */ args) => Reflect.apply(value, mock, args);
      return new Proxy(value, {
        apply: (_, __, args) => (MOCKED.includes(key) ? gate.pass(() => call(args)) : call(args)),
      });
    },
    set: (_, key, value) => Reflect.set(mock, key, value),
  });
}

/** @param {any} queue @param {object} election @param {object} options @param {boolean} isForTests */
function open(queue, election, options, isForTests) {
  if (queue[GATE] instanceof Gate) {
    gateOf(queue, election, options); // throws unless it is fenced as wanted
    if (Reflect.get(Object(options), 'slot') == null) return queue;
    throw configError('this queue is already fenced: set slot where it is first fenced', 'slot');
  }
  const library = [bullmq, bull].find((it) => it.recognizes(queue));
  if (library) return library.fencedQueue(library.overlayOf(queue), election, options);
  if (isForTests) return mockView(queue, election, options);
  throw configError(
    "the queue can't be fenced: it is not a Queue of Bull 4.12.6 or newer, nor a Queue or FlowProducer of BullMQ 5.34 " +
      'or newer. A mock needs a TestElection or LeaderElectionTestingModule',
  );
}

/**
 * A request-scoped provider asks again for each request, and gets the same view.
 *
 * @param {any} queue @param {object} election @param {object} options @param {boolean} isForTests
 */
function fencedView(queue, election, options, isForTests) {
  if (Object(queue) !== queue)
    throw configError(`the queue can't be fenced: it is ${shown(queue)}`);
  const views = latest.get(election) ?? new WeakMap();
  latest.set(election, views);
  const known = views.get(queue);
  if (known && isDeepStrictEqual(known.options, options)) return known.view;
  const view = open(queue, election, options, isForTests);
  views.set(queue, { view, options: { ...options } });
  return view;
}

module.exports = { fencedView };
