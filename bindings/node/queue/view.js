'use strict';
// election.fence(): fences an overlay of a queue, and never the queue itself, which other code may share.

const { isDeepStrictEqual } = require('node:util');
const { configError } = require('../common/error.js');
const { asNumber } = require('../common/settings.js');
const { shown } = require('../common/values.js');
const bull = require('./bull.js');
const bullmq = require('./bullmq.js');
const { GATE, Gate } = require('./gate.js');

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

/** Refuses to fence a view again in another way. @param {Gate} gate @param {object} election @param {any} options */
function checkSame(gate, election, options) {
  if (!gate.isOf(election))
    throw configError('this view is fenced by another election: pass the queue itself');
  if (options?.chunk != null && asNumber(options.chunk) !== gate.chunk)
    throw configError(
      `chunk is ${shown(options.chunk)}, but this view is already fenced with ${gate.chunk ?? 'none'}: pass the queue itself`,
      'chunk',
    );
  if (options?.slot != null)
    throw configError('this view is already fenced: to set slot, pass the queue itself', 'slot');
}

/** @param {any} queue @param {object} election @param {object} options @param {boolean} isForTests */
function open(queue, election, options, isForTests) {
  if (queue[GATE] instanceof Gate) {
    checkSame(queue[GATE], election, options);
    return queue;
  }
  const library = [bullmq, bull].find((it) => it.recognizes(queue));
  if (library) return library.viewOf(queue, election, options);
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
