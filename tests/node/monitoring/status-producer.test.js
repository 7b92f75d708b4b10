'use strict';
// The status page of an application that has only the README's poll tells whether it is producing, in a browser.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { Queue } = require('bullmq');
const { Redis } = require('ioredis');
const { statusPage } = require('interrex/status');
const { together, until } = require('../support/elections.js');
const { serve, shows, withBrowser } = require('../support/monitoring/browser.js');
const { startRedis } = require('../support/redis.js');

describe("the page of a producer's standby", () => {
  const { newPage } = withBrowser();

  it('follows the poll while it produces, is paused, hangs and recovers', async (t) => {
    const [store, database] = await Promise.all([startRedis(), startRedis()]);
    const place = { name: 'shop', url: store.url, links: 'off', heartbeat: 1000, timeout: 15_000 };
    const members = await together(t, { ...place, label: 'web-1' }, { ...place, label: 'web-2' });
    const due = new Redis(database.url); // without the README's timeout, so that the pass hangs
    const queue = new Queue('emails', { connection: { url: store.url } });
    t.after(async () => {
      database.process.kill('SIGCONT');
      due.disconnect();
      await queue.close();
      await Promise.all([store.stop(), database.stop()]);
    });
    for (const member of members) {
      const emails = member.fence(queue);
      member.poll('reminders', 1000, async () => {
        for (const id of await due.zrangebyscore('due', 0, Date.now())) {
          await emails.add('remind', { id }, { jobId: `remind-${id}` });
          await due.zrem('due', id);
        }
      });
    }
    const standby = members[1];
    const page = await newPage(t);
    await page.goto(`http://127.0.0.1:${await serve(t, statusPage(standby, { details: true }))}/`);
    const produces = async (id) => {
      await due.zadd('due', 0, id);
      await until(() => queue.getJob(`remind-${id}`), 'the job');
      await shows(page, '#polls', /reminders\s+polling\s[^]*on web-1[^]*every second/);
      await shows(page, 'header', /^No problems\s+Checked the election and 1 poll\./);
    };
    await produces(1);

    await standby.pauseJob('reminders');
    await shows(page, '#verdict', /^No problems, but 1 poll paused$/);
    await shows(page, '#polls', /reminders\s+paused\s[^]*without an end/);
    await standby.resumeJob('reminders');
    await produces(2);

    database.process.kill('SIGSTOP');
    await page.locator('#verdict').getByText('1 problem').waitFor({ timeout: 120_000 });
    assert.match(await page.locator('#problems').innerText(), /"reminders"[^]*web-1/);
    assert.match(await page.locator('#polls').innerText(), /reminders\s+failing\s/);
    database.process.kill('SIGCONT');
    await produces(3);
  });
});
