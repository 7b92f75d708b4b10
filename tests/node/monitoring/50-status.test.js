'use strict';
// The status page in a browser, served by a Node and by a Python member. Their leader is killed while one looks, and both
// pages show who follows, without being loaded again. With PICTURE=docs/status.png it renews the picture of docs/status.md.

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
    app.mount("/leader", status.page(election))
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
    const serve = statusPage(election);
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
      await shows(page, 'hold', /^term \d+ · last seen \d\.\d s ago$/);
      await shows(page, 'count', /^Members: 3$/);
      await shows(page, 'members', /version 4\.2 · note <img src="x"/);
      await page.evaluate('window.sameDocument = true');
    }

    first.kill('SIGKILL');
    await election.runOnce('report <i>', 1, () => {}, { grace: LIMIT_MS });
    await assert.rejects(election.runOnce('sweep', Date.now(), () => assert.fail('no <b>disk')));
    await shows(pages[0], 'jobs', /^sweep\s+failed\s[^]*report <i>\s+done\s+tick 1 · on web-2/);
    await shows(pages[0], 'jobs', /Last failure: tick .* on web-2: AssertionError: no <b>disk/);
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
      assert.match(await page.title(), /^web-2 leads billing$/);
      assert.ok(await page.evaluate('window.sameDocument'));
      const [wide, room] = await page.evaluate('[document.body.scrollWidth, innerWidth]');
      assert.ok(wide <= room, `${wide} of ${room} px`);
    }
    await shows(pages[0], 'hold', /^term \d+ · \d\.\d s left$/);
    const { PICTURE } = process.env;
    const clip = { x: 0, y: 0, width: 360, height: 392 };
    if (PICTURE) await pages[0].screenshot({ path: PICTURE, clip });

    // A server that stands still sends nothing, and closes nothing either.
    python.kill('SIGSTOP');
    await shows(pages[1], 'silent', /^No update since /);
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
    const server = createServer(statusPage(await started(t, { ...place, label: 'web-3' })));
    await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
    t.after(() => server.close().closeAllConnections());

    const viewport = { width: 360, height: 900 };
    const page = await open(t, `http://127.0.0.1:${server.address().port}/`, { viewport });
    await shows(page, 'changes', /www/);
    assert.equal(
      await page.locator('#changes span + span').textContent(),
      `</script><h1> replaced ${label.replace('\u2069\u202e', '??')}, which shut down.`,
    );
    assert.equal(await page.locator('img, form, button, input, a').count(), 0);
    assert.ok(await page.evaluate('document.body.scrollWidth <= innerWidth'));
    assert.deepEqual(page.troubles, []);
  });

  it('shows a line of the history that has no milliseconds since the start', async (t) => {
    const election = await leading(t, { name: 'reports', url: 'memory:', label: 'web-1' });
    await Promise.all([next(election, 'elected'), election.resign()]);
    assert.match(election.history().at(-1), /^\S+Z web-1 was elected again after it resigned$/);
    const server = createServer(statusPage(election));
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
    const server = createServer(statusPage(await started(t, { ...place, hidden: true })));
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
    await shows(page, 'hold', /^unowned: eu, us, <img src="x">/);
    await shows(page, 'members', /^web-1\s+owns 0\s+not eligible/);
    assert.deepEqual(page.troubles, []);
  });
});
