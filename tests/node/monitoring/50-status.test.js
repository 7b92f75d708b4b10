'use strict';
// The status page in a browser, served by a Node and by a Python member. Their leader is killed while one looks, and both
// pages show who follows, without being loaded again. States that take minutes to arise come from fixtures.

const assert = require('node:assert/strict');
const { execFileSync, spawn } = require('node:child_process');
const { createServer } = require('node:http');
const path = require('node:path');
const { after, before, describe, it } = require('node:test');
const fastify = require('fastify');
const { chromium } = require('playwright-core');
const { Partitions } = require('interrex');
const { statusPage } = require('interrex/status');
const { run } = require('../support/child.js');
const { LIMIT_MS, leading, next, started, until } = require('../support/elections.js');
const states = require('../support/monitoring/states.js');
const { freePort, startRedis } = require('../support/redis.js');

const BROWSER = 'chromium-headless-shell'; // the Debian package, and its program
const ROOT = path.join(__dirname, '..', '..', '..');

const LEADER = `
  const { Election } = require('interrex');
  const election = new Election(settings);
  election.once('elected', () => console.log('leads'));
  election.start();`;

const PYTHON = `
import json, sys
import fastapi, uvicorn
from interrex import Election, status
settings = json.loads(sys.argv[1])
port = settings.pop("port")
app = fastapi.FastAPI()
with Election(**settings) as election:
    app.mount("/leader", status.page(election, details=True))
    uvicorn.run(app, port=port, log_level="warning")`;

describe('the status page', () => {
  let store;
  let browser;
  before(async () => {
    execFileSync('scripts/bootstrap.sh', [BROWSER], { cwd: ROOT, stdio: 'inherit' });
    store = await startRedis();
    browser = await chromium.launch({ executablePath: `/usr/bin/${BROWSER}` });
  });
  after(async () => {
    await browser?.close();
    await store?.stop();
  });

  /** A page that has to do without errors, and without anything from elsewhere. */
  async function open(t, url, look) {
    await until(() => fetch(url).then(Boolean, () => false), `${url} is served`);
    const page = await browser.newPage(look);
    t.after(() => page.close());
    page.setDefaultTimeout(LIMIT_MS);
    page.troubles = [];
    page.on('pageerror', (error) => page.troubles.push(error.message));
    page.on('console', (said) => page.troubles.push(said.text()));
    page.on('request', (asked) => asked.url() === url || page.troubles.push(asked.url()));
    await page.goto(url);
    assert.equal(await page.locator('#terms[open]').count(), 0);
    await page.locator('#terms').evaluate((terms) => (terms.open = true));
    return page;
  }

  const shows = (page, id, what) =>
    until(
      async () => what.test(await page.locator(`#${id}`).innerText()),
      () => `#${id} says ${what}`,
    );

  it('shows the successor of a leader that is killed', async (t) => {
    const place = { name: 'billing', url: `redis://127.0.0.1:${store.port}` };
    const note = '<img src="x" onerror="console.log(0)">';
    const first = run(t, LEADER, { ...place, label: 'web-1 <b>', meta: { version: '4.2', note } });
    await first.line('leads');

    const election = await started(t, { ...place, label: 'web-2', meta: { version: '4.3' } });
    const server = fastify({ forceCloseConnections: true });
    const serve = statusPage(election, { details: true });
    server.get('/leader', (request, reply) => {
      reply.hijack();
      serve(request.raw, reply.raw);
    });
    await server.listen({ port: 0, host: '127.0.0.1' });
    t.after(() => server.close());

    const port = await freePort();
    const observer = JSON.stringify({ ...place, port, label: 'reports', candidate: false });
    const python = spawn('python3', ['-c', PYTHON, observer], { stdio: 'inherit' });
    t.after(() => python.kill('SIGKILL'));

    const phone = { viewport: { width: 360, height: 740 }, colorScheme: 'dark' };
    const pages = await Promise.all([
      open(t, `http://127.0.0.1:${server.server.address().port}/leader`, phone),
      open(t, `http://127.0.0.1:${port}/leader/`, { viewport: { width: 760, height: 900 } }),
    ]);
    for (const page of pages) {
      await shows(page, 'who', /^web-1 <b> leads$/);
      await shows(page, 'hold', /^term \d+$/);
      await shows(page, 'count', /^Members: 3$/);
      await shows(page, 'members', /version 4\.2 · note <img src="x"/);
      await shows(page, 'members', /web-2\s+standby\s/);
      await shows(page, 'teller', /^Reported by \S+ Two leaders can overlap, /);
      assert.doesNotMatch(await page.locator('main').innerText(), /follower/);
      await page.evaluate('window.sameDocument = true');
    }

    first.kill('SIGKILL');
    await election.runOnce('report <i>', 1, () => {}, { grace: LIMIT_MS });
    await assert.rejects(election.runOnce('sweep', Date.now(), () => assert.fail('no <b>disk')));
    await shows(
      pages[0],
      'jobs',
      /sweep\s[^]*\sfailed\s[^]*report <i>\s+done\s+.*\s+tick 1 · on web-2/,
    );
    await shows(pages[0], 'jobs', /Last failure .* on web-2: AssertionError: no <b>disk/);
    await shows(
      pages[0],
      'problems',
      /^job-failed\s+sweep\s[^]*no <b>disk[^]*interrex jobs --name billing/,
    );
    await until(async () => (await pages[0].title()) === '1 problem · billing', 'the title');
    assert.equal(await pages[0].locator('#jobs .runs .failed').count(), 1);
    for (const page of pages) {
      await shows(page, 'who', /^web-2 leads$/);
      await shows(
        page,
        'since',
        /^Since .*\d{4}.*, when it replaced web-1 <b>, which died or lost its connection\.$/,
      );
      await shows(
        page,
        'changes',
        /^.*\d{4}.*\sweb-2 replaced web-1 <b>, which died or lost its connection\.\s.*\d{4}.*\sweb-1 <b> became the first leader\.$/,
      );
      await shows(page, 'history', /sees term \d+ beat \d+ of web-2|leads term/);
      assert.ok(await page.evaluate('window.sameDocument'));
      const [wide, room] = await page.evaluate('[document.body.scrollWidth, innerWidth]');
      assert.ok(wide <= room, `${wide} of ${room} px`);
    }
    await shows(pages[0], 'hold', /^term \d+ · \d\.\d s left$/);

    // A server that stands still sends nothing, and closes nothing either.
    python.kill('SIGSTOP');
    await shows(pages[1], 'silent', /^No update since /);
    await shows(pages[1], 'verdict', /^Status unknown$/);
    python.kill('SIGCONT');
    await shows(pages[1], 'silent', /^$/);
    for (const page of pages) assert.deepEqual(page.troubles, []);
  });

  it('tells a later member of a predecessor with a hostile label, as text', async (t) => {
    const place = { name: 'exports', url: `redis://127.0.0.1:${store.port}` };
    const label = `<img src=x onerror=console.log(0)>"\\$&\u2069\u202e${'w'.repeat(80)}`;
    const first = await leading(t, { ...place, label });
    const second = await started(t, { ...place, label: '</script><h1>' });
    await Promise.all([first.stop(), second.whenLeader()]);
    const server = createServer(
      statusPage(await started(t, { ...place, label: 'web-3' }), { details: true }),
    );
    await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
    t.after(() => server.close().closeAllConnections());

    const viewport = { width: 360, height: 900 };
    const page = await open(t, `http://127.0.0.1:${server.address().port}/`, { viewport });
    await shows(page, 'changes', /www/);
    assert.equal(
      await page.locator('#changes span + span').textContent(),
      `</script><h1> replaced ${label.replace('\u2069\u202e', '??')}, which shut down.`,
    );
    assert.equal(
      await page.locator('img, form, button:not(#check *), input:not(#filter), a').count(),
      0,
    );
    assert.ok(await page.evaluate('document.body.scrollWidth <= innerWidth'));
    assert.deepEqual(page.troubles, []);
  });

  it('shows a line of the history that has no milliseconds since the start', async (t) => {
    const election = await leading(t, { name: 'reports', url: 'memory:', label: 'web-1' });
    await Promise.all([next(election, 'elected'), election.resign()]);
    assert.match(election.history().at(-1), /^\S+Z web-1 was elected again after it resigned$/);
    const server = createServer(statusPage(election, { details: true }));
    await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
    t.after(() => server.close().closeAllConnections());

    const page = await open(t, `http://127.0.0.1:${server.address().port}/`);
    await shows(
      page,
      'history',
      /^\d.*\sweb-1 was elected again after it resigned\s\d.*\sleader: leads term/,
    );
    assert.deepEqual(page.troubles, []);
  });

  it("shows a running job's schedule", async (t) => {
    const election = await leading(t, { name: 'nightly', url: 'memory:' });
    election.every('sweep', 300_000, () => {}, { retry: false });
    election.every('bill', '0 3 * * *', () => {}, { timeZone: 'UTC', retry: false });
    const server = createServer(statusPage(election, { details: true }));
    await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
    t.after(() => server.close().closeAllConnections());

    const page = await open(t, `http://127.0.0.1:${server.address().port}/`);
    await shows(page, 'jobs', /bill\s+0 3 \* \* \* UTC\s/);
    await shows(page, 'jobs', /sweep\s+every 5 min\s/);
    assert.deepEqual(page.troubles, []);
  });

  it('shows who owns which partitions, with their names as text', async (t) => {
    const place = { name: 'imports', url: `redis://127.0.0.1:${store.port}` };
    const partitions = ['eu', 'us', '<img src="x">'];
    const one = new Partitions({ ...place, partitions, label: 'web-1', weight: 2 });
    const two = new Partitions({ ...place, partitions, label: 'web-2' });
    t.after(() => Promise.all([one.stop(), two.stop()]));
    await one.start();
    await until(() => one.owned().length === 3, 'the first member owns all');
    await two.start();
    await until(() => two.owned().length === 1, 'the second member owns its share');
    const server = createServer(
      statusPage(await started(t, { ...place, hidden: true }), { details: true }),
    );
    await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
    t.after(() => server.close().closeAllConnections());

    const page = await open(t, `http://127.0.0.1:${server.address().port}/`);
    await shows(
      page,
      'members',
      /^web-1\s+owns 2\s+weight 2 · eu, us\s+web-2\s+owns 1\s+<img src="x">$/,
    );
    await shows(page, 'who', /^3 of 3 partitions owned$/);
    await Promise.all([one.setEligible(false), two.setEligible(false)]);
    await shows(page, 'notice', /^unowned: eu, us, <img src="x">/);
    assert.equal(await page.locator('#verdict.healthy').count(), 0);
    await shows(page, 'members', /^web-1\s+owns 0\s+not eligible/);
    assert.deepEqual(page.troubles, []);
  });

  it('opens with the verdict', async (t) => {
    const server = createServer(statusPage(await leading(t, { name: 'shop', url: 'memory:' })));
    await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
    t.after(() => server.close().closeAllConnections());
    const page = await browser.newPage({ viewport: { width: 360, height: 740 } });
    t.after(() => page.close());
    page.setDefaultTimeout(LIMIT_MS);
    const send = await states.openWithFixtures(page, `http://127.0.0.1:${server.address().port}/`);
    const texts = (selector) => page.locator(selector).allTextContents();
    const green = () => texts('#verdict.healthy');

    await t.test('which is green only for fresh and complete data', async () => {
      assert.deepEqual(await green(), []);
      const doubts = [
        { problems: null },
        { connected: false },
        { leader: null },
        { feeds: [{ ...states.healthy.feeds[0], owner: null }] },
        { jobCount: 0, feedCount: 0 },
      ];
      for (const doubt of doubts) {
        await send({ ...states.healthy, ...doubt });
        assert.deepEqual(await green(), [], JSON.stringify(doubt));
      }
      await send(states.healthy);
      assert.deepEqual(await green(), ['No problems']);
      await page.evaluate('elapsed += 5000');
      await assert.rejects(send({ ...states.healthy, jobs: 'malformed' }));
      await shows(page, 'verdict', /^Status unknown$/);
      assert.deepEqual(await green(), []);
    });

    await t.test('and lists the work with problems first, as text', async () => {
      await send(states.broken);
      assert.deepEqual(await texts('#verdict.alarm'), ['4 problems']);
      assert.deepEqual(
        await page.locator('code').allInnerTexts(),
        states.broken.problems.map(({ remedy }) => remedy),
      );
      const names = (id) => texts(`#${id} td:first-child .name`);
      assert.deepEqual(await names('jobs'), ['nightly', 'sync', states.MARKUP, 'orders']);
      assert.deepEqual(await names('feeds'), ['orders', 'sync']);
      assert.deepEqual(await texts('td .alarm'), ['missed', 'overdue', 'failed', 'hung']);
      assert.deepEqual(await texts('.runs .missed, .runs .overdue'), ['2 missed', 'overdue']);
      assert.deepEqual(await names('locks'), [states.MARKUP, 'export:42', 'new']);
      assert.deepEqual(await texts('#locks td:last-child'), ['5 h ago', '3 min ago', 'unknown']);
      assert.equal(await page.locator('img').count(), 0);
      assert.ok(await page.evaluate('document.body.scrollWidth <= innerWidth'));
    });

    await t.test("and gives each job's schedule", async () => {
      const shownAs = {
        '0 3 * * * Europe/Berlin': '0 3 * * * Europe/Berlin',
        'every 7200000 ms +90000 ms': 'every 2 h, offset by 1 min 30 s',
        'every 86400000 ms +17345 ms': 'every day, offset by 17 s',
        'every 5400000 ms': 'every 1 h 30 min',
        'every 1500 ms': 'every 1.5 s',
        [states.MARKUP]: states.MARKUP,
      };
      const [job] = states.healthy.jobs;
      const jobs = [...Object.keys(shownAs), null].map((schedule) => ({ ...job, schedule }));
      await send({ ...states.healthy, jobs, jobCount: jobs.length });
      assert.deepEqual(await texts('#jobs td:first-child .quiet'), Object.values(shownAs));
    });

    await t.test("and covers an application's other elections", async () => {
      const other = { ...states.healthy, name: 'reports', members: undefined };
      await send({ ...states.healthy, others: [other] });
      assert.deepEqual(await green(), ['No problems']);
      await shows(page, 'scope', /^Checked 2 elections, /);
      await send({ ...states.healthy, others: [{ ...other, leader: null }] });
      assert.deepEqual(await green(), []);
      await shows(page, 'scope', /^reports . No leader is known/);
      const [{ job: name }] = other.jobs;
      const problem = {
        ...states.broken.problems[0],
        kind: 'job-failed',
        name,
        election: 'reports',
      };
      const failing = { problemCount: 1, problems: [problem] };
      await send({ ...states.healthy, ...failing, others: [{ ...other, ...failing }] });
      assert.deepEqual(await texts('#jobs tr:has(.alarm) td:first-child p'), [name, 'in reports']);
      assert.deepEqual(await texts('#others .name'), ['reports', '1']);
    });

    await t.test('and lists a removed feed without doubting its health', async () => {
      const feed = { ...states.healthy.feeds[0], owner: null };
      const removed = [{ kind: 'removed-feed', name: feed.name, remedy: 'interrex purge' }];
      await send({ ...states.healthy, feeds: [feed], removed, removedCount: 1 });
      assert.deepEqual(await texts('#verdict.healthy'), ['No problems']);
      assert.deepEqual(await texts('#removed code'), ['interrex purge']);
    });

    await t.test('and says what it leaves out of 1,000 jobs', async () => {
      await send(states.crowded);
      await shows(page, 'problems', /95 more\s+This page has 100 of 250\./);
      await shows(page, 'jobs', /88 more\s+This page has 100 of 1,000\./);
      await page.locator('#jobs details').evaluate((rest) => (rest.open = true));
      await send(states.crowded);
      assert.equal(await page.locator('#jobs details[open] tbody tr').count(), 88);
      await send(states.healthy);
      assert.deepEqual(await texts('.alarm, code, #jobs details'), []);
    });
  });
});
