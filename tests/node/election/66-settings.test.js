'use strict';
// Settings as environment variables, .env files and mounted secrets deliver them, and JSON that is nested too deeply.

const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const fs = require('node:fs');
const { after, before, describe, it } = require('node:test');
const { Election } = require('interrex');
const { Candidate } = require('interrex/compat/node-raft-redis');
const { shape } = require('../../../bindings/node/election/options.js');
const { options: table } = require('../../../bindings/node/native/native.js');
const { run } = require('../support/child.js');
const { acquainted, freshName, leading, next, open, started } = require('../support/elections.js');
const { startRedis } = require('../support/redis.js');
const { load } = require('../queues/libraries.js');

const WRAPPINGS = [
  (text) => `${text}`,
  (text) => `${text}\n`,
  (text) => `\ufeff${text}\r\n`,
  (text) => ` "${text}" `,
  (text) => `'${text}'\r`,
];
const PASSWORD = 'Zq7xK9wP';
const memory = () => ({ name: freshName(), url: 'memory:', timeout: '60000' });

let server;
before(async () => (server = await startRedis({ password: PASSWORD, tls: true })));
after(() => server.stop());

describe('numbers and booleans as strings', () => {
  it('mean the same in every option of an election', () => {
    const samples = { flag: [true, false], count: [7], milliseconds: [700], fraction: [0.01] };
    const rows = table.filter(({ key }) => !/^(tls_|pulse_on_call|credentials)/.test(key));
    for (const { name, kind } of rows) {
      const option = name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());
      for (const value of samples[kind] ?? []) {
        const shaped = (given) => shape({ name: 'x', url: 'memory:', [option]: given });
        const expected = shaped(value);
        for (const wrap of WRAPPINGS) assert.deepEqual(shaped(wrap(value)), expected, option);
      }
    }
  });

  it('mean the same inside redis', () => {
    const sentinel = (as) => ({
      sentinels: [{ host: as('a'), port: as(26_380) }],
      name: as('main'),
      sentinelTLS: as(false),
      enableTLSForSentinelMode: as(false),
      tls: {},
    });
    for (const make of [
      (as) => ({ host: as('db'), port: as(7), db: as(2), family: as(4), tls: as(false) }),
      (as) => ({ host: 'db', tls: { rejectUnauthorized: as(false) } }),
      (as) => ({ connection: { url: as('redis://db/3'), tls: as(false) } }),
      (as) => ({ nodes: [as('a:7'), { host: as('b'), port: as(8) }] }),
      sentinel,
    ]) {
      const expected = shape({ name: 'x', redis: make((value) => value) });
      for (const wrap of WRAPPINGS)
        assert.deepEqual(shape({ name: 'x', redis: make(wrap) }), expected);
    }
  });

  it('are read from frozen options, and from getters of a class', () => {
    class Options {
      #timeout = '4000';
      get timeout() {
        return this.#timeout;
      }
    }
    const options = Object.assign(new Options(), { name: 'x', stallLimit: '900' });
    assert.deepEqual(
      shape(Object.freeze(options)),
      shape({ name: 'x', timeout: 4000, stallLimit: 900 }),
    );
  });

  it('"false" is false', async (t) => {
    const observer = await started(t, { ...memory(), candidate: 'False' });
    await assert.rejects(observer.whenLeader(), { code: 'CONFIG' });
    const election = await leading(t, memory());
    await election.lead(() => {}, { keep: 'true' });
    assert.equal(election.metrics().defeated, 0);
    await election.lead(() => {}, { keep: 'false' });
    assert.equal(election.metrics().defeatedBy.resigned, 1);
  });

  it('have no other spelling of a boolean', (t) => {
    const election = open(t, memory());
    const sentinel = { sentinels: [{ host: 'a' }], name: 'main' };
    const refusal = / is .*: it must be true or false/;
    for (const text of ['maybe', '1', '0', 'yes', 'no', 'on', 'off', '']) {
      assert.throws(() => election.lead(() => {}, { keep: text }), refusal);
      for (const option of ['sentinelTLS', 'enableTLSForSentinelMode'])
        assert.throws(() => shape({ name: 'x', redis: { ...sentinel, [option]: text } }), refusal);
    }
  });

  it('do not take null for the default', () => {
    for (const option of ['stallLimit', 'timeout'])
      assert.throws(() => new Election({ ...memory(), [option]: null }), { option });
  });

  it('hold for runOnce, a fenced queue and a Candidate', async (t) => {
    const election = await leading(t, memory());
    const options = { retry: 'false', grace: '60000', next: '2\n' };
    assert.deepEqual(await election.runOnce('job', 1, () => 'ran', options), { value: 'ran' });
    assert.equal((await election.jobs())[0].next, 2);

    const connection = { host: '127.0.0.1', port: server.port, password: PASSWORD };
    const queue = load('bullmq-6').open(freshName('queue'), connection);
    t.after(() => queue.close());
    await queue.waitUntilReady();
    const view = election.fence(queue, { chunk: '2\n' });
    election.fence(view, { chunk: '"2"' });
    assert.throws(() => election.fence(view, { chunk: '3' }), /already fenced with 2/);

    const candidate = new Candidate({ redis: connection, kind: freshName(), candidate: 'false' });
    t.after(() => candidate.stop());
    const starting = candidate.start();
    assert.equal(candidate.state, 'follower');
    await starting;
  });

  it('that do not convert are refused by name, without a secret', () => {
    const key = fs.readFileSync(server.file('key.pem'), 'utf8');
    for (const option of ['timeout', 'candidate', 'protocol', 'drift', 'tls']) {
      for (const value of ['', '""', '`1`', `'"1"'`, '3,000', '1 # why', server.url, key]) {
        assert.throws(
          () => new Election({ ...memory(), [option]: value }),
          (error) => error.option === option && !/Zq7x|BEGIN/.test(error.message),
        );
      }
    }
  });
});

describe('URLs, names and passwords', () => {
  it('lead to one election', async (t) => {
    const name = freshName();
    const redis = { host: '"127.0.0.1"', port: `${server.port}\n`, password: `${PASSWORD}\r\n` };
    const places = [...WRAPPINGS.map((wrap) => ({ url: wrap(server.url) })), { redis }];
    const members = places.map((place, i) =>
      started(t, { name: i % 2 ? `${name}\n` : name, timeout: 5000, ...place }),
    );
    const elections = await Promise.all(members);
    await acquainted(...elections);
    for (const election of elections) assert.equal(election.toJSON().name, name);
  });

  it('INTERREX_URL is read in the same way, for its scheme too', async (t) => {
    const code = `
      const { Election } = require('interrex');
      const election = new Election({ name: 'x', label: 'a\\n', voters: ['a'], transport: { send() {} } });
      console.log('role', election.role);`;
    const child = run(t, code, {}, [], { INTERREX_URL: '"host:"\r' });
    assert.equal(await child.line('role'), 'stopped');
  });

  it('a name keeps its quotes, with a warning', async (t) => {
    const election = open(t, { ...memory(), name: '"billing"' });
    const [[warning]] = await Promise.all([next(election, 'warning'), election.start()]);
    assert.match(warning.message, /^name is enclosed in quotes.*separate election/);
    assert.equal(election.toJSON().name, '"billing"');
  });

  it('a refused password is explained, and not shown', async (t) => {
    const url = `redis://127.0.0.1:${server.port}`;
    const credentials = () => ({ password: `${PASSWORD}\n`, expiresInMs: '60000' });
    for (const [options, cause] of [
      [{ redis: { host: '127.0.0.1', port: server.port, password: `"${PASSWORD}"` } }, /in quotes/],
      [{ url: url.replace('//', '//:${PASSWORD}@') }, /not expanded/],
      [{ url, credentials }, /line break/],
    ]) {
      const election = open(t, { name: freshName(), timeout: 60_000, ...options });
      election.start().catch(() => {});
      let error;
      do [error] = await next(election, 'error');
      while (error.code !== 'AUTH');
      assert.match(error.message, cause);
      assert.doesNotMatch(error.message, /Zq7x/);
      await election.stop();
    }
  });
});

describe('PEM text', () => {
  const read = (name) => fs.readFileSync(server.file(name), 'utf8');
  const url = () => server.tlsUrl.replace('//', `//:${PASSWORD}@`);
  const identity = (form) => ({
    ca: form(read('ca.pem'), 'ca'),
    cert: form(read('client.pem'), 'cert'),
    key: form(read('key.pem'), 'key'),
  });
  const inFile = (text, name) => {
    fs.writeFileSync(server.file(`secret-${name}`), `\ufeff${text.replaceAll('\n', '\r\n')}`);
    return `"${server.file(`secret-${name}`)}"\n`;
  };

  it('logs in to a server that asks for a certificate, in every form', async (t) => {
    await server.command('CONFIG', 'SET', 'tls-auth-clients', 'yes');
    for (const form of [
      (text) => JSON.stringify(text),
      (text) => text.replaceAll('\n', '\\n'),
      (text) => text.replaceAll('\n', ' '),
      (text) => text.replaceAll(/^/gm, '    '),
      (text) => execFileSync('base64', { input: text }).toString(),
      inFile,
    ]) {
      const tls = identity(form);
      const election = await started(t, { name: freshName(), url: url(), tls });
      assert.equal(election.connected, true);
      await election.stop();
    }
  });

  it('that can not be restored is refused by cause, and not shown', () => {
    const key = read('key.pem');
    fs.writeFileSync(server.file('utf-16'), `\ufeff${key}`, 'utf16le');
    for (const [damaged, cause] of [
      [key.split('\n')[0], /no -----END line/],
      [key.replaceAll('\n', 'n'), /letter n in place of its line breaks/],
      [btoa(key).slice(0, -1), /not valid base64/],
      [Buffer.from(key, 'utf16le'), /zero bytes/],
      [server.file('utf-16'), /no readable private key/],
    ]) {
      const tls = { ...identity((text) => text), key: damaged };
      assert.throws(
        () => new Election({ name: 'x', url: url(), tls }),
        (error) => {
          assert.match(error.message, cause);
          return (
            error.option === 'tls.key' && !error.message.includes(key.split('\n')[1].slice(0, 8))
          );
        },
      );
    }
  });

  it('of a damaged authority is refused at once', () => {
    fs.writeFileSync(server.file('ca-utf-16'), `\ufeff${read('ca.pem')}`, 'utf16le');
    for (const ca of [read('ca.pem').replaceAll('\n', 'n'), server.file('ca-utf-16')])
      assert.throws(() => new Election({ name: 'x', url: url(), tls: { ca } }), {
        option: 'tls.ca',
        message: /letter n in place|has no certificate/,
      });
  });
});

describe('nested JSON', () => {
  const nested = (depth) => JSON.parse('['.repeat(depth) + ']'.repeat(depth));
  const message = /nested too deeply, and the limit is 1000 levels/;

  it('is carried up to the limit, and refused with the limit beyond it', async (t) => {
    const options = memory();
    const leader = await leading(t, options);
    const follower = await started(t, options);
    for (const value of [nested(1000), `\\"${'['.repeat(3000)}`]) {
      const [[got]] = await Promise.all([next(follower, 'message'), leader.send('all', value)]);
      assert.equal(JSON.stringify(got.data), JSON.stringify(value));
    }
    for (const value of [nested(1001), nested(100_000)]) {
      const refusal = { name: 'TypeError', code: 'ERR_INVALID_ARG_VALUE', message };
      await assert.rejects(leader.send('all', value), refusal);
      await assert.rejects(leader.publish(value), refusal);
      await assert.rejects(leader.setMeta(value), refusal);
      assert.throws(() => new Election({ ...options, meta: value }), { option: 'meta', message });
    }
  });
});
