'use strict';

const assert = require('node:assert/strict');
const { Election } = require('interrex');
const { sentryItems } = require('../support/collectors.js');
const { destinations, until } = require('../support/instance.js');

const TIMED = ['timed-above', 'timed-below'];
const RARE = ['rare-above', 'rare-below'];

const failures = (site, job) =>
  site.journal.events('failure').filter((failure) => failure.job === job);
const reports = (site) =>
  sentryItems(site.sentry, 'event').map(({ exception }) => exception.values.at(-1).value);
const checkIns = (site, job) =>
  sentryItems(site.sentry, 'check_in').filter((checkIn) => checkIn.monitor_slug === job);

/** Sentry sends in the background, so the kill has to wait for it. */
function reported(site, job, count) {
  return until(() => {
    const failed = failures(site, job);
    return (
      failed.length >= count &&
      failed.every(({ message }) => reports(site).includes(message)) &&
      checkIns(site, job).length >= 2 * failed.length
    );
  }, `Sentry gets the errors and check-ins of ${count} runs of ${job}`);
}

exports.logged = [
  /planned failure/,
  /SentryGlobalFilter has no decorator metadata/,
  // Observe traces Sentry's uploads, which can outlast the request that caused them.
  /Cannot end trace step for "http#POST/,
];

/** Records a run long ago, so that the first leader has a tick to catch up on. */
exports.prepare = async (site) => {
  const election = new Election({ name: 'shop', url: site.redis.url, profile: 'wide' });
  // A record without the job's schedule would count as a changed expression, which has no missed ticks.
  const options = {
    next: Date.UTC(2024, 1, 29, 3),
    [Symbol.for('interrex.scheduler')]: { mode: 'run', schedule: '0 3 29 2 * UTC' },
  };
  await election.start();
  try {
    for (const job of RARE)
      await election.runOnce(job, Date.UTC(2020, 1, 29, 3), () => {}, options);
  } finally {
    await election.stop();
  }
};

exports.running = {
  async 'Sentry gets the errors of timed runs'(site) {
    for (const job of TIMED) {
      await until(() => failures(site, job).length >= 2, `${job} runs`);
      assert.equal(
        (await site.request(`POST /jobs/${job}/pause`, await site.leader())).status,
        201,
      );
    }
    await site.load.progress();
    for (const job of TIMED) await reported(site, job, 2);
  },

  async 'Sentry gets the errors of late runs'(site) {
    for (const job of RARE) await reported(site, job, 1);
  },

  async 'Sentry gets the errors of manual runs'(site) {
    for (const job of RARE) {
      assert.equal((await site.request(`POST /jobs/${job}/run`, await site.standby())).status, 201);
      await reported(site, job, 2);
    }
  },

  async "Sentry gets an interval's error through onError, with the job's name"(site) {
    const { status } = await site.request('POST /jobs/rare-interval/run', await site.standby());
    assert.equal(status, 201);
    const isTagged = ({ tags }) => tags?.kind === 'job' && tags.name === 'rare-interval';
    await until(() => sentryItems(site.sentry, 'event').some(isTagged), 'Sentry gets the error');
  },

  async "Observe traces our providers, and nestjs-otel's spans are exported"({ observe, sentry }) {
    const has = (collector, name) => JSON.stringify(collector.uploads).includes(name);
    await until(() => has(observe, 'LeaderElectionService'), 'Observe sends a trace of a lock');
    for (const span of ['Jobs.above', 'Jobs.below', 'TracedJobs.catchUp']) {
      await until(() => has(sentry, span), `the span ${span} is exported`);
    }
  },
};

exports.afterwards = {
  'Sentry has each error once'(site) {
    const thrown = site.journal.events('failure').map(({ message }) => message);
    const planned = reports(site).filter((message) => message.includes('planned failure'));
    assert.deepEqual(planned.sort(), thrown.sort());
    for (const job of RARE) assert.equal(failures(site, job).length, 2, job);
  },

  'only a run checks in, so no standby reports a failing job as healthy'(site) {
    for (const job of [...TIMED, ...RARE]) {
      const statuses = checkIns(site, job).map(({ status }) => status);
      const expected = failures(site, job).flatMap(() => ['in_progress', 'error']);
      assert.deepEqual(statuses.sort(), expected.sort(), job);
    }
  },

  'Sentry has the schedule'(site) {
    for (const job of RARE) {
      const config = checkIns(site, job).find(
        ({ status }) => status === 'in_progress',
      ).monitor_config;
      assert.deepEqual([config?.schedule.value, config?.timezone], ['0 3 29 2 *', 'UTC'], job);
    }
  },

  'the replicas connect to the two stand-ins and the two stores, and to nothing else'(site) {
    const stores = [site.redis, site.postgres].map(({ port }) => `127.0.0.1:${port}`);
    assert.deepEqual(
      destinations(site.logs),
      new Set([site.observe.address, site.sentry.address, ...stores]),
    );
  },
};
