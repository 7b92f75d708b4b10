'use strict';

const assert = require('node:assert/strict');
const { setTimeout: sleep } = require('node:timers/promises');

const OFTEN = '*/5 * * * * *';
const GRACE_MS = 60_000;

const adding = (election, job, cron) =>
  `POST /office/${election}/jobs/${encodeURIComponent(job)}?cron=${encodeURIComponent(cron)}`;
const ticksDone = (supplier, job) => supplier.accepted(job).map(({ key }) => Number(key));

/** Resolves with the job's first tick. The next is a day later, so only a remedy can clear its problem. */
async function addDailyJob(tell, election, job) {
  const due = new Date(Math.ceil(Date.now() / 1000) * 1000 + 30_000);
  const cron = `${due.getUTCSeconds()} ${due.getUTCMinutes()} ${due.getUTCHours()} * * *`;
  await tell(adding(election, job, cron));
  return due.getTime();
}

module.exports = {
  async 'job-failed: the supplier refuses a daily job'({ begin, supplier, tell }) {
    const job = "Ann's $5 export"; // the remedy has to quote it
    const incident = await begin('exports');
    supplier.faults.set(job, () => 503);
    const tick = await addDailyJob(tell, 'exports', job);
    incident.causedAt(tick);

    const problem = await incident.named('job-failed', job, 0);
    assert.match(problem.message, /the supplier answered 503/);
    supplier.faults.delete(job);
    await incident.remedy(problem);
    await incident.cleared();
    assert.deepEqual(ticksDone(supplier, job), [tick]);
  },

  async 'job-missed: no replica is eligible when a daily job is due'({ begin, supplier, tell }) {
    const incident = await begin('reports');
    const tick = await addDailyJob(tell, 'reports', 'report');
    await incident.shows('jobs', /report/);
    await tell('POST /office/reports/eligible/false');
    await sleep(tick + GRACE_MS + 20_000 - Date.now());
    await tell('POST /office/reports/eligible/true');
    incident.causedAt(Date.now()); // only a leader can record the gap

    const problem = await incident.named('job-missed', 'report', 0);
    assert.match(problem.message, /there was no leader/);
    await incident.remedy(problem);
    await incident.cleared();
    assert.deepEqual(ticksDone(supplier, 'report'), [tick]);
  },

  async 'job-overdue: ticks wait for a run that hangs'({ begin, supplier }) {
    const incident = await begin('statements');
    const nextTick = Number((await supplier.hangOnce('statements')).key) + 5000;
    incident.causedAt(nextTick);

    await incident.remedy(await incident.named('job-overdue', 'statements', 120));
    await incident.cleared();
    await supplier.next('statements');
    assert.ok(ticksDone(supplier, 'statements').includes(nextTick));
  },

  async 'job-skipping: a run hangs'({ begin, supplier }) {
    const incident = await begin('stock');
    await supplier.hangOnce('stock');
    incident.causedAt(Date.now());

    await incident.remedy(await incident.named('job-skipping', 'stock', 60));
    await incident.cleared();
    await supplier.next('stock');
  },

  async 'job-conflict: each replica has a job that the other lacks'({
    begin,
    site,
    supplier,
    tell,
  }) {
    const jobs = ['by-mail', 'by-phone'];
    const routes = jobs.map((job) => adding('reminders', job, OFTEN));
    const incident = await begin('reminders');
    await Promise.all(routes.map((route, index) => tell(route, [site.serving[index]])));

    const problem = await incident.named('job-conflict', 'reminders', 60 + 12); // after a takeover's wait
    const output = await incident.remedy(problem);
    for (const job of jobs) assert.ok(output.includes(job), output);
    assert.match(problem.message, /to another election, or give all candidates the same work/);
    for (const route of routes) await tell(route);
    await incident.cleared();
    await Promise.all(jobs.map((job) => supplier.next(job)));
  },
};
