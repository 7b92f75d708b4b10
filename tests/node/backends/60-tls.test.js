'use strict';
// Redis by TLS: the settings that people have for it, whom a process believes, and three OpenSSLs at work in it at once.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const { after, before, describe, it } = require('node:test');
const interrex = require('interrex');
const { run } = require('../support/child.js');
const { acquainted, freshName, leading, open, started, until } = require('../support/elections.js');
const { startPostgres } = require('../support/postgres.js');
const { startRedis } = require('../support/redis.js');
const { Redis } = require('../queues/libraries.js');

describe('Redis by TLS', () => {
  let server, ca;
  before(async () => {
    server = await startRedis({ tls: true });
    ca = server.file('ca.pem');
  });
  after(() => server.stop());

  it('is one election, whoever asks for it in which form', async (t) => {
    const place = { host: 'localhost', port: server.tlsPort };
    const bytes = fs.readFileSync(ca);
    const client = new Redis({ ...place, tls: { ca: bytes }, lazyConnect: true });
    const name = freshName();
    const members = await Promise.all(
      [
        { url: server.tlsUrl, tls: { ca } },
        { url: server.tlsUrl.replace('rediss:', 'redis:'), tls: { ca: [bytes.toString()] } },
        { redis: { ...place, tls: { ca: bytes } } },
        { redis: client },
        { redis: { url: server.tlsUrl, tls: { ca } } },
        { url: `${server.tlsUrl}?ssl_cert_reqs=required&ssl_ca_certs=${ca}` }, // redis-py's words
        { url: `${server.tlsUrl}?ssl_check_hostname=false&ssl_cert_reqs=CERT_NONE` },
        { url: server.url }, // plain, at the same server
      ].map((where) => started(t, { name, ...where })),
    );
    await acquainted(...members);
  });

  it('a server that nobody vouches for is refused in a sentence, and believed only if one says so', async (t) => {
    const options = { name: freshName(), url: server.tlsUrl, startTimeout: 2000 };
    await assert.rejects(open(t, options).start(), (error) => {
      assert.match(error.message, /signed by an unknown authority/);
      return error.code === 'TIMEOUT';
    });
    const election = await leading(t, { ...options, tls: { rejectUnauthorized: false } });
    const warnings = election.log.filter(([event]) => event === 'warning').map(([, what]) => what);
    assert.match(warnings[0].message, /the server's certificate is not verified/);
  });

  it('rejectUnauthorized in the URL turns verification off with a warning, or leaves it on', async (t) => {
    const options = (value) => ({
      name: freshName(),
      url: `${server.tlsUrl}/1?rejectUnauthorized=${value}`, // its own connection, since each warns once
    });
    const logs = (election, pattern) =>
      election.log.some(([, what]) => pattern.test(what?.message));
    assert.ok(logs(await leading(t, options(false)), /the server's certificate is not verified/));

    const strict = open(t, options(true));
    strict.start().catch(() => {}); // it retries until the test stops it
    await until(() => logs(strict, /signed by an unknown authority/), 'the server is refused');
  });

  it('whoever Node.js believes is believed, NODE_EXTRA_CA_CERTS too', async (t) => {
    const code = `
      const { Election } = require('interrex');
      const election = new Election({ name: 'extra', url: settings.url, startTimeout: 10_000 });
      election.start().then(() => election.stop()).then(() => console.log('stopped'));`;
    const child = run(t, code, { url: server.tlsUrl }, [], { NODE_EXTRA_CA_CERTS: ca });
    await child.line('stopped');
  });

  it('mistakes are told with the names that were written', () => {
    const refused = (tls, message) =>
      assert.throws(() => new interrex.Election({ name: 'x', url: 'rediss://a', tls }), {
        code: 'CONFIG',
        message,
      });
    refused({ ca: '/no/such.pem' }, /^tls\.ca .*\/no\/such\.pem/);
    refused({ ca: 7 }, /^tls\.ca must be PEM text/);
    refused({ cert: server.file('client.pem') }, /^tls\.key is missing/);
    refused({ serverName: 'a' }, /did you mean "tls\.servername"/);
    refused('yes', /^tls is "yes": it must be true, or an object/);
    refused({ rejectUnauthorized: 'no' }, /^tls\.rejectUnauthorized/);
  });

  it("goes beside Node's own TLS and libpq's in one process", async (t) => {
    const database = await startPostgres({ secure: true });
    t.after(() => database.stop());
    const options = { name: freshName(), heartbeat: 50 };
    const client = new Redis(server.tlsUrl, { tls: { ca: fs.readFileSync(ca) } });
    t.after(() => client.disconnect());
    const rounds = async () => {
      for (let i = 0; i < 200; i++) assert.equal(await client.ping(), 'PONG');
    };
    await Promise.all([
      rounds(),
      leading(t, { ...options, url: server.tlsUrl, tls: { ca } }),
      leading(t, { ...options, url: database.url }),
    ]);
    await rounds();
    assert.match(interrex.versions.openssl, /^3\./);
  });
});
