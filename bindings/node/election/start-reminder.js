'use strict';
// Warns of work whose election is never started, which nothing else would notice.

const { clearTimeout, setTimeout } = require('node:timers'); // taken now, before a test fakes them
const { InterrexError, tell } = require('../common/error.js');
const { shown } = require('../common/values.js');

const START_WITHIN_MS = 10_000;

class StartReminder {
  /** @type {NodeJS.Timeout | null | undefined} Null after a start or a stop. */
  #timer;
  #election;
  #name;
  #firstWork;

  /**
   * @param {object} election @param {string} name - the election's
   * @param {() => string | undefined} firstWork - names work that is still there, as in `job "x"`
   */
  constructor(election, name, firstWork) {
    this.#election = election;
    this.#name = name;
    this.#firstWork = firstWork;
  }

  /** Work has been added. */
  begin() {
    if (this.#timer === undefined)
      this.#timer = setTimeout(() => this.#warn(), START_WITHIN_MS).unref();
  }

  end() {
    clearTimeout(this.#timer ?? undefined);
    this.#timer = null;
  }

  #warn() {
    const work = this.#firstWork();
    if (work === undefined) return;
    const story = `${work} cannot run, because the election ${shown(this.#name)} has not been started: call start()`;
    tell(this.#election, 'warning', new InterrexError(story, 'STATE'));
  }
}

module.exports = { StartReminder };
