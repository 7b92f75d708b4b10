'use strict';
// A real redis-server on a free port in a directory of its own, and a client just large enough to ask it something.

const { execFile, execFileSync, spawn } = require('node:child_process');
const fs = require('node:fs');
const net = require('node:net');
const os = require('node:os');
const path = require('node:path');
const { setTimeout: sleep } = require('node:timers/promises');
const { promisify } = require('node:util');

const LIMIT_MS = 20_000;
const CERTIFICATES = path.join(__dirname, '../../support/certificates');

async function freePort() {
  const { stdout } = await promisify(execFile)(path.join(__dirname, '../../support/free-port'));
  return Number(stdout);
}

// One command on a connection of its own; resolves to the reply as text.
function command(port, args, password) {
  const encode = (words) =>
    `*${words.length}\r\n${words.map((w) => `$${Buffer.byteLength(w)}\r\n${w}\r\n`).join('')}`;
  return new Promise((resolve, reject) => {
    const socket = net.connect(port, '127.0.0.1');
    let reply = '';
    const quit = [...(password ? [['AUTH', password]] : []), args, ['QUIT']].map(encode).join('');
    socket.on('connect', () => socket.end(quit)); // a sentinel knows no QUIT
    socket.on('data', (data) => (reply += data));
    socket.on('error', reject);
    socket.on('close', () => (reply === '' ? reject(new Error('no reply')) : resolve(reply)));
  });
}

class RedisServer {
  constructor(directory, port, { password, tlsPort, kind, persists }) {
    Object.assign(this, { directory, port, password, tlsPort, kind, persists, process: null });
  }

  /** The path of a file that tests/support/certificates made, where the server speaks TLS. */
  file(name) {
    return path.join(this.directory, name);
  }

  get tlsUrl() {
    return `rediss://localhost:${this.tlsPort}`;
  }

  get url() {
    return `redis://${this.password ? `:${encodeURIComponent(this.password)}@` : ''}127.0.0.1:${this.port}`;
  }

  async run() {
    const args = [
      '--port',
      `${this.port}`,
      '--bind',
      '127.0.0.1',
      '--dir',
      this.directory,
      '--save',
      '',
    ];
    args.push('--appendonly', 'no', '--daemonize', 'no', '--maxmemory-policy', 'noeviction');
    if (this.persists) args.push('--appendonly', 'yes');
    if (this.persists === 'always') args.push('--appendfsync', 'always');
    if (this.password) args.push('--requirepass', this.password);
    if (this.tlsPort) {
      args.push('--tls-port', `${this.tlsPort}`, '--tls-auth-clients', 'no');
      args.push('--tls-cert-file', this.file('server.pem'), '--tls-key-file', this.file('key.pem'));
      args.push('--tls-ca-cert-file', this.file('ca.pem'));
    }
    if (this.kind === 'sentinel') {
      const config = path.join(this.directory, 'sentinel.conf'); // which it writes itself
      fs.appendFileSync(config, '');
      args.unshift(config);
      args.push('--sentinel');
    }
    if (this.kind === 'node') args.push('--cluster-enabled', 'yes');
    this.process = spawn('redis-server', args, { stdio: 'ignore' });
    this.gone = new Promise((resolve) => this.process.once('exit', resolve));
    for (const end = Date.now() + LIMIT_MS; Date.now() < end; await sleep(10)) {
      if (this.process.exitCode !== null)
        throw new Error(`redis-server ended with ${this.process.exitCode}`);
      // Somebody else may have taken the port: the answer must be of this very process.
      const reply = await this.command('INFO').catch(() => '');
      if (reply.includes('\nloading:1')) continue; // it answers INFO before other commands
      if (reply.includes(`process_id:${this.process.pid}\r`)) return this;
    }
    throw new Error('redis-server did not answer');
  }

  command(...args) {
    return command(this.port, args, this.password);
  }

  /** Ends the server without a word to anyone; run() brings back an empty one on the same port. */
  async kill() {
    this.process.kill('SIGKILL');
    await this.gone;
  }

  async stop() {
    await this.kill();
    fs.rmSync(this.directory, { recursive: true, force: true });
  }
}

/** With `tls` it listens by TLS as well, at `tlsUrl`. With `persists` a restart keeps its data. */
async function startRedis({ password, kind, persists, tls = false } = {}) {
  const directory = fs.mkdtempSync(
    path.join(process.env.INTERREX_TEST_DATA ?? os.tmpdir(), 'interrex-redis-'),
  );
  if (tls) execFileSync(CERTIFICATES, [directory]);
  for (let attempt = 1; ; attempt++) {
    try {
      const tlsPort = tls ? await freePort() : null;
      return await new RedisServer(directory, await freePort(), {
        password,
        tlsPort,
        kind,
        persists,
      }).run();
    } catch (error) {
      if (attempt === 5) throw error; // before that somebody else may have taken the port
    }
  }
}

/** A sentinel that monitors this server as `main`. */
async function startSentinel(server, { password }) {
  const sentinel = await startRedis({ password, kind: 'sentinel' });
  await sentinel.command('SENTINEL', 'MONITOR', 'main', '127.0.0.1', `${server.port}`, '1');
  return sentinel;
}

/** A Redis Cluster of one node. */
async function startNode(options) {
  const node = await startRedis({ ...options, kind: 'node' });
  await node.command('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
  while (!(await node.command('CLUSTER', 'INFO')).includes('cluster_state:ok')) await sleep(10);
  return node;
}

module.exports = { startNode, startRedis, startSentinel, freePort };
