'use strict';
// A member that takes locks on etcd deletes the abandoned ones of its election, and nothing else.

const assert = require('node:assert/strict');
const { once } = require('node:events');
const http = require('node:http');
const { pipeline } = require('node:stream');
const { after, before, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { run } = require('../support/child.js');
const { freshName, started, until } = require('../support/elections.js');
const { startEtcd } = require('../support/etcd.js');

const PATIENT = { wait: Infinity, lease: 600_000 };
const HOLDER = `
  const election = new (require('interrex').Election)(settings);
  election.start().then(() => election.lock('key', { wait: Infinity })).then(() => console.log('holds'));`;

let server;
before(async () => (server = await startEtcd()));
after(() => server.stop());

const encode = (text) => Buffer.from(text).toString('base64');
const decode = (text) => Buffer.from(text, 'base64').toString();

async function ask(verb, body) {
  const request = { method: 'POST', body: JSON.stringify(body) };
  const response = await fetch(`http://127.0.0.1:${server.port}/v3/kv/${verb}`, request);
  assert.equal(response.status, 200);
  return response.json();
}

const put = (key, value) =>
  ask('put', { key: encode(`interrex/${key}`), value: encode(JSON.stringify(value)) });

async function read(key) {
  const { kvs } = await ask('range', { key: encode(`interrex/${key}`) });
  return kvs && JSON.parse(decode(kvs[0].value));
}

async function keysWith(part) {
  const range = { key: encode('interrex/'), range_end: encode('interrex0'), keys_only: true };
  const { kvs } = await ask('range', range);
  return kvs.map(({ key }) => decode(key)).filter((key) => key.includes(part));
}

/** Kills the holder of the lock `key`, and returns what it has left. */
async function crash(t, takeover) {
  const name = freshName();
  const options = { name, url: server.url, links: 'off', heartbeat: 100, timeout: 1000, takeover };
  const holder = run(t, HOLDER, { ...options, timeout: 3000 });
  await holder.line('holds');
  let table;
  await until(async () => (table = await read(`members/${name}.lock.key`)), 'it has a row');
  const record = await read(`record/${name}.lock.key`);
  holder.kill('SIGKILL');
  await holder.ended();
  return { name, options, record, table };
}

async function startSweeper(t, options) {
  const election = await started(t, options);
  await election.withLock('other', () => {}, PATIENT);
  return election;
}

/** The limit is long, because each reconnection makes the sweeper time the lease again. */
async function untilGone(part) {
  for (const end = Date.now() + 120_000; (await keysWith(part)).length > 0; await sleep(200)) {
    assert.ok(Date.now() < end, `${part} is deleted`);
  }
}

/** The URL of a proxy that awaits `intercept(body)` before it passes a request on. */
async function startProxy(intercept) {
  const proxy = http.createServer(async (request, response) => {
    try {
      const body = Buffer.concat(await request.toArray());
      await intercept(body.toString());
      const { url: path, method } = request;
      const onward = http.request({ host: '127.0.0.1', port: server.port, path, method });
      const [answer] = await once(onward.on('error', () => {}).end(body), 'response');
      pipeline(answer, response.writeHead(answer.statusCode), () => {});
    } catch {
      response.destroy();
    }
  });
  proxy.on('connection', (socket) => socket.unref());
  await once(proxy.listen(0, '127.0.0.1').unref(), 'listening');
  return `etcd://127.0.0.1:${proxy.address().port}`;
}

it("deletes a killed holder's lock, whose next token is higher", async (t) => {
  const { name, options, record } = await crash(t, 'safe');
  const election = await startSweeper(t, options);
  await untilGone(`${name}.lock.key`);
  const next = await election.withLock('key', () => read(`record/${name}.lock.key`), PATIENT);
  assert.ok(Number(next.value.term) > Number(record.term));
});

it('deletes several pages of records, and keeps those that may be in use', async (t) => {
  const { name, options, record, table } = await crash(t, 'fast');
  // As version 0.5 writes it, with a lease that has run out by the first sweep.
  const expired = { ...record, marker: undefined, beat: '1', hold: '1000000' };
  const kept = {
    [`${name}.lock.a-long-lease`]: { ...expired, hold: '600000000000' },
    [`${name}.lock.a-future-term`]: { ...expired, term: `${Date.now() + 3_600_000}` },
    [`${name}.lock.a-value`]: { ...expired, value_term: record.term, value_index: '1' },
    [`${name}.lock.a-newer-format`]: { ...expired, format: '99' },
    [`${name}.lock.a-quorum`]: { ...expired, protocol: 'quorum' },
    [`${name}.lock.a-stranger`]: 'not a record',
    [`${name}.lock.a-waiter`]: expired,
    [`${name}.lock.a-renewal`]: expired,
    [`${name}.lock.a-late-renewal`]: expired,
    [`${name}.lock.a-late-waiter`]: expired,
    [`${name}.local`]: expired,
    [`${name}.locks`]: expired,
  };
  const waiter = { ...table.members[0], process: 'a'.repeat(32) };
  await put(`news/process/${waiter.process}`, '');
  await put(`members/${name}.lock.a-waiter`, { ...table, members: [waiter] });
  for (const [key, value] of Object.entries(kept)) await put(`record/${key}`, value);
  for (let i = 0; i < 70; i++) await put(`record/${name}.lock.dead-${i}`, expired);

  async function renew(key) {
    const path = `record/${name}.lock.${key}`;
    if (await read(path)) await put(path, expired);
  }
  const url = await startProxy(async (body) => {
    const deletes = (key) => body.includes(encode(`interrex/value/${name}.lock.${key}`));
    if (body.includes('"limit"')) await renew('a-renewal');
    if (deletes('a-late-renewal')) await renew('a-late-renewal');
    if (deletes('a-late-waiter')) {
      await put(`members/${name}.lock.a-late-waiter`, { ...table, members: [waiter] });
    }
  });
  await startSweeper(t, { ...options, url });
  await untilGone(`${name}.lock.dead-`);
  for (const key of Object.keys(kept)) assert.ok(await read(`record/${key}`), key);
});
