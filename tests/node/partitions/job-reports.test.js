'use strict';
// A group reports a problem of the store once, but a lost run for each partition.

const assert = require('node:assert/strict');
const { spawn } = require('node:child_process');
const { on, once } = require('node:events');
const { mkdtempSync, rmSync } = require('node:fs');
const { tmpdir } = require('node:os');
const { join } = require('node:path');
const { test } = require('node:test');
const { pathToFileURL } = require('node:url');
const { Partitions } = require('interrex');

const OWNER = `
const group = new (require('interrex').Partitions)(JSON.parse(process.argv[1]));
let running = 0;
const work = () => new Promise(() => ++running === 2 && console.log('running'));
const run = (partition) => group.election(partition).runOnce('export', 1, work);
group.start().then(() => group.run(run));
`;

test('each partition reports its interrupted run', { timeout: 60_000 }, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'irx-'));
  const options = {
    name: 'reports',
    url: `local://${pathToFileURL(folder).pathname}`,
    partitions: 2,
  };
  const owner = spawn(process.execPath, ['-e', OWNER, JSON.stringify(options)], { cwd: __dirname });
  const group = new Partitions(options);
  t.after(async () => {
    owner.kill('SIGKILL');
    await group.stop();
    rmSync(folder, { recursive: true, maxRetries: 10 });
  });
  await once(owner.stdout, 'data');
  owner.kill('SIGKILL');
  await once(owner, 'exit');

  const warnings = on(group, 'warning');
  await group.start();
  void group.run((partition) => group.election(partition).runOnce('export', 2, () => {}));
  const reported = [];
  for await (const [{ code, partition }] of warnings)
    if (code === 'MISSED' && reported.push(partition) === 2) break;
  assert.deepEqual(reported.sort(), [0, 1]);
});
