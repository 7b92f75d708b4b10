'use strict';
// Chromium for the tests of one file, and what they do with a page.

const { execFileSync } = require('node:child_process');
const { createServer } = require('node:http');
const path = require('node:path');
const { after, before } = require('node:test');
const { chromium } = require('playwright-core');
const { statusPage } = require('interrex/status');
const { LIMIT_MS, leading, until } = require('../elections.js');
const states = require('./states.js');

const BROWSER = 'chromium-headless-shell';
const ROOT = path.join(__dirname, '..', '..', '..', '..');
const PLAIN_HOST = 'ops.test'; // unlike a loopback address, it is no secure context

async function serve(t, handler) {
  const server = createServer(handler);
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close().closeAllConnections());
  return server.address().port;
}

function shows(page, selector, what) {
  let text;
  return until(
    async () => what.test((text = await page.locator(selector).innerText())),
    () => `${selector} says ${what}, and not: ${text}`,
  );
}

/** Call it in a suite. */
function withBrowser() {
  let browser;
  before(async () => {
    execFileSync('scripts/bootstrap.sh', [BROWSER], { cwd: ROOT, stdio: 'inherit' });
    browser = await chromium.launch({
      executablePath: `/usr/bin/${BROWSER}`,
      args: [`--host-resolver-rules=MAP ${PLAIN_HOST} 127.0.0.1`, '--no-proxy-server'],
    });
  });
  after(() => browser?.close());

  async function newPage(t) {
    const page = await browser.newPage();
    t.after(() => page.close());
    page.setDefaultTimeout(LIMIT_MS);
    return page;
  }

  async function withFixtures(t, host = '127.0.0.1') {
    const port = await serve(t, statusPage(await leading(t, { name: 'shop', url: 'memory:' })));
    const page = await newPage(t);
    return { page, send: await states.openWithFixtures(page, `http://${host}:${port}/`) };
  }

  return { newPage, withFixtures };
}

module.exports = { PLAIN_HOST, serve, shows, withBrowser };
