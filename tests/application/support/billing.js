'use strict';
// The service that runs the NestJS block of docs/start/production.md, with its feed, as printed.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { freePort } = require('../../node/support/redis.js');
const { hunks } = require('./diff.js');
const { Events } = require('./events.js');
const { BOOT, Instance, until } = require('./instance.js');
const { Operator } = require('./operator.js');
const { ROOT } = require('./project.js');

const read = (name) => fs.readFileSync(path.join(ROOT, 'docs/start', name), 'utf8');
const page = read('production.md') + read('production-programs.md');
const [, job] = page.match(/^## NestJS$.*?^```ts\n(.*?)^```/ms);
const [, feed] = page.match(/^### A feed in NestJS$.*?^```diff\n(.*?)^```/ms);
const printedModule = hunks(feed).reduce((text, [old, added]) => text.replace(old, added), job);
const [, printedRun] = page.match(/Start the job now.*?`(.*?)`/);

class Billing {
  serving = [];
  /** The name of a further job and feed in the instances that start from now on. */
  campaign = '';
  #instances = [];
  #site;
  #label;

  constructor(site, redis, label) {
    this.#site = site;
    this.#label = label;
    this.redis = redis;
    this.orders = new Events(redis, 'orders', 'invoices');
    this.orders.startWorker();
    this.operator = new Operator(site, 'billing', this);
  }

  async start() {
    const port = await freePort();
    const { project, logs, observe } = this.#site;
    const instance = new Instance({
      ...{ project, logs, observe },
      name: `${this.#label}-${this.#instances.length + 1}`,
      command: 'node dist/on-call/billing.js',
      environment: {
        PORT: port,
        INTERREX_URL: this.redis.url,
        REDIS_URL: this.redis.url,
        CAMPAIGN: this.campaign,
      },
    });
    this.#instances.push(Object.assign(instance, { port, connecting: new Set() }));
    const answers = async () => (await this.#site.request('GET /metrics', instance)).status === 200;
    await instance.until(answers, 'it answers', BOOT);
    this.serving.push(instance);
  }

  async retire(instance, signal = 'SIGTERM') {
    this.serving = this.serving.filter((other) => other !== instance);
    await instance.stop(signal);
  }

  /** A new order gets its invoice, and the page's command runs the nightly job. */
  async works() {
    await this.orders.append();
    await this.orders.delivered();
    const billed = () => this.#instances.flatMap((instance) => instance.lines(/^billed /)).length;
    const before = billed();
    const { status, output } = await this.operator.run(printedRun, {
      INTERREX_URL: this.redis.url,
    });
    assert.equal(status, 0, output);
    await until(() => billed() > before, 'the nightly job finishes');
  }

  async runsCampaign() {
    const signups = new Events(this.redis, this.campaign);
    await signups.append();
    signups.startWorker();
    await signups.delivered().finally(() => signups.stopWorker());
    const hasRun = (instance) => instance.lines(/^advertised /).length > 0;
    await until(() => this.serving.some(hasRun), `the job ${this.campaign} runs`);
  }

  async close() {
    await Promise.all(this.#instances.map((instance) => instance.stop('SIGKILL')));
    await this.orders.stopWorker();
  }
}

module.exports = { Billing, printedModule };
