'use strict';
// Loaded before a Node test under Wine, and its children: sends the servers and tools that it starts to launcher.py, on Linux.

const childProcess = require('node:child_process');
const { randomBytes } = require('node:crypto');
const { EventEmitter, once } = require('node:events');
const fs = require('node:fs');
const net = require('node:net');
const path = require('node:path');
const readline = require('node:readline');
const { PassThrough } = require('node:stream');
const { promisify } = require('node:util');

const { port, token, programs } = JSON.parse(process.env.INTERREX_TEST_LAUNCHER);

/** The words for the launcher, or null for a Windows program. */
function forLinux(program, args) {
  const words = [program, ...(Array.isArray(args) ? args : [])].map(String);
  if (program === 'python3') words.shift();
  return programs.includes(path.basename(words[0])) ? words : null;
}

function send(request) {
  const socket = net.connect(port, '127.0.0.1');
  socket.write(`${JSON.stringify({ token, ...request })}\n`);
  return socket;
}

async function ask(request) {
  return JSON.parse(Buffer.concat(await send(request).toArray()));
}

/** As much of a ChildProcess as the tests use. */
class Child extends EventEmitter {
  exitCode = null;
  stdout = new PassThrough();
  #started;

  constructor(start, { cwd, stdio } = {}) {
    super();
    this.stdin = send({ start, cwd, pipe: stdio?.[1] === 'pipe' });
    const lines = readline.createInterface({ input: this.stdin });
    lines.once('close', () => this.stdout.end());
    lines.once('line', (first) => {
      this.pid = JSON.parse(first).pid;
      lines.on('line', (line) => this.stdout.write(`${line}\n`));
    });
    this.#started = once(lines, 'line');
    this.#started.then(async () => {
      const { status } = await ask({ pid: this.pid, wait: null });
      if (status >= 0) this.exitCode = status;
      for (const event of ['exit', 'close']) this.emit(event, this.exitCode);
    });
  }

  kill(signal = 'SIGTERM') {
    // At once, as the real one is: the test's next step may rely on it.
    if (this.pid) askSync({ pid: this.pid, signal });
    else this.#started.then(() => this.kill(signal));
  }
}

function checked(words, { status, stdout, stderr }) {
  if (status === 0) return { stdout, stderr };
  const error = new Error(`Command failed: ${words.join(' ')}\n${stderr}`);
  throw Object.assign(error, { code: status, status, stdout, stderr });
}

let helper; // a thread that asks while this one blocks
function askSync(request) {
  const { MessageChannel, Worker, receiveMessageOnPort } = require('node:worker_threads');
  if (!helper) (helper = new Worker(__filename, { execArgv: [], workerData: __filename })).unref();
  const { port1, port2 } = new MessageChannel();
  const done = new Int32Array(new SharedArrayBuffer(4));
  helper.postMessage({ request, done, reply: port2 }, [port2]);
  Atomics.wait(done, 0, 0);
  const { message } = receiveMessageOnPort(port1);
  port1.close();
  if (message instanceof Error) throw message;
  return message;
}

function serve(parent) {
  parent.on('message', async ({ request, done, reply }) => {
    reply.postMessage(await ask(request).catch((error) => error));
    Atomics.store(done, 0, 1);
    Atomics.notify(done, 0);
  });
}

const marks = new Map(); // by a child's process id: the argument by which the launcher finds its Linux process

/** Starts a Node.js that can be paused, and for which Ctrl-C stands in for a SIGTERM that it handles. */
function withSignals(spawn, args, options) {
  const mark = `mark-${randomBytes(16).toString('hex')}`;
  const words = args.map((word) => word.replaceAll("'SIGTERM'", "'SIGINT'"));
  const own = ['--conditions', mark, '--require', __filename];
  const child = spawn(process.execPath, [...own, ...words], options);
  marks.set(child.pid, mark);
  const isHandled = !args.includes('-e') || args.some((word) => word.includes("'SIGTERM'"));
  const kill = child.kill.bind(child);
  child.kill = (asked) => {
    const signal = asked === 'SIGTERM' && isHandled ? 'SIGINT' : asked;
    return /^SIG(INT|STOP|CONT)$/.test(signal)
      ? Boolean(askSync({ mark, signal }).pid)
      : kill(signal);
  };
  return child;
}

/** A child pauses itself with SIGSTOP, and its parent sees that in /proc. */
function installPauses() {
  const { kill } = process;
  process.kill = (pid, signal) => {
    if (pid !== process.pid || signal !== 'SIGSTOP') return kill(pid, signal);
    const mark = process.execArgv.find((word) => word.startsWith('mark-'));
    return Boolean(askSync({ mark, signal }).pid);
  };
  const { readFileSync } = fs;
  fs.readFileSync = (file, options) => {
    const mark =
      typeof file === 'string' && marks.get(Number(/^\/proc\/(\d+)\/stat$/.exec(file)?.[1]));
    return readFileSync(
      mark ? `Z:/proc/${askSync({ mark, signal: null }).pid}/stat` : file,
      options,
    );
  };
}

function install() {
  const { spawn, execFile, execFileSync } = childProcess;
  childProcess.spawn = (program, args, options) => {
    if (program === process.execPath) return withSignals(spawn, args, options);
    const words = forLinux(program, args);
    return words ? new Child(words, options) : spawn(program, args, options);
  };
  childProcess.execFileSync = (program, ...rest) => {
    if (program === 'flock') return Buffer.alloc(0); // installs the queue libraries, as `run` has
    const run = forLinux(program, rest[0]);
    if (!run) return execFileSync(program, ...rest);
    const { cwd, input, encoding } = rest.find((it) => !Array.isArray(it)) ?? {};
    const { stdout } = checked(run, askSync({ run, cwd, input: input?.toString() }));
    return encoding ? stdout : Buffer.from(stdout);
  };
  childProcess.execFile = (...args) => execFile(...args);
  childProcess.execFile[promisify.custom] = async (program, ...rest) => {
    const run = forLinux(program, rest[0]);
    if (run) return checked(run, await ask({ run }));
    if (program !== 'python3') return promisify(execFile)(program, ...rest);
    const { stdout, stderr } = await promisify(execFile)('python', ...rest);
    return { stdout: stdout.replaceAll('\r\n', '\n'), stderr };
  };
}

function workAroundWine() {
  // It lacks the TCP option, and fetch() would fail to connect.
  net.Socket.prototype.setKeepAlive = function () {
    return this;
  };
  // It keeps a deleted file until its last handle closes, and a stopped election has one until it is collected.
  const { rmSync } = fs;
  fs.rmSync = (...args) => {
    try {
      rmSync(...args);
    } catch (error) {
      const isUnixSocket = error.code === 'UNKNOWN' && path.basename(error.path) === 'socket';
      if (error.code !== 'ENOTEMPTY' && !isUnixSocket) throw error;
    }
  };
}

const { parentPort, workerData } = require('node:worker_threads');
if (workerData === __filename) {
  serve(parentPort);
} else {
  install();
  installPauses();
  workAroundWine();
}
