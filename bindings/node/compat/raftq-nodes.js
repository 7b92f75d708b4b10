'use strict';
// The nodes that a Raftq knows, and their names in the election. The application gets its own node objects back, so
// numeric ids and extra fields such as an address survive.

const { configError } = require('../common/error.js');
const { shown } = require('../common/values.js');

/** @typedef {import('interrex/compat/raftq').RaftNode} RaftNode */

const VOTERS_MAX = 7;
// Senders name themselves, so the number that is remembered needs a limit.
const SENDERS_MAX = 1024;

/** @param {any} node @returns {node is RaftNode} */
const isNode = (node) =>
  typeof node?.id === 'string'
    ? node.id !== '' && !/\p{Surrogate}/u.test(node.id)
    : Number.isFinite(node?.id);

/** @param {string} event @param {any} node */
function checkNode(event, node) {
  if (isNode(node)) return;
  throw configError(
    `the node's id in ${event} is ${shown(node?.id)}: it must be a number or a well-formed, non-empty string`,
  );
}

/** @param {string | number} id */
const nameOf = (id) => encodeURIComponent(id);

class Nodes {
  /** @type {RaftNode} */
  self = { id: '', time: 0 };
  /** By name; `self` may be among them. @type {Map<string, RaftNode>} */
  #acknowledged = new Map();
  /** By name. A sender needs an answer even if nobody acknowledged it here. @type {Map<string, RaftNode>} */
  #senders = new Map();

  /** A node without a `time` has left. @param {RaftNode} node */
  acknowledge(node) {
    if (node?.time) {
      checkNode('ackNode', node);
      this.#acknowledged.set(nameOf(node.id), node);
    } else if (isNode(node)) {
      this.#acknowledged.delete(nameOf(node.id));
    }
  }

  /** @param {RaftNode} node */
  heardFrom(node) {
    const name = nameOf(node.id);
    this.#senders.delete(name);
    this.#senders.set(name, node);
    if (this.#senders.size <= SENDERS_MAX) return;
    const [oldest] = this.#senders.keys();
    this.#senders.delete(oldest);
  }

  /** @param {string} name @returns {RaftNode} */
  named(name) {
    const known = this.#acknowledged.get(name) ?? this.#senders.get(name);
    return known ?? { id: decodeURIComponent(name), time: 0 };
  }

  others() {
    return [...this.#acknowledged.values()].filter(({ id }) => `${id}` !== `${this.self.id}`);
  }

  /** Every version must choose the same voters from the same nodes: the first by their ids as text. */
  voters() {
    const ids = [this.self, ...this.others()].map(({ id }) => `${id}`);
    return ids.sort().slice(0, VOTERS_MAX).map(nameOf);
  }
}

module.exports = { Nodes, checkNode, isNode, nameOf };
