'use strict';
// election.fence(): fences an overlay of a queue, and never the queue itself, which other code may share. The fenced parts
// are made once for each election and queue, so a view for each request is cheap and leaves nothing behind.

const { configError } = require('../common/error.js');
const { asNumber } = require('../common/settings.js');
const { shown } = require('../common/values.js');
const { Adding } = require('./adding.js');
const bull = require('./bull.js');
const bullmq = require('./bullmq.js');
const { GATE, Gate } = require('./gate.js');
const { overlay } = require('./overlay.js');
const { refusalsFor } = require('./own-functions.js');

/** @import { Fenced } from './gate-types.js' */
/** @typedef {{ gate: Gate, open(adding: Adding): object, latest?: { view: object, options: any } }} Views */

/** @type {(string | symbol)[]} */
const MOCKED = ['add', 'addBulk', 'upsertJobScheduler'];
const ADDING = Symbol('interrex:adding');

/** @type {WeakMap<object, WeakMap<object, Views>>} By election and queue. */
const known = new WeakMap();

/** Its adds are checked as any are, and reach the mock as they were made. @param {any} mock @param {object} election @returns {Views} */
function viewsOfMock(mock, election) {
  const gate = new Gate(election, { prefix: 'bull', raise: async () => {} });
  // The mock is not the target, because a frozen one would forbid other values. A method keeps what it has recorded.
  const open = (/** @type {Adding} */ adding) =>
    new Proxy(Object.create(mock), {
      get(_, key) {
        const value = key === GATE ? gate : key === ADDING ? adding : mock[key];
        if (typeof value !== 'function' || key === 'constructor') return value;
        const call = (/** @type {unknown[]} */ args) => Reflect.apply(value, mock, args);
        return new Proxy(value, {
          apply: (_, __, args) => (MOCKED.includes(key) ? gate.pass(() => call(args)) : call(args)),
        });
      },
      set: (_, key, value) => Reflect.set(mock, key, value),
    });
  return { gate, open };
}

/** @param {object} queue @param {object} election @param {(queue: any, election: any) => Fenced} fence @returns {Views} */
function viewsOfQueue(queue, election, fence) {
  const refusals = refusalsFor(queue);
  const fenced = fence(queue, election);
  const { gate, base } = fenced;
  Object.defineProperties(base, Object.getOwnPropertyDescriptors(refusals));
  gate.watch(queue);
  const prototype = Object.getPrototypeOf(queue);
  const open = (/** @type {Adding} */ adding) => {
    const view = overlay(queue, base);
    for (const name of Object.keys(fenced.methods)) {
      const value = adding.method(view, prototype, name, fenced);
      Object.defineProperty(view, name, { value, writable: true, configurable: true });
    }
    return Object.defineProperties(view, { [GATE]: { value: gate }, [ADDING]: { value: adding } });
  };
  return { gate, open };
}

/** @param {object} queue @param {object} election @param {boolean} isForTests */
function viewsOf(queue, election, isForTests) {
  const library = [bullmq, bull].find((it) => it.recognizes(queue));
  if (library) return viewsOfQueue(queue, election, library.fence);
  if (isForTests) return viewsOfMock(queue, election);
  throw configError(
    "the queue can't be fenced: it is not a Queue of Bull 4.12.6 or newer, nor a Queue or FlowProducer of BullMQ 5.34 " +
      'or newer. A mock needs a TestElection or LeaderElectionTestingModule',
  );
}

/** Refuses to fence a view again in another way. @param {any} view @param {object} election @param {any} options */
function checkSame(view, election, options) {
  const { chunk } = view[ADDING];
  if (!view[GATE].isOf(election))
    throw configError('this view is fenced by another election: pass the queue itself');
  if (options?.chunk != null && asNumber(options.chunk) !== chunk)
    throw configError(
      `chunk is ${shown(options.chunk)}, but this view is already fenced with ${chunk ?? 'none'}: pass the queue itself`,
      'chunk',
    );
  if (options?.slot != null)
    throw configError('this view is already fenced: to set slot, pass the queue itself', 'slot');
  return view;
}

/** @param {any} given @param {any} earlier */
const areSame = (given, earlier) =>
  Object.keys({ ...given, ...earlier }).every((key) => given?.[key] === earlier[key]);

/**
 * Asking again with the same options gives the same view.
 *
 * @param {any} queue @param {object} election @param {object} options @param {boolean} isForTests
 */
function fencedView(queue, election, options, isForTests) {
  if (Object(queue) !== queue)
    throw configError(`the queue can't be fenced: it is ${shown(queue)}`);
  if (queue[GATE] instanceof Gate) return checkSame(queue, election, options);
  const byQueue = known.get(election) ?? new WeakMap();
  /** @type {Views} */
  const views = byQueue.get(queue) ?? viewsOf(queue, election, isForTests);
  known.set(election, byQueue.set(queue, views));
  if (!views.latest || !areSame(options, views.latest.options))
    views.latest = { view: views.open(new Adding(views.gate, options)), options: { ...options } };
  return views.latest.view;
}

module.exports = { fencedView };
