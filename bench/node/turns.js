'use strict';
// The side of a contender in bench/harness/turns.py. It must never load Interrex, because rivals use it too.

const { createInterface } = require('node:readline');

/**
 * Answers each line of input, `[name, ...arguments]`, with that task's result as JSON. Exits when the input ends.
 *
 * @param {Record<string, (...values: any[]) => unknown>} tasks
 */
async function takeTurns(tasks) {
  for await (const line of createInterface({ input: process.stdin })) {
    const [name, ...values] = JSON.parse(line);
    console.log(JSON.stringify((await tasks[name](...values)) ?? null));
  }
  process.exit();
}

module.exports = { takeTurns };
