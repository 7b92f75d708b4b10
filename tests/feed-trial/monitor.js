'use strict';
// Watches a site's queue, and runs `interrex check` whenever stalls.js asks for it. It never trusts the feed's own status.

const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const { setTimeout: sleep } = require('node:timers/promises');
const { promisify } = require('node:util');
const { Stalls, isCurrent } = require('./stalls.js');

const COMMAND = `${__dirname}/../../build/interrex`;

class Monitor {
  stalls = new Stalls('events');
  #site;
  #failure;

  constructor(site, signal) {
    this.#site = site;
    this.#watch(signal).catch((error) => (this.#failure = error));
  }

  async #watch(signal) {
    const site = this.#site;
    for (; !signal.aborted; await sleep(1000)) {
      const length = await site.queueLength().catch(() => NaN);
      if (!this.stalls.observe(performance.now(), length, site.due().length)) continue;
      const problems = await this.#check();
      this.stalls.checked(performance.now(), problems);
    }
  }

  async #check() {
    const words = ['check', '--json', '--name', 'shop', '--url', this.#site.store.url];
    const {
      code = 0,
      stdout,
      stderr,
    } = await promisify(execFile)(COMMAND, words).catch((error) => error);
    assert.equal(code, stdout ? 1 : 0, stderr);
    return stdout
      .split('\n')
      .filter(Boolean)
      .map((line) => JSON.parse(line));
  }

  #judge() {
    assert.ifError(this.#failure);
    assert.equal(
      this.stalls.unnamed.length,
      0,
      `a stall was not named: ${JSON.stringify(this.stalls.unnamed)}`,
    );
  }

  /** Waits until this many more checks have had to name the feed. */
  named(count) {
    const total = this.stalls.named.length + count;
    return this.#site.until(() => {
      this.#judge();
      return this.stalls.named.length >= total;
    }, 'the stall outlasts the documented time');
  }

  async cleared() {
    this.#judge();
    await this.#site.until(async () => {
      const problems = (await this.#check()).filter(isCurrent);
      this.#site.warnings.push(...problems.map(({ message }) => message));
      return problems.length === 0;
    }, 'the list of problems clears');
  }
}

module.exports = { Monitor };
