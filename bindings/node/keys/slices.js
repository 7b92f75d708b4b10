'use strict';
// Runs long loops a few milliseconds at a time, so that 100,000 keys do not block the event loop. Loops take turns, so a
// drain never waits for all starts.

const { AsyncResource } = require('node:async_hooks');
const { performance } = require('node:perf_hooks');
const { setImmediate } = require('node:timers'); // taken now, before a test fakes them
const { outsideWork } = require('../supervision/current.js');

const SLICE_MS = 4;
const STEPS_PER_TURN = 32;
const now = performance.now.bind(performance);

/** @typedef {{ steps: Iterator<unknown, any>, resolve: (value: any) => void, reject: (error: unknown) => void }} Loop */

class Slices {
  /** @type {Loop[]} */
  #loops = [];
  #isRunning = false;
  #context = new AsyncResource('interrex.keys');

  /** @template T @param {Iterator<unknown, T>} steps @returns {Promise<T>} */
  run(steps) {
    return new Promise((resolve, reject) => {
      this.#loops.push({ steps, resolve, reject });
      if (this.#isRunning) return;
      this.#isRunning = true;
      this.detached(() => void this.#runAll());
    });
  }

  /** What `fn` starts inherits no context from the request or the work that led to it. @param {() => void} fn */
  detached(fn) {
    this.#context.runInAsyncScope(() => outsideWork(fn));
  }

  async #runAll() {
    while (this.#loops.length > 0) {
      await new Promise((resolve) => setImmediate(resolve));
      for (const until = now() + SLICE_MS; this.#loops.length > 0 && now() < until;) {
        this.#turn(/** @type {Loop} */ (this.#loops.shift()));
        await null; // the microtasks of those steps count too
      }
    }
    this.#isRunning = false;
  }

  /** @param {Loop} loop */
  #turn(loop) {
    try {
      for (let left = STEPS_PER_TURN; left > 0; left--) {
        const { done, value } = loop.steps.next();
        if (done) return loop.resolve(value);
      }
      this.#loops.push(loop);
    } catch (error) {
      loop.reject(error);
    }
  }
}

module.exports = { Slices };
