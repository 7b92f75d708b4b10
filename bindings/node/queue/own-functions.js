'use strict';
// Refuses what an application has put on a queue and a view cannot fence. A view works by being the `this` of the queue's
// methods, so a function that is tied to the queue itself would add past the fence.

const { configError } = require('../common/error.js');

const ADDS = /^(add(?!Listener$|JobLog$)|upsert|nextRepeatableJob$)/;
/** The libraries' own, which add nothing. */
const HARMLESS = ['toKey', 'getJobFromId'];
const ARROW_OR_BOUND = /^(async\s*)?(\(|[\w$]+\s*=>)|\[native code\]\s*\}$/;
/** As written, and as TypeScript and SWC compile it for older targets. */
const PRIVATE_MEMBER = /\bthis\.#|__classPrivateField|_class_private_/;

/** @param {Function} fn */
const sourceOf = (fn) => Function.prototype.toString.call(fn);

/** An object's own methods. Getters are not run. @param {object} object @returns {[string, Function][]} */
const functionsOf = (object) =>
  Object.entries(Object.getOwnPropertyDescriptors(object)).flatMap(([name, { value }]) =>
    typeof value === 'function' ? [[name, value]] : [],
  );

/** The prototypes of a queue, down to that of the library's class. @param {object} queue @returns {object[]} */
function classesOf(queue) {
  const prototype = Object.getPrototypeOf(queue);
  return 'addBulk' in prototype ? [prototype, ...classesOf(prototype)] : [];
}

/**
 * Throws if no add could be fenced. Otherwise returns what a view has in place of the queue's own functions that could add.
 *
 * @param {object} queue
 */
function refusalsFor(queue) {
  const subclasses = classesOf(queue);
  const library = subclasses.pop() ?? {};
  const adds = (/** @type {string} */ name) => name in library && ADDS.test(name);
  for (const [name, method] of subclasses.flatMap(functionsOf))
    if (adds(name) && PRIVATE_MEMBER.test(sourceOf(method)))
      throw configError(
        `the queue can't be fenced: its method ${name} uses a #private member, which a view cannot reach. Make that an ordinary property`,
      );
  /** @type {Record<string, () => never>} */
  const refusals = {};
  for (const [name, fn] of functionsOf(queue)) {
    if (adds(name))
      throw configError(
        `the queue can't be fenced: its ${name} was replaced on the object itself, and could add past the fence. Wrap or spy on the view instead, or override the method in a subclass`,
      );
    if (name in library || HARMLESS.includes(name) || !ARROW_OR_BOUND.test(sourceOf(fn))) continue;
    refusals[name] = () => {
      throw configError(
        `${name} can't be called through a fenced view: it is an arrow function or a bound one, so its adds would go past the fence. Make it a method, or call it on the queue itself if it adds nothing`,
      );
    };
  }
  return refusals;
}

module.exports = { refusalsFor };
