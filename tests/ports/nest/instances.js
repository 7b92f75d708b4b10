'use strict';
// Starts app.js, as scripts/windows-packages.sh installed it, under Windows Node.js or under this one.

const { spawn } = require('node:child_process');
const { EventEmitter, once } = require('node:events');
const fs = require('node:fs');
const net = require('node:net');
const path = require('node:path');
const readline = require('node:readline');

const ROOT = path.join(__dirname, '../../..');
const INSTALLED = path.join(ROOT, 'build/windows/nest');
const LAUNCHERS = {
  win32: { command: [path.join(ROOT, 'scripts/wine.sh'), 'node'], env: {} },
  linux: {
    command: [process.execPath],
    env: { INTERREX_ADDON: path.join(ROOT, 'build/Release/interrex.node') },
  },
};

class Instance {
  #reports = [];
  #changes = new EventEmitter();
  #ended = false;

  constructor(child, server, log) {
    Object.assign(this, { child, log });
    this.gone = once(child, 'exit');
    const end = () => {
      this.#ended = true;
      this.#changes.emit('change');
    };
    child.on('exit', () => this.socket ?? (server.close(), end()));
    server.once('connection', (socket) => {
      server.close();
      this.socket = socket.on('close', end);
      const lines = readline.createInterface({ input: socket });
      lines.on('error', () => {}); // a killed instance resets its connection
      lines.on('line', (line) => {
        this.#reports.push({ ...JSON.parse(line), at: performance.now() });
        this.#changes.emit('change');
      });
    });
  }

  /** Takes the oldest report of this event, and waits for one if there is none. */
  async next(event) {
    for (;;) {
      const index = this.#reports.findIndex((report) => report.event === event);
      if (index >= 0) return this.#reports.splice(index, 1)[0];
      if (this.#ended) throw new Error(`ended before "${event}":\n${fs.readFileSync(this.log)}`);
      await once(this.#changes, 'change');
    }
  }

  async ask(order) {
    this.socket.write(`${order}\n`);
    return (await this.next(order)).result;
  }

  kill() {
    this.child.kill('SIGKILL');
    return this.gone;
  }
}

/** @param {'win32' | 'linux'} platform */
async function startInstance(platform, { redisUrl, url = redisUrl, name }) {
  const server = net.createServer({ noDelay: true }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  const { command, env } = LAUNCHERS[platform];
  const log = path.join(INSTALLED, `${platform}-${port}.log`);
  const output = fs.openSync(log, 'w');
  const child = spawn(command[0], [...command.slice(1), 'app.js', redisUrl, url, name, `${port}`], {
    cwd: INSTALLED,
    env: { ...process.env, ...env },
    stdio: ['ignore', output, output],
  });
  fs.closeSync(output);
  return new Instance(child, server, log);
}

module.exports = { startInstance };
