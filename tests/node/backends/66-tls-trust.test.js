'use strict';
// Which CAs count for which scheme, and what becomes of a TLS session when its files are replaced. The server only
// shakes hands: a client that sends it a request has accepted its certificate.

const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const { generateKeyPairSync } = require('node:crypto');
const { once } = require('node:events');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { after, describe, it } = require('node:test');
const tls = require('node:tls');
const { run } = require('../support/child.js');
const { freshName, open, until } = require('../support/elections.js');
const { startPostgres } = require('../support/postgres.js');

const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'interrex-trust-'));
after(() => fs.rmSync(directory, { recursive: true }));

function write(text) {
  const file = path.join(directory, freshName('file'));
  fs.writeFileSync(file, text);
  return file;
}

/** Windows refuses to replace a file while the reconnecting client reads it. */
function replace(from, to) {
  return until(() => {
    try {
      fs.renameSync(from, to);
      return true;
    } catch (error) {
      if (process.platform !== 'win32' || error.code !== 'EPERM') throw error;
      return false;
    }
  }, `${to} is replaced`);
}

function newKey() {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return write(privateKey.export({ type: 'pkcs8', format: 'pem' }));
}

/** The paths and texts of a new certificate and its key. */
function issue(
  name,
  issuer,
  { isCa = false, key = newKey(), names = 'DNS:localhost,IP:127.0.0.1' } = {},
) {
  const cert = write('');
  const args = [
    'req',
    '-x509',
    '-config',
    write(''),
    '-subj',
    `/CN=${name}`,
    '-key',
    key,
    '-out',
    cert,
  ];
  args.push('-addext', isCa ? 'basicConstraints=critical,CA:TRUE' : `subjectAltName=${names}`);
  if (issuer) args.push('-CA', issuer.cert, '-CAkey', issuer.key);
  execFileSync('openssl', args, { stdio: 'pipe' });
  return { cert, key, pem: fs.readFileSync(cert, 'utf8'), keyPem: fs.readFileSync(key, 'utf8') };
}

const root = issue('root', null, { isCa: true });
const middle = issue('middle', root, { isCa: true });
const sibling = issue('sibling', root, { isCa: true });
const leaf = issue('leaf', middle);

/** `visits` has an entry for each connection that sent a request. Each is then closed, so the client comes again. */
async function listen(t, options = {}) {
  const visits = [];
  const server = tls.createServer(
    { cert: leaf.pem + middle.pem, key: leaf.keyPem, ...options },
    (socket) => {
      socket.on('error', () => {});
      socket.once('data', () => {
        const client = socket.getPeerCertificate().subject?.CN;
        const { authorized, servername } = socket;
        visits.push({ client, authorized, servername, resumed: socket.isSessionReused() });
        socket.end();
      });
    },
  );
  // Wine may never close the connection of a client that is killed while it reads.
  server.on('connection', (socket) => socket.unref());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  return { visits, address: `127.0.0.1:${server.address().port}` };
}

function kubernetes({ address }, cluster = {}) {
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'x',
    contexts: [{ name: 'x', context: { cluster: 'x', user: 'x' } }],
    clusters: [{ name: 'x', cluster: { server: `https://${address}`, ...cluster } }],
    users: [{ name: 'x', user: { token: 'a-token' } }],
  };
  return `kubernetes:?kubeconfig=${write(JSON.stringify(config))}`;
}

const SCHEMES = {
  rediss: ({ address }) => `rediss://${address}`,
  valkeys: ({ address }) => `valkeys://${address}`,
  etcds: ({ address }) => `etcds://${address}`,
  kubernetes,
};
const UNKNOWN_CA = /signed by an unknown authority/;

function connect(t, options) {
  const election = open(t, { name: freshName(), ...options });
  election.start().catch(() => {}); // it never joins, and is stopped with the test
  return election;
}

const accepted = (server) => until(() => server.visits.length > 0, 'a request arrives');

const refused = (election) =>
  until(
    () =>
      election.log.some(([event, error]) => event === 'error' && UNKNOWN_CA.test(error.message)),
    () => `the certificate is refused; the log has ${election.log.join(' | ')}`,
  );

/** An election for each of these URLs, in a process with this environment. It prints their errors. */
function connectElsewhere(t, urls, environment) {
  const code = `
    const { Election } = require('interrex');
    for (const url of settings.urls) {
      const election = new Election({ name: 'trust', url });
      election.on('error', (error) => console.log(error.code, error.message));
      election.start();
    }`;
  return run(t, code, { urls }, [], environment);
}

describe('a given CA', () => {
  for (const [scheme, urlOf] of Object.entries(SCHEMES)) {
    it(`is a trust anchor on ${scheme}: even if it is an intermediate`, async (t) => {
      const server = await listen(t);
      connect(t, { url: urlOf(server), tls: { ca: middle.cert } });
      await accepted(server);
    });
  }

  it('may be an intermediate in a kubeconfig, which the server does not send', async (t) => {
    const server = await listen(t, { cert: leaf.pem });
    connect(t, { url: kubernetes(server, { 'certificate-authority-data': btoa(middle.pem) }) });
    await accepted(server);
  });

  it('does not vouch for another intermediate of its root', async (t) => {
    const server = await listen(t, { cert: leaf.pem + middle.pem + root.pem });
    await refused(connect(t, { url: SCHEMES.rediss(server), tls: { ca: sibling.cert } }));
    assert.deepEqual(server.visits, []);
  });

  it('still supplies the whole chain of the client certificate', async (t) => {
    const lower = issue('lower', middle, { isCa: true });
    const { cert, key } = issue('client', lower);
    const server = await listen(t, { requestCert: true, rejectUnauthorized: false, ca: root.pem });
    connect(t, {
      url: SCHEMES.rediss(server),
      tls: { ca: [lower.pem, middle.pem, root.pem], cert, key },
    });
    await accepted(server);
    assert.equal(server.visits[0].authorized, true);
  });

  it('of a kubeconfig is kept beside tls.servername', async (t) => {
    const server = await listen(t);
    const url = kubernetes(server, { 'certificate-authority': root.cert });
    connect(t, { url, tls: { servername: 'localhost' } });
    await accepted(server);
  });
});

describe('a host name with a final dot', () => {
  const dotted = issue('dotted', root, { names: 'DNS:localhost.' });

  for (const [scheme, urlOf] of Object.entries(SCHEMES)) {
    it(`is verified and sent without it on ${scheme}`, async (t) => {
      const server = await listen(t);
      connect(t, { url: urlOf(server), tls: { ca: root.cert, servername: 'localhost.' } });
      await accepted(server);
      assert.equal(server.visits[0].servername, 'localhost');
    });
  }

  it('matches a certificate that has the dot too', async (t) => {
    const server = await listen(t, { cert: dotted.pem, key: dotted.keyPem });
    const cluster = { 'certificate-authority': root.cert, 'tls-server-name': 'localhost.' };
    connect(t, { url: kubernetes(server, cluster) });
    await accepted(server);
  });

  it('on PostgreSQL matches a certificate or a password file with or without it', async (t) => {
    const server = await startPostgres({ secure: true });
    t.after(() => server.stop());
    const own = path.join(server.directory, 'server.crt');
    const outcome = async (login, host, ca, query = 'sslmode=verify-full') => {
      const url = `postgres://${login}@${host}:${server.port}/postgres?hostaddr=127.0.0.1&sslrootcert=${ca}&${query}`;
      const election = open(t, { name: freshName(), url });
      const failed = once(election, 'error').then(([error]) => error.message);
      const result = await Promise.race([failed, election.start().then(() => 'joined')]);
      await election.stop();
      return result;
    };
    assert.equal(await outcome('postgres:secret', 'localhost.', own), 'joined');
    assert.match(await outcome('postgres:wrong', 'localhost.', own), /password authentication/);
    assert.match(await outcome('postgres', 'localhost.', own), /a password is required/);
    assert.match(await outcome('postgres:secret', 'other.', own), /does not match host name/);

    fs.writeFileSync(own, dotted.pem);
    fs.writeFileSync(path.join(server.directory, 'server.key'), dotted.keyPem);
    await server.shutdown();
    await server.restart();
    assert.equal(await outcome('postgres:secret', 'localhost.', root.cert), 'joined');
    assert.match(
      await outcome('postgres:wrong', 'localhost.', root.cert),
      /password authentication/,
    );

    for (const entries of ['localhost.:*:*:*:secret', 'localhost.:*:*:*:secret\n*:*:*:*:wrong']) {
      const passfile = write(entries);
      fs.chmodSync(passfile, 0o600);
      const query = `sslmode=require&passfile=${passfile}`;
      assert.equal(await outcome('postgres', 'localhost.', root.cert, query), 'joined');
    }
  });
});

describe('the default CAs', () => {
  const missing = path.join(directory, 'missing');
  for (const [what, environment] of Object.entries({
    'NODE_EXTRA_CA_CERTS, on a system without CAs': {
      NODE_EXTRA_CA_CERTS: root.cert,
      SSL_CERT_FILE: missing,
    },
    "the system's": { NODE_EXTRA_CA_CERTS: missing, SSL_CERT_FILE: root.cert },
  })) {
    it(`include ${what}, for every scheme`, async (t) => {
      for (const urlOf of Object.values(SCHEMES)) {
        const server = await listen(t);
        const child = connectElsewhere(t, [urlOf(server)], environment);
        await accepted(server);
        child.kill('SIGKILL');
      }
    });
  }

  it('count on PostgreSQL under verify-full, unless the URL names a CA', async (t) => {
    const server = await startPostgres({ secure: true });
    t.after(() => server.stop());
    const [url, ca] = server.url.split('&sslrootcert=');
    const code = `
      const { Election } = require('interrex');
      const election = new Election({ name: 'trust', url: settings.url });
      election.on('error', (error) => (console.log(error.message), process.exit()));
      election.start().then(() => (console.log('joined'), process.exit()));`;
    for (const [query, environment, expected] of [
      ['', { NODE_EXTRA_CA_CERTS: ca, SSL_CERT_FILE: missing }, /^joined$/],
      ['', { NODE_EXTRA_CA_CERTS: root.cert, SSL_CERT_FILE: ca }, /^joined$/],
      ['', { NODE_EXTRA_CA_CERTS: root.cert }, /certificate verify failed/],
      [`&sslrootcert=${root.cert}`, { NODE_EXTRA_CA_CERTS: ca }, /certificate verify failed/],
    ]) {
      const child = run(t, code, { url: url + query }, [], environment);
      await until(() => child.lines.length > 0, 'it joins, or fails');
      assert.match(child.lines[0], expected);
    }
  });

  it('give way to the CA of a URL or a kubeconfig', async (t) => {
    const server = await listen(t);
    const urls = [
      `${SCHEMES.rediss(server)}?ssl_ca_certs=${sibling.cert}`,
      kubernetes(server, { 'certificate-authority': sibling.cert }),
    ];
    const child = connectElsewhere(t, urls, { NODE_EXTRA_CA_CERTS: root.cert });
    assert.match(await child.line('TLS rediss'), UNKNOWN_CA);
    assert.match(await child.line('TLS kubernetes'), UNKNOWN_CA);
    assert.deepEqual(server.visits, []);
  });
});

describe('a TLS session', () => {
  const resumed = (server, client) =>
    until(
      () => server.visits.some((visit) => visit.resumed && visit.client === client),
      () => `a session of ${client} is resumed; the server saw ${JSON.stringify(server.visits)}`,
    );

  for (const maxVersion of ['TLSv1.2', 'TLSv1.3']) {
    it(`of ${maxVersion} ends when the client certificate is renewed`, async (t) => {
      const { cert, key } = issue('old', root);
      const renewed = issue('renewed', root, { key }); // one file changes, so no connection sees half of it
      const server = await listen(t, { maxVersion, requestCert: true, ca: root.pem });
      connect(t, { url: SCHEMES.rediss(server), tls: { ca: root.cert, cert, key } });
      await resumed(server, 'old');
      await replace(renewed.cert, cert);
      await resumed(server, 'renewed');
    });
  }

  it('ends when its CA is no longer trusted', async (t) => {
    const ca = write(root.pem);
    const server = await listen(t);
    const election = connect(t, { url: SCHEMES.rediss(server), tls: { ca } });
    await resumed(server, undefined);
    await replace(write(sibling.pem), ca);
    await refused(election);
  });
});
