'use strict';
// The core's events in the core's order, with a look at those that are still waiting. It never drops or reorders any.

class Events {
  #take;
  #seen = []; // looked at, not taken yet

  /** `take` gives the core's next event, or null. */
  constructor(take) {
    this.#take = take;
  }

  next() {
    return this.#seen.shift() ?? this.#take();
  }

  /** The first one waiting that this holds of; it goes on waiting. */
  find(predicate) {
    let found = this.#seen.find(predicate);
    for (let event; found === undefined && (event = this.#take()) !== null;) {
      this.#seen.push(event);
      if (predicate(event)) found = event;
    }
    return found;
  }
}

/** For the handle's nextEvent(), which has it build the event of a request that succeeded. */
function settledEvent(ticket, attempt, holder, reason, term, incarnation, valueTerm, index) {
  const version = { term: valueTerm, index };
  const token = term > 0 ? { term, incarnation } : null;
  return { kind: 'settled', ticket, attempt, holder, reason, token, version, error: null };
}

module.exports = { Events, settledEvent };
