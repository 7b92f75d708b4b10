'use strict';
// The leaderships of one member, one after another: each is the same object for the work that began under it, for its
// announcement and for its end. When one begins or ends is the core's to say; its events may come late.

const { grant, sameToken } = require('./leadership.js');

class Leaderships {
  #handle;
  #events;
  #current = null; // the one last announced, until its end was announced
  #coming = null; // one that work began under already, its elected event still on its way
  #givenUpBy = null; // the reason of the last resign(), transfer() or stop()
  #endedByCaller = new WeakSet();
  #target;

  /** `target` is what its leaderships write to. */
  constructor(handle, events, target) {
    this.#target = target;
    this.#handle = handle;
    this.#events = events;
  }

  /** The one that was announced, if its end was not; it may be over all the same. */
  get current() {
    return this.#current?.leadership ?? null;
  }

  /** Begins a piece of leader work: its leadership, or null. */
  beginWork(joinsDrain = false) {
    const token = this.#handle.workBegin(joinsDrain);
    return token === null ? null : this.of(token);
  }

  of(token) {
    return this.#grantOf(token).leadership;
  }

  /** The caller has just given leadership up: `draining` aborts at once, or when the leadership is announced. */
  givenUp(reason, isByApplication = true) {
    this.#givenUpBy = reason;
    for (const it of [this.#current, this.#coming]) {
      if (!it?.leadership.check()) continue;
      if (isByApplication) this.#endedByCaller.add(it.leadership);
      it.drain(reason);
    }
  }

  wasEndedByCaller(leadership) {
    return this.#endedByCaller.has(leadership);
  }

  /** The core has announced one, and `leads` now or no more: nobody gets more than there is now. */
  elected(token, leads) {
    this.#current = this.#grantOf(token);
    this.#coming = null;
    const { leadership } = this.#current;
    if (!leadership.check()) this.#current.end(this.#whyOver(token));
    else if (!leads) this.#current.drain(this.#givenUpBy);
    return leadership;
  }

  draining({ token, reason }) {
    if (this.#current?.is(token)) this.#current.drain(reason);
  }

  overdue({ token, reason }) {
    if (this.#current?.is(token)) this.#current.end(reason);
  }

  defeated({ reason }) {
    this.#current?.end(reason);
    this.#current = null;
  }

  #grantOf(token) {
    if (this.#current?.is(token)) return this.#current;
    const subject = `the leadership of term ${token.term}`;
    if (!this.#coming?.is(token)) this.#coming = grant(this.#handle, token, subject, this.#target);
    return this.#coming;
  }

  // The event that says so waits already, unless the deadline passed a moment ago.
  #whyOver(token) {
    const end = this.#events.find(
      (event) => ['overdue', 'defeated'].includes(event.kind) && sameToken(event.token, token),
    );
    return end?.reason ?? (this.#handle.status().connected ? 'expired' : 'cut-off');
  }
}

module.exports = { Leaderships };
