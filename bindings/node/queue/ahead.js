'use strict';
// Notices a register that is ahead of its election: it has seen terms that the election has lost, because its store was
// restored from a copy, or is another one now. Redis refuses the rightful leader then until somebody deletes the register.
// Only a person can know that no later leader is left, so this says what is wrong, and deletes nothing.

const { EventEmitter } = require('node:events');
const { tell } = require('../common/error.js');
const { FencedError } = require('../fence/token.js');
const { sameToken } = require('../election/leadership.js');

class Ahead {
  #election;
  #register;
  #seen = null; // the token that was looked at last

  /** `register` is what a person has to delete. */
  constructor(election, register) {
    this.#election = election;
    this.#register = register;
  }

  #leadsBy(token) {
    const now = this.#election.token;
    return now !== null && sameToken(now, token);
  }

  /**
   * After a refusal. A leader that was deposed has a deadline, and finds out by then; whoever leads on beyond it has been
   * confirmed by the election since.
   */
  async look(refusal, token) {
    if (!(refusal instanceof FencedError) || !(this.#election instanceof EventEmitter)) return;
    if (!this.#leadsBy(token) || (this.#seen !== null && sameToken(this.#seen, token))) return;
    this.#seen = token;
    const leadership = await this.#election.whenLeader().catch(() => null);
    if (leadership === null) return; // stopped meanwhile
    const leftMs = leadership.remaining();
    const report = () => this.#leadsBy(token) && this.#tell(refusal);
    setTimeout(report, Number.isFinite(leftMs) ? leftMs : 0).unref();
  }

  #tell(refusal) {
    const warning = new FencedError(
      `${refusal.message}. The election has since confirmed this leader, so the later terms are not its own: its ` +
        `store was restored from a backup or replaced, or an election of this name in another store, such as a ` +
        `developer's, has added to the queue. Jobs are refused until ${this.#register} is deleted: delete it ` +
        'once no earlier leader is running',
      { cause: refusal },
    );
    tell(this.#election, 'warning', warning);
  }
}

module.exports = { Ahead };
