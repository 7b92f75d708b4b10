'use strict';
// Closed-loop load: each client waits for its answer, so a slow machine gets less load instead of a backlog.

const { setTimeout: sleep } = require('node:timers/promises');
const { until } = require('./instance.js');

const PAUSE_MS = 250;

class Load {
  /** Each with the `id` that its client got, and the `phase` in which it arrived. */
  answers = [];
  phase = 'steady';
  #rounds = [];
  #loops = [];
  #sent = 0;
  #isRunning = true;

  /** A client is an async function of a unique id. It resolves with the answer to its request. */
  start(clients, pauseMs = PAUSE_MS) {
    this.#rounds = clients.map(() => 0);
    this.#loops = clients.map(async (client, index) => {
      while (this.#isRunning) {
        const id = `${this.#sent++}`;
        this.answers.push({ ...(await client(id)), id, phase: this.phase });
        this.#rounds[index]++;
        await sleep(pauseMs);
      }
    });
  }

  /** Waits until every client has had several more answers. */
  progress() {
    const before = [...this.#rounds];
    const hasAdvanced = (rounds, index) => rounds >= before[index] + 3;
    return until(() => this.#rounds.every(hasAdvanced), 'every client gets answers');
  }

  async stop() {
    this.#isRunning = false;
    await Promise.all(this.#loops);
  }
}

module.exports = { Load };
