'use strict';
// One leadership as its holder sees it: a token, two signals, a deadline. It never outlives its term: asked later, it
// says no, even if the same member leads again.

const { inspect } = require('node:util');
const { checkNeed } = require('./arguments.js');
const { SOURCE, noteAwareness, progressOfCaller } = require('./current.js');
const { InterrexError } = require('./error.js');
const { show } = require('./show.js');
const { onAbort } = require('./signals.js');

/** What a leadership writes to: `source` identifies its election. A lock has none. */
const NO_ELECTION = {
  publish() {
    const message = "a lock has no published value: call the election's publish()";
    return Promise.reject(new InterrexError(message, 'UNSUPPORTED'));
  },
};

let targetOf;

class Leadership {
  #handle;
  #target;

  static {
    targetOf = (leadership) => leadership.#target;
  }

  constructor(handle, token, signal, draining, target) {
    this.#handle = handle;
    this.#target = target;
    this.token = Object.freeze(token);
    this.signal = signal;
    this.draining = draining;
    // lead() needs to know whether its function could have stopped early because of a drain.
    const get = () => (noteAwareness(), draining);
    Object.defineProperty(this, 'draining', { get });
    Object.defineProperty(this, SOURCE, { value: target.source });
    Object.freeze(this);
  }

  get term() {
    return this.token.term;
  }

  /** True inside the deadline, draining included, with at least needMs left. */
  check(needMs = 0) {
    checkNeed(needMs);
    return this.#handle.check(needMs, this.token.term, this.token.incarnation);
  }

  /** Milliseconds left; 0 once it is over, Infinity where no deadline is needed. */
  remaining() {
    const { token, remainingMs } = this.#handle.status();
    return token !== null && sameToken(token, this.token) ? remainingMs : 0;
  }

  publish(value) {
    return this.#target.publish(value, this);
  }

  progress() {
    this.#target.onProgress?.();
    progressOfCaller()();
  }

  /** What it is now, for logs. */
  toJSON() {
    const { term, token } = this;
    const held = this.draining.aborted ? 'draining' : 'leading';
    return { term, token, state: this.check() ? held : 'over', remaining: this.remaining() };
  }

  [inspect.custom](...how) {
    return show.apply(this, how);
  }
}

function sameToken(a, b) {
  return a.term === b.term && a.incarnation === b.incarnation;
}

/** A leadership with the means to end it, for the election alone. Both `drain` and `end` may be called again. */
function grant(handle, token, subject, target = NO_ELECTION) {
  const over = new AbortController();
  const draining = new AbortController();
  const leadership = new Leadership(handle, token, over.signal, draining.signal, target);
  const why = (verb, reason) => {
    const error = new InterrexError(`${subject} ${verb}: ${reason}`, 'NOT_LEADER');
    error.reason = reason;
    return error;
  };
  return {
    leadership,
    is: (other) => sameToken(other, token),
    drain: (reason) => draining.abort(why('is being given up', reason)),
    end: (reason) => {
      draining.abort(why('is over', reason));
      over.abort(why('is over', reason));
    },
  };
}

/** A leadership within `whole`, with signals of its own. Only `drain` and `abort` abort them, and leave `whole` as it is. */
function scopeOf(whole, onProgress) {
  const over = new AbortController();
  const draining = new AbortController();
  const { token } = whole;
  const lease = {
    check: (needMs) => !over.signal.aborted && whole.check(needMs),
    status: () => ({ token, remainingMs: over.signal.aborted ? 0 : whole.remaining() }),
  };
  const target = onProgress ? { ...targetOf(whole), onProgress } : targetOf(whole);
  return {
    leadership: new Leadership(lease, token, over.signal, draining.signal, target),
    drain: (reason) => draining.abort(reason),
    abort(reason) {
      draining.abort(reason);
      over.abort(reason);
    },
  };
}

/** The leadership of one supervised call. It ends with `whole`, or earlier by `abort`. */
function narrow(whole, onProgress) {
  const { leadership, drain, abort } = scopeOf(whole, onProgress);
  const cancels = [
    onAbort(whole.draining, () => drain(whole.draining.reason)),
    onAbort(whole.signal, () => abort(whole.signal.reason)),
  ];
  return {
    leadership,
    abort(reason) {
      for (const cancel of cancels) cancel();
      abort(reason);
    },
  };
}

module.exports = { grant, narrow, sameToken, scopeOf };
