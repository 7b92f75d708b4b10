'use strict';
// Runs tests/effects/jobs.json through every() and runOnce().

const { after, before, describe, it } = require('node:test');
const { Election } = require('interrex');
const { assertEveryOptionHasRow, rowsOf, runRow } = require('../support/job-effects.js');
const { startRedis } = require('../support/redis.js');

async function started(settings, warn) {
  const election = new Election(settings);
  for (const event of ['warning', 'error']) election.on(event, ({ message }) => warn(message));
  await election.start();
  return election;
}

const every = {
  name: 'every',
  canAdd: true,
  call: (election, options) => election.every('report', 1000, () => {}, options),
  async open(settings, jobs, warn) {
    const election = await started(settings, warn);
    const added = new Map();
    const remove = ({ name }) => added.get(name)?.stop();
    const add = ({ name, period, expression, fn, options }) => {
      remove({ name });
      added.set(name, election.every(name, options.timeZone ? expression : period, fn, options));
    };
    jobs.forEach(add);
    return { election, add, remove, stop: () => election.stop() };
  },
};

const runOnce = {
  name: 'runOnce',
  call: (election, options) => election.runOnce('report', 0, () => {}, options),
  async open(settings, jobs, warn) {
    const election = await started(settings, warn);
    const call = ({ name, period, fn, options }, tick) =>
      election
        .runOnce(name, tick, fn, {
          ...options,
          next: options.next && tick + period,
          signal: options.signal && AbortSignal.timeout(options.signal),
        })
        .catch((error) => {
          const reason = typeof error.code === 'string' ? error.code : error.name;
          if (!['STOPPED', 'ABORT_ERR'].includes(reason))
            warn(`job "${name}" failed: ${reason} ${error.message}`);
        });
    const timers = jobs.flatMap((job) =>
      job.ticks
        .filter((tick) => tick > Date.now())
        .map((tick) => setTimeout(call, tick - Date.now(), job, tick)),
    );
    const stop = () => {
      timers.forEach(clearTimeout);
      return election.stop();
    };
    return { election, stop };
  },
};

describe('the effects of job options', { concurrency: true }, () => {
  const log = [];
  let server;
  before(async () => (server = await startRedis()));
  after(() => server.stop());

  for (const entry of [every, runOnce]) {
    for (const [name, row] of rowsOf(entry))
      it(`${entry.name}: ${name}`, () => runRow(entry, row, server, log));

    it(`${entry.name}: every option has a row`, async () => {
      const election = new Election({ name: 'options', url: 'memory:' });
      const refused = (async () => entry.call(election, { unknown: 1 }))();
      assertEveryOptionHasRow(entry, await refused.catch(({ message }) => message));
    });
  }
});
