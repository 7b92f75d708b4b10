'use strict';
// States for the status page, in the form of irx_election_state(), and a page that shows them at a fixed time.

const NOW = Date.UTC(2030, 0, 31, 9);
const MARKUP = `<img src=x>  "${'w'.repeat(60)}`;
const ago = (minutes) => NOW - minutes * 60_000;
const leader = { id: 'a'.repeat(32), label: 'web-1', term: 7 };

const runs = Array.from({ length: 19 }, (_, i) => ({
  tick: ago(183 - 10 * i),
  outcome: 'done',
  durationMs: 900 + ((i * 731) % 2000),
}));

const job = (name, fields) => ({
  job: name,
  ...runs.at(-1),
  attempt: 1,
  runner: 'web-1',
  startedAt: ago(3),
  next: ago(-7),
  recent: runs,
  ...fields,
});

const failedJob = (name) =>
  job(name, {
    outcome: 'failed',
    lastFailure: { tick: ago(3), runner: 'web-1', name: 'Error', message: name },
    recent: [...runs, { tick: ago(3), outcome: 'failed', durationMs: 2000 }],
  });

const feed = (name, fields) => ({
  name,
  state: 'running',
  owner: leader,
  position: { bigint: '4711' },
  lag: 0,
  events: 4711,
  progressAt: NOW,
  ...fields,
});

const problem = (kind, name) => ({
  kind,
  name,
  since: ago(3),
  message: `Something is wrong with "${name}".`,
  remedy: `interrex jobs --name shop --run '${name}'`,
});

const healthy = {
  name: 'shop',
  id: leader.id,
  now: NOW,
  leader,
  connected: true,
  guarantee: 'lease',
  remainingMs: 14_000,
  memberCount: 1,
  members: [{ ...leader, role: 'leader', candidate: true, meta: null, lastSeenMs: 0 }],
  history: [],
  problemCount: 0,
  problems: [],
  jobCount: 2,
  jobs: [job('nightly'), job('sync', { paused: true, pausedUntil: ago(-90) })],
  feedCount: 1,
  feeds: [feed('orders')],
};

const gap = { tick: ago(2), outcome: 'missed', durationMs: null, ticks: 2, cause: 'no-leader' };

// Jobs and feeds share names here, but must not share problems.
const broken = {
  ...healthy,
  problemCount: 4,
  problems: [
    problem('feed-hung', 'orders'),
    problem('job-overdue', 'sync'),
    problem('job-failed', MARKUP),
    problem('job-missed', 'nightly'),
  ],
  jobCount: 4,
  jobs: [
    job('orders'),
    job('nightly', { misses: 2, recent: [...runs, gap] }),
    job('sync', { next: ago(3) }),
    failedJob(MARKUP),
  ],
  feedCount: 2,
  feeds: [
    feed('sync', { lastError: { at: ago(4000), position: MARKUP, message: MARKUP } }),
    feed('orders', { state: 'hung', lag: 180_000, progressAt: ago(3) }),
  ],
  lockCount: 3,
  locks: [
    { key: 'new', holder: leader, since: null },
    { key: 'export:42', holder: leader, since: ago(3) },
    { key: MARKUP, holder: leader, since: ago(300) },
  ],
};

const tenants = Array.from({ length: 100 }, (_, i) => `tenant-${i}`);
const crowded = {
  ...healthy,
  problemCount: 250,
  problems: tenants.map((name) => problem('job-failed', name)),
  jobCount: 1000,
  jobs: tenants.map(failedJob),
};

/** Loads the page with a wrong clock and its timer at the global `elapsed`, and returns a function that sends it a state. */
async function openWithFixtures(page, url) {
  await page.addInitScript(`
    window.elapsed = 0;
    performance.now = () => elapsed;
    Date.now = () => ${ago(100_000)};
    window.EventSource = function () { window.stream = this; this.close = () => {}; };`);
  await page.goto(url);
  return (state) =>
    page.evaluate((data) => globalThis.stream.onmessage({ data }), JSON.stringify(state));
}

module.exports = { MARKUP, NOW, broken, crowded, healthy, openWithFixtures };
