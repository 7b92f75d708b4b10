'use strict';
// What an operator does on the status page, in a browser: finding a job, copying a command, and reading it all.

const assert = require('node:assert/strict');
const { exec, execFileSync, spawn } = require('node:child_process');
const { hostname } = require('node:os');
const { after, before, describe, it } = require('node:test');
const { promisify } = require('node:util');
const { Queue } = require('bullmq');
const { feedQueue } = require('interrex/bullmq');
const { statusPage } = require('interrex/status');
const { leading, open, started, until } = require('../support/elections.js');
const { PLAIN_HOST, serve, shows, withBrowser } = require('../support/monitoring/browser.js');
const states = require('../support/monitoring/states.js');
const { freePort, startRedis } = require('../support/redis.js');

const PYTHON = `
import sys, time, uvicorn
from interrex import Election, status
with Election(name="shop", url="memory:") as election:
    while not election.is_leader():
        time.sleep(0.01)
    for name in sys.argv[2:]:
        election.run_once(name, 1, lambda *_: None)
    uvicorn.run(status.page(election), port=int(sys.argv[1]), log_level="warning", lifespan="off")`;

describe('an operator on the status page', () => {
  let store;
  const { newPage, withFixtures } = withBrowser();
  before(async () => {
    store = await startRedis();
  });
  after(() => store?.stop());

  it('finds any job on every server, and can list them all', async (t) => {
    const url = `redis://127.0.0.1:${store.port}`;
    const election = await leading(t, { name: 'shop', url });
    const last = 'zz Müller & Co+100%';
    const names = [...Array.from({ length: 130 }, (_, i) => `tenant-${i}`), last];
    await Promise.all(names.map((name) => election.runOnce(name, 1, () => {})));

    const ports = [await serve(t, statusPage(election)), await freePort(), await freePort()];
    const observe = ['run', '--name', 'shop', '--url', url, '--candidate=false'];
    for (const [program, ...args] of [
      ['python3', '-c', PYTHON, String(ports[1]), ...names],
      ['interrex', ...observe, '--http', String(ports[2])],
    ]) {
      const child = spawn(program, args, { stdio: 'inherit' });
      t.after(() => child.kill('SIGKILL'));
    }

    const page = await newPage(t);
    for (const port of ports) {
      const address = `http://127.0.0.1:${port}/?myjob=1`;
      await until(() => fetch(address).then(Boolean, () => false), `${address} is served`);
      await page.goto(address);
      await shows(page, '#jobs', /This page has 100 of 131\./);
      const listed = await page.locator('#jobs td:first-child .name').allTextContents();
      const missing = names.find((name) => !listed.includes(name));
      for (const name of [missing, last]) {
        await page.fill(
          '#filter',
          name.replace(/[a-z]/g, (letter) => letter.toUpperCase()),
        );
        await page.locator('#jobs .name').getByText(name, { exact: true }).waitFor();
      }
      await page.fill('#filter', 'tenant');
      await shows(page, '#jobs', /the first 100 matches/);
      await page.fill('#filter', 'none');
      await shows(page, '#jobs', /No job has that in its name/);
      await page.fill('#filter', '');
    }

    const command = await page.locator('#jobs code').textContent();
    const env = { ...process.env, INTERREX_URL: url };
    const printed = execFileSync('sh', ['-c', command], { env, encoding: 'utf8' });
    for (const name of names) assert.ok(printed.includes(name), name);
  });

  it('finds a name in any case and as it is shown, also after a reload, and runs its command', async (t) => {
    const election = await leading(t, { name: 'names', url: store.url });
    const secret = 'sync https://app:hunter2@crm.example/';
    const names = [...Array.from({ length: 130 }, (_, i) => `tenant-${i}`), 'zÜbersicht', secret];
    await Promise.all(names.map((name) => election.runOnce(name, 1, () => {})));
    const page = await newPage(t);
    await page.goto(`http://127.0.0.1:${await serve(t, statusPage(election))}/`);
    const lists = (what) =>
      until(async () => {
        const listed = await page.locator('#jobs td:first-child .name').allTextContents();
        return listed.length === 1 && what.test(listed[0]) && listed[0];
      }, `only ${what} is listed`);

    await page.fill('#filter', 'übersicht');
    await lists(/^zÜbersicht$/);
    await page.reload();
    await lists(/^zÜbersicht$/);
    assert.equal(await page.inputValue('#filter'), 'übersicht');

    await page.fill('#filter', 'hunter2');
    await shows(page, '#jobs', /No job has that in its name/);
    await page.fill('#filter', 'sync h');
    const shown = await lists(/\*\*\*/);
    await page.fill('#filter', 'tenant');
    await page.fill('#filter', shown);
    await lists(/^sync/);

    let runs = 0;
    const soon = new Date(Date.now() + 3000);
    const daily = `${soon.getUTCSeconds()} ${soon.getUTCMinutes()} ${soon.getUTCHours()} * * *`;
    election.on('error', () => {});
    election.every(secret, daily, () => assert.ok(runs++ > 0), { retry: true, timeZone: 'UTC' });
    await shows(page, '#usage', /first set INTERREX_URL/);
    await shows(page, '#problems', /--run/);
    const remedy = await page.locator('#problems code').textContent();
    assert.doesNotMatch(remedy, /hunter2/);
    const env = { ...process.env, INTERREX_URL: store.url };
    const sh = async (command) => (await promisify(exec)(command, { env })).stdout;
    await sh(remedy);
    await until(() => runs === 2, 'the run');

    await shows(page, '#hosts', /lists the host and process of each id/);
    const members = await sh(await page.locator('#hosts code').textContent());
    assert.ok(members.includes(election.id.slice(0, 8)) && members.includes(hostname()), members);
  });

  it('reads the whole error that a hundred of five hundred jobs share', async (t) => {
    const place = { name: 'crowd', url: store.url, links: 'off' };
    const leader = await leading(t, place);
    const message = `connect ECONNREFUSED 10.0.0.7:5432, ${'while reading the invoices, '.repeat(5)}at last`;
    const run = (n) =>
      leader.runOnce(`tenant-${n}`, 1, () => n % 5 === 0 && Promise.reject(new Error(message)));
    await Promise.allSettled(Array.from({ length: 500 }, (_, n) => run(n)));
    const reader = await started(t, { ...place, candidate: false });
    const page = await newPage(t);
    await page.goto(`http://127.0.0.1:${await serve(t, statusPage(reader, { details: true }))}/`);
    await shows(page, '#verdict', /^100 problems$/);
    const errors = (await reader.jobs()).map((it) => it.lastFailure?.message).filter(Boolean);
    assert.deepEqual(errors, Array(100).fill(message));
    assert.ok((await page.locator('#jobs').innerText()).includes(message));
  });

  it("sees on a dead instance's page who led then, and how long ago things were", async (t) => {
    const { page, send } = await withFixtures(t);
    await send(states.healthy);
    await shows(page, '#jobs', /\s3 min ago/);
    await page.evaluate('elapsed = 600_000');
    await shows(page, '#who', /^At .*: web-1 led$/);
    await shows(page, '#jobs', /\s13 min ago/);
    assert.equal(
      await page.evaluate("getComputedStyle(document.querySelector('#who')).fontWeight"),
      '400',
    );
    await send(states.healthy);
    await shows(page, '#who', /^web-1 leads$/);
  });

  it('keeps the focus on a command while other problems clear, and never gets another', async (t) => {
    const { page, send } = await withFixtures(t);
    const { problems } = states.broken;
    const focused = () =>
      page.evaluate(
        'document.activeElement.previousElementSibling?.textContent ?? document.activeElement.id',
      );
    await send(states.broken);
    await page.locator('#problems button').nth(1).focus();
    await send({ ...states.broken, problems: problems.slice(1), problemCount: 3 });
    assert.equal(await focused(), problems[1].remedy);
    await send({ ...states.broken, problems: problems.slice(2), problemCount: 2 });
    assert.equal(await focused(), 'verdict');
  });

  for (const host of ['127.0.0.1', PLAIN_HOST]) {
    it(`copies a command by keyboard at ${host}, with its exact names`, async (t) => {
      const { page, send } = await withFixtures(t, host);
      assert.equal(await page.evaluate('isSecureContext'), host !== PLAIN_HOST);
      const name = 'a  שלום\u202eb';
      const problems = [{ ...states.broken.problems[1], remedy: `printf %s '${name}'` }];
      await send({ ...states.healthy, problems, problemCount: 1 });
      await page.keyboard.press('Tab');
      await page.keyboard.press('Enter');
      await shows(page, '#problems button', /^Copied$/);

      await page.evaluate("document.body.append(document.createElement('textarea'))");
      await page.press('textarea', 'ControlOrMeta+V');
      const pasted = await page.inputValue('textarea');
      assert.equal(pasted, await page.locator('#problems code').textContent());
      assert.equal(execFileSync('sh', ['-c', pasted], { encoding: 'utf8' }), name);
    });
  }

  it('gets no verdict until the member has read the jobs', async (t) => {
    const own = await startRedis();
    t.after(() => own.stop());
    const place = { name: 'shop', url: own.url, timeout: 600_000, links: 'off' };
    const leader = await leading(t, place);
    await assert.rejects(leader.runOnce('sweep', 1, () => assert.fail('no disk')));
    const port = await serve(t, statusPage(await started(t, { ...place, candidate: false })));
    const page = await newPage(t);

    own.process.kill('SIGSTOP');
    await page.goto(`http://127.0.0.1:${port}/`);
    await shows(page, '#who', /leads$/);
    const first = await page.locator('header').innerText();
    own.process.kill('SIGCONT');
    assert.match(first, /^Status unknown\s+This member is still reading/);
    await shows(page, 'header', /^1 problem\s+Checked the election and 1 job\./);
    await leader.stop();
  });

  it('sees a member as silent only once it should have been seen again', async (t) => {
    const { page, send } = await withFixtures(t);
    const [leader] = states.healthy.members;
    const standby = { ...leader, id: 'b'.repeat(32), label: 'web-2', role: 'follower' };
    const election = await started(t, { name: 'seen', url: store.url, timeout: 15_000 });
    const { timeoutMs } = JSON.parse(election[Symbol.for('interrex.state')]('', false));
    const notesAfter = async (lastSeenMs) => {
      const members = [leader, standby].map((member) => ({ ...member, lastSeenMs }));
      await send({ ...states.healthy, id: null, timeoutMs, members, memberCount: 2 });
      return (await page.locator('main').textContent()).match(/last seen [\d.]+ s ago/g);
    };
    assert.equal(await notesAfter(16_500), null);
    assert.deepEqual(await notesAfter(31_000), ['last seen 31.0 s ago']);
  });

  it('sees why the leader changed, and from which id, while details are off', async (t) => {
    const place = { name: 'changes', url: 'memory:' };
    const first = await leading(t, { ...place, label: 'web-1' });
    const second = await started(t, { ...place, label: 'web-2' });
    const [before, after] = [first, second].map(({ id }) => id.slice(0, 8));
    await Promise.all([first.stop(), second.whenLeader()]);
    const page = await newPage(t);
    await page.goto(`http://127.0.0.1:${await serve(t, statusPage(second))}/`);
    assert.equal(
      await page.locator('#changes span + span').first().textContent(),
      `${after} replaced ${before}, which shut down.`,
    );
    assert.doesNotMatch(await page.locator('main').textContent(), /web-/);
  });

  it('gets no all-clear from a member that starts while the page is open', async (t) => {
    const place = { name: 'late', url: store.url, links: 'off' };
    const leader = await leading(t, place);
    await assert.rejects(leader.runOnce('sweep', 1, () => assert.fail('no disk')));
    const watcher = open(t, { ...place, candidate: false });
    const port = await serve(t, statusPage(watcher));
    const page = await newPage(t);

    await page.goto(`http://127.0.0.1:${port}/`);
    await shows(page, 'header', /not connected/);
    await watcher.start();
    await shows(page, 'header', /^(1|No known) problem/);
    assert.match(await page.locator('header').innerText(), /^1 problem/);
  });

  it('gets updates again after a stream has gone silent', async (t) => {
    const page = await newPage(t);
    const handler = statusPage(await leading(t, { name: 'shop', url: 'memory:' }));
    let streams = 0;
    const port = await serve(t, (request, response) => {
      if (request.headers.accept !== 'text/event-stream' || streams++ > 0)
        return handler(request, response);
      response.writeHead(200, { 'content-type': 'text/event-stream' });
      response.write(`data: ${JSON.stringify(states.healthy)}\n\n`);
    });
    await page.goto(`http://127.0.0.1:${port}/`);
    await shows(page, '#verdict', /^No problems$/);
    await shows(page, '#verdict', /^No known problems$/);
  });

  it("reads a retry and its failure by the member's clock", async (t) => {
    const { page, send } = await withFixtures(t);
    const job = states.broken.jobs.at(-1);
    const lastFailure = { ...job.lastFailure, at: states.NOW - 10_000 };
    await send({
      ...states.healthy,
      jobs: [{ ...job, lastFailure, retryAt: states.NOW + 50_000 }],
    });
    await shows(
      page,
      '#jobs',
      /Last failure 10 s ago [^]*\s3 min ago\s[^]*retry in 50 s\s+in 7 min/,
    );
  });

  it('sees right-to-left names in the order of their sentence', async (t) => {
    const { page, send } = await withFixtures(t);
    const { leader } = states.healthy;
    const meta = { first: 'שרת ראשי', مدينة: 7 };
    await send({ ...states.healthy, members: [{ ...leader, meta }] });
    const names = page.locator('#members bdi');
    assert.deepEqual(await names.allTextContents(), ['שרת ראשי', 'مدينة']);
    const [first, second] = await Promise.all([0, 1].map((i) => names.nth(i).boundingBox()));
    assert.ok(first.x < second.x);
  });

  it('sees the leader, the problems and how to get more while details are off', async (t) => {
    const { page, send } = await withFixtures(t);
    const hidden = ['label', 'runner', 'holder', 'key', 'position', 'history'];
    const isHidden = (key, owner) => hidden.includes(key) || (key === 'message' && !owner.kind);
    const text = JSON.stringify(states.broken, function (key, value) {
      return isHidden(key, this) ? null : value;
    });
    await send({ ...JSON.parse(text), details: false });
    await shows(page, 'header', /^4 problems\s[^]*\saaaaaaaa leads$/);
    assert.equal(await page.locator('#problems code').count(), 4);
    await shows(page, '#private', /details: true.*guards.*details=True.*--http-details/);
    assert.doesNotMatch(await page.locator('main').textContent(), /null|undefined/);
    await send(states.broken);
    await shows(page, 'header', /\sweb-1 leads$/);
    assert.equal(await page.locator('#private').textContent(), '');
  });

  it("sees no feed's position, and no id that matches no member, while details are off", async (t) => {
    const url = `redis://127.0.0.1:${store.port}`;
    const election = await leading(t, { name: 'private', url, label: 'web-1' });
    election.on('error', () => {});
    const queue = new Queue('private', { connection: { url } });
    t.after(() => queue.close());
    const positions = { text: 'page-4711', number: 4711, bigint: 4711n };
    for (const [name, position] of Object.entries(positions)) {
      feedQueue(queue, election, { name }, async function* ({ after }) {
        if (after === undefined) yield { position, jobs: [{ name: 'invoice', data: {} }] };
        throw new Error('the source is down');
      });
    }
    const lock = await election.lock('export');
    const page = await newPage(t);

    await page.goto(`http://127.0.0.1:${await serve(t, statusPage(election, { details: true }))}/`);
    await shows(page, '#feeds', /(4711: the source is down[^]*on web-1[^]*){3}/);
    await shows(page, '#locks', /export\s+web-1/);

    await page.goto(`http://127.0.0.1:${await serve(t, statusPage(election))}/`);
    await shows(page, '#feeds', /(Last error[^]*hidden[^]*){3}/);
    assert.doesNotMatch(await page.locator('#feeds').innerText(), /position|4711|\bon /);
    await shows(page, '#locks', /hidden\s+hidden/);
    await lock.release();
  });
});
