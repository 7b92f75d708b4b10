'use strict';
// Follows docs/start/tutorial.md in a new project, with the commands, files and diffs that the page prints.
// Only the address of Redis differs, and the packages are the locked ones.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');
const { hunks } = require('./support/diff.js');
const { startRedis } = require('../node/support/redis.js');
const { startCollector } = require('./support/collectors.js');
const { destinations, Instance, logFolder, until } = require('./support/instance.js');
const { duplicates } = require('./support/journal.js');
const { Project, ROOT } = require('./support/project.js');

const SENDING = /^sending invoices for /;

const block = (step, language) => step.match(new RegExp(`^\`{3}${language}\n(.*?)^\`{3}`, 'ms'))[1];
const inline = (step, start) => step.match(new RegExp(`\`(${start}[^\`]*)\``))[1];
const invoices = (instances) => instances.flatMap((instance) => instance.lines(SENDING));

function applyDiff(project, file, diff) {
  for (const [old, replacement] of hunks(diff)) project.replace(file, old, replacement);
}

/** Waits for more invoices, and returns the instance that has sent them. */
function sender(instances, count) {
  const before = instances.map((instance) => instance.lines(SENDING).length);
  const hasSent = (instance, index) => instance.lines(SENDING).length >= before[index] + count;
  return until(() => instances.find(hasSent), 'invoices are sent');
}

test('the tutorial runs as printed', async (t) => {
  const project = new Project();
  const logs = logFolder('tutorial');
  const redis = await startRedis();
  const observe = await startCollector();
  let instances = [];
  const stopAll = (signal) => Promise.all(instances.map((instance) => instance.stop(signal)));
  t.after(async () => {
    await stopAll('SIGKILL');
    await redis.stop();
    observe.stop();
    project.remove();
  });

  const page = fs.readFileSync(path.join(ROOT, 'docs/start/tutorial.md'), 'utf8');
  const steps = page.replaceAll('redis://localhost', redis.url).split(/^## /m);
  const file = inline(steps[1], 'src/');
  await project.generate();

  async function restart(step) {
    await stopAll('SIGINT');
    await project.run(inline(steps[1], 'npm run'));
    const command = inline(steps[1], 'PORT=');
    instances = [1, 2, 3].map(
      (number) => new Instance({ name: `step-${step}-${number}`, project, command, logs, observe }),
    );
    for (const instance of instances) {
      await instance.until(() => instance.lines(/successfully started/).length, 'it starts');
    }
  }

  await t.test('1. every instance runs the job', async () => {
    await project.run(inline(steps[1], 'npx nest'));
    project.write(file, block(steps[1], 'ts'));
    await restart(1);
    for (const instance of instances) await sender([instance], 1);
  });

  await t.test('2. only the leader does, and another after a kill', async () => {
    applyDiff(project, file, block(steps[2], 'diff'));
    await restart(2);
    const leader = await sender(instances, 2);
    await leader.stop('SIGKILL');
    await sender(instances, 2);
    assert.deepEqual(duplicates(invoices(instances)), []);
  });

  await t.test('3. a slow run makes the next tick skip, with a warning', async () => {
    applyDiff(project, file, block(steps[3], 'diff'));
    await restart(3);
    const leader = await sender(instances, 2);
    await leader.until(() => leader.lines(/WARN.*skip/i).length, 'it warns');
    assert.doesNotMatch(leader.lines(/^sen/).join('\n'), /^sending.*\nsending/m);
  });

  await t.test('4. a stopped leader finishes its run, and the command shows it', async () => {
    project.beforeListen(inline(steps[4], 'app\\.'));
    await restart(4);
    for (const signal of ['SIGTERM', 'SIGINT', 'SIGTERM']) {
      const leader = await sender(instances, 1);
      await leader.stop(signal);
      assert.equal(leader.lines(/^sent$/).length, leader.lines(SENDING).length);
    }
    assert.deepEqual(duplicates(invoices(instances)), []);
    assert.match(await project.run(block(steps[4], 'sh')), /invoices.*done/);
  });

  await t.test('telemetry goes nowhere but to the stand-in', () => {
    assert.deepEqual(
      [...destinations(logs)].filter((address) => address !== observe.address),
      [],
    );
  });
});
