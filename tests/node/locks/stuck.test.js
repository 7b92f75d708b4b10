'use strict';
// Finding and freeing a lock whose work never ends. On local: no lease can run out meanwhile.

const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const { once } = require('node:events');
const { mkdtempSync, rmSync } = require('node:fs');
const { createServer, get } = require('node:http');
const { tmpdir } = require('node:os');
const { createInterface } = require('node:readline');
const { after, it } = require('node:test');
const { promisify } = require('node:util');
const { statusPage } = require('interrex/status');
const { LIMIT_MS, started, until } = require('../support/elections.js');

const COMMAND = `${__dirname}/../../../build/interrex`;
const directory = mkdtempSync(`${tmpdir()}/interrex-`);
const url = `local://${directory}`;
const command = (...words) => promisify(execFile)(COMMAND, [...words, '--url', url]);
after(() => rmSync(directory, { recursive: true, force: true }));

async function listedBy(election) {
  const server = createServer(statusPage(election, { details: true })).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const headers = { accept: 'text/event-stream' };
  const request = get(`http://127.0.0.1:${server.address().port}`, { headers });
  try {
    const [input] = await once(request, 'response');
    for await (const line of createInterface({ input }).on('error', () => {})) {
      if (line.startsWith('data:')) return JSON.parse(line.slice('data:'.length)).locks;
    }
  } finally {
    request.destroy();
    server.close();
  }
}

it('the holder, a waiter and the command list the same key and time', async (t) => {
  const key = `tenant/7 é ${'"'.repeat(1000)}`;
  const options = { name: 'listed', url };
  const [holder, waiter] = [await started(t, options), await started(t, options)];
  const lock = await holder.lock(key);
  const waiting = waiter.lock(key, { wait: Infinity });
  await until(async () => (await listedBy(waiter))[0]?.since, 'the waiter has the note');
  const { id, label, since } = await waiter.lockHolder(key);
  const expected = { key, holder: { id, label, term: lock.term }, since };
  assert.deepEqual([await listedBy(holder), await listedBy(waiter)], [[expected], [expected]]);
  const { stdout } = await command('locks', '--name', 'listed', '--json');
  assert.deepEqual(JSON.parse(stdout), expected);

  const releasedAt = Date.now();
  await lock.release();
  const next = await waiting;
  await until(
    async () => (await holder.lockHolder(key)).since >= releasedAt,
    'the age begins anew',
  );
  await next.release();
  assert.deepEqual(await listedBy(holder), []);
});

it('--release aborts the signal, and then frees the key of work that ignores it', async (t) => {
  const election = await started(t, { name: 'stuck', url });
  const stuck = await election.lock('key');
  await command('send', '--name', 'stuck.lock.key', '--json', `{"release":${stuck.term - 1}}`);
  await command('locks', '--name', 'stuck');
  assert.ok(stuck.check(), 'a request for another term is ignored');

  const releasing = command('locks', '--name', 'stuck', '--release', 'key');
  const next = await election.lock('key', { wait: LIMIT_MS });
  assert.deepEqual([stuck.signal.aborted, stuck.check()], [true, false]);
  await releasing;
  await assert.rejects(stuck.release(), { code: 'LOST' });
  assert.ok(next.check() && next.term > stuck.term);
  await next.release();
});
