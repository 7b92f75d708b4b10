'use strict';
// Saves a file during a job that outlasts the drain, under each command for watch mode that the manual prints.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');
const { freePort } = require('../node/support/redis.js');
const { startCollector } = require('./support/collectors.js');
const { BOOT, Instance, logFolder } = require('./support/instance.js');
const { Project, ROOT } = require('./support/project.js');

const page = fs.readFileSync(path.join(ROOT, 'docs/languages/nestjs.md'), 'utf8');
const commands = page.match(/(?<=`)nest start --watch[^`]*/g);

// The drain is longer than by default, so that it outlasts the next boot on a loaded machine too.
const billing = (version) => `
import { setTimeout } from 'node:timers/promises';
import { Injectable, Module } from '@nestjs/common';
import { LeaderElectionModule, LeaderInterval } from '@interrex/nestjs';

console.log('process', process.pid);

@Injectable()
class Invoices {
  @LeaderInterval(1000, { name: 'work', retry: false })
  async send() {
    console.log('sending ${version}');
    await setTimeout(60_000);
  }
}

@Module({
  imports: [LeaderElectionModule.forRoot({ name: 'billing', url: 'memory:', drainLimit: 15_000 })],
  providers: [Invoices],
})
export class BillingModule {}
`;

function kill(pid) {
  try {
    process.kill(pid, 'SIGKILL');
  } catch (error) {
    if (error.code !== 'ESRCH') throw error;
  }
}

test('watch mode reloads during a long job', async (t) => {
  const project = new Project();
  const logs = logFolder('watch');
  const observe = await startCollector();
  t.after(() => {
    observe.stop();
    project.remove();
  });
  await project.generate();
  await project.run('npx nest generate module billing');
  project.beforeListen('app.enableShutdownHooks();');
  assert.equal(commands.length, 2);

  for (const [index, command] of commands.entries()) {
    await t.test(command, async (t) => {
      project.write('src/billing/billing.module.ts', billing('before'));
      project.write('watch.sh', `exec node_modules/.bin/${command}`);
      const environment = { PORT: String(await freePort()) };
      const settings = { project, logs, observe, environment };
      const watcher = new Instance({ name: `watch-${index}`, command: 'sh watch.sh', ...settings });
      const said = (pattern) => watcher.lines(pattern).length;
      t.after(async () => {
        await watcher.stop('SIGKILL');
        const last = watcher.lines(/^process \d+$/).at(-1);
        if (last) kill(Number(last.split(' ')[1]));
      });

      await watcher.until(() => said(/^sending before/), 'the job runs', BOOT);
      project.write('src/billing/billing.module.ts', billing('after'));
      await watcher.until(() => said(/EADDRINUSE/) || said(/^sending after/) > 1, 'it reloads');
      assert.deepEqual(watcher.lines(/EADDRINUSE/), []);
      assert.equal((await fetch(`http://127.0.0.1:${environment.PORT}`)).status, 200);
    });
  }
});
