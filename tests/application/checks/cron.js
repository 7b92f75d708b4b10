'use strict';

const assert = require('node:assert/strict');
const { duplicates } = require('../support/journal.js');

const AT_MOST_ONCE = ['cron-above', 'cron-below', 'cron-added', 'cron-catch-up'];
const JOBS = [...AT_MOST_ONCE, 'cron-retry'];
const OVERTAKEN = /job "cron-retry": tick (\S+) was missed: a later tick was started first/;

exports.recurring = JOBS;

exports.logged = [
  /SKIPPED: job "endless"/,
  /NO_HANDLER: job "unknown"/,
  // A loaded machine can stall the event loop for longer than a period.
  /job "(?!cron-retry).*missed/,
  OVERTAKEN, // a check below allows it only before the first run
];

exports.running = {
  async 'the job ledger records every job'(site) {
    const jobs = JSON.parse((await site.request('GET /jobs', await site.leader())).body);
    const recorded = jobs.filter(({ tick }) => tick).map(({ job }) => job);
    assert.deepEqual(
      JOBS.filter((job) => !recorded.includes(job)),
      [],
    );
  },

  async 'a manual run answers 409 during a run, and 503 for an unknown job'(site) {
    const standby = await site.standby();
    const statuses = [];
    for (const job of ['endless', 'endless', 'unknown']) {
      statuses.push((await site.request(`POST /jobs/${job}/run`, standby)).status);
    }
    assert.deepEqual(statuses, [201, 409, 503]);
  },
};

exports.afterwards = {
  async 'no tick starts twice, and every finished run has committed'(site, t) {
    for (const job of AT_MOST_ONCE) {
      const runs = site.journal.runs(job);
      const committed = (await site.effects(job)).map(Number);
      t.diagnostic(`${job}: ${runs.length} ticks started, ${committed.length} committed`);
      assert.deepEqual(duplicates(runs.map(({ key }) => key)), [], job);
      const isLost = ({ key, replica }) => replica !== site.killed && !committed.includes(key);
      assert.deepEqual(runs.filter(isLost), []);
    }
  },

  // The other jobs may skip a tick if a loaded machine stalls the event loop.
  async 'with retry no tick is lost'(site) {
    const ticks = new Set((await site.effects('cron-retry')).map(Number));
    assert.equal(ticks.size, (Math.max(...ticks) - Math.min(...ticks)) / 1000 + 1);
  },

  // A new job begins with its first leader's first tick. A standby that booted earlier reports its own.
  'with retry no tick is reported as missed once the job has begun'({ journal, replicas }) {
    const first = Math.min(...journal.runs('cron-retry').map(({ key }) => key));
    const isLater = (line) => !(Date.parse(OVERTAKEN.exec(line)[1]) < first);
    assert.deepEqual(replicas.flatMap((replica) => replica.lines(OVERTAKEN)).filter(isLater), []);
  },

  'only the kill makes a tick run again, and runs with retry never overlap'({ journal, killed }) {
    const runs = journal.runs('cron-retry').filter(({ replica }) => replica !== killed);
    assert.deepEqual(duplicates(runs.map(({ key }) => key)), []);
    assert.deepEqual(
      journal.overlaps('cron-retry', () => 'any tick'),
      [],
    );
  },

  'a tick leaves a default argument false'({ journal }) {
    const seen = new Set(
      journal.events('purge').map(({ wrapper, force }) => `${wrapper} ${force}`),
    );
    assert.deepEqual(seen, new Set(['SentryCron false', 'Span false']));
  },
};
