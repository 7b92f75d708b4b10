'use strict';
// Renews docs/status.png, in about a minute. It runs two instances of an application on Redis until its export fails.
// It reduces the colours, because the picture ships in the npm package, which has a size limit.

const { execFileSync } = require('node:child_process');
const { once } = require('node:events');
const { createServer } = require('node:http');
const path = require('node:path');
const { setTimeout } = require('node:timers/promises');
const { Queue } = require('bullmq');
const { chromium } = require('playwright-core');
const { Election } = require('interrex');
const { feedQueue } = require('interrex/bullmq');
const { statusPage } = require('interrex/status');
const { startRedis } = require('../redis.js');

const ROOT = path.join(__dirname, '../../../..');
const PICTURE = path.join(ROOT, 'docs/status.png');
const work = () => setTimeout(100 + 700 * Math.random());

async function* orders({ after = 0, signal, leadership }) {
  for (let order = after + 1; ; order++) {
    yield { position: order, at: Date.now(), jobs: [{ name: 'invoice', data: { order } }] };
    await setTimeout(100, null, { signal });
    leadership.progress();
  }
}

function instance(label, url, queue) {
  const election = new Election({ name: 'billing', url, label, profile: 'steady' });
  let exported = 0;
  election.every('send-invoices', 5000, work, { retry: false });
  election.every('refresh-prices', 3000, work, { retry: false });
  election.every(
    'export',
    10_000,
    async () => {
      await work();
      if (++exported > 5) throw new Error('disk full');
    },
    { retry: false },
  );
  feedQueue(queue, election, { name: 'orders' }, orders);
  return election;
}

async function main() {
  const packages = ['chromium-headless-shell', 'pngquant'];
  execFileSync(path.join(ROOT, 'scripts/bootstrap.sh'), packages, { stdio: 'inherit' });
  const browser = await chromium.launch({ executablePath: '/usr/bin/chromium-headless-shell' });
  const store = await startRedis();
  const url = `redis://127.0.0.1:${store.port}`;
  const queue = new Queue('invoices', { connection: { url } });
  const elections = ['web-1', 'web-2'].map((label) => instance(label, url, queue));
  const server = createServer(statusPage(elections[0], { details: true })).listen(0, '127.0.0.1');
  try {
    await once(server, 'listening');
    for (const election of elections) await election.start();
    await elections[0].whenLeader();
    await elections[0].withLock('refund:42', async () => {
      while ((await elections[0].problems()).length === 0) await setTimeout(1000);
      const page = await browser.newPage({ viewport: { width: 1000, height: 600 } });
      await page.goto(`http://127.0.0.1:${server.address().port}/`);
      await page.locator('#verdict.alarm').waitFor();
      await page.screenshot({ path: PICTURE, fullPage: true });
    });
    execFileSync('pngquant', ['--force', '--strip', '--nofs', '--output', PICTURE, '64', PICTURE]);
  } finally {
    await browser.close();
    server.close();
    await Promise.all(elections.map((election) => election.stop()));
    await queue.close();
    await store.stop();
  }
}

main();
