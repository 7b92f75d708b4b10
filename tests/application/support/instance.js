'use strict';
// A process of a generated project. It inherits no settings, such as a developer's own keys for Observe or Sentry.

const assert = require('node:assert/strict');
const { spawn } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const { setTimeout: sleep } = require('node:timers/promises');
const { ROOT } = require('./project.js');

// These only end a hang. On a loaded machine, three boots outlast the limit of the other Node.js tests.
const LIMIT_MS = 120_000;
const BOOT = { limitMs: 3 * LIMIT_MS };

async function until(predicate, what, { limitMs = LIMIT_MS, pauseMs = 100 } = {}) {
  for (const end = Date.now() + limitMs; Date.now() < end; await sleep(pauseMs)) {
    const value = await predicate();
    if (value) return value;
  }
  assert.fail(`it did not happen within ${limitMs} ms: ${what}`);
}

/** A fresh folder for the output of instances, which is kept after the test. */
function logFolder(name) {
  const folder = path.join(ROOT, 'build/application', name);
  fs.rmSync(folder, { recursive: true, force: true });
  fs.mkdirSync(folder, { recursive: true });
  fs.writeFileSync(path.join(folder, 'connections'), '');
  return folder;
}

/** Without a line that is still being written. */
const linesOf = (file) => fs.readFileSync(file, 'utf8').split('\n').slice(0, -1);

/** Every `host:port` that the instances with this log folder tried to connect to. */
const destinations = (logs) => new Set(linesOf(path.join(logs, 'connections')));

class Instance {
  #log;
  #process;

  constructor({ name, project, command, logs, observe, environment }) {
    this.name = name;
    this.#log = path.join(logs, `${name}.log`);
    const output = fs.openSync(this.#log, 'a');
    this.#process = spawn('setpriv', ['--pdeathsig=KILL', 'env', ...command.split(' ')], {
      cwd: project.folder,
      stdio: ['ignore', output, output],
      env: {
        PATH: process.env.PATH,
        NO_COLOR: '1',
        NODE_COMPILE_CACHE: path.join(project.folder, 'node_modules/.cache'),
        NODE_OPTIONS: `--require "${__dirname}/loopback.cjs"`,
        CONNECTIONS: path.join(logs, 'connections'),
        OBSERVE_ENDPOINT: `http://${observe.address}`,
        ...environment,
      },
    });
    fs.closeSync(output);
  }

  /** The signal or the exit code, or null while it runs. */
  get end() {
    return this.#process.signalCode ?? this.#process.exitCode;
  }

  lines(pattern = /^/) {
    return linesOf(this.#log).filter((line) => pattern.test(line));
  }

  /** Fails as soon as the process ends, and shows the end of its log. */
  async until(predicate, what, timing) {
    try {
      await until(
        () => {
          assert.equal(this.end, null, `it ended before this happened: ${what}`);
          return predicate();
        },
        what,
        timing,
      );
    } catch (error) {
      assert.fail([`${this.name}: ${error.message}`, ...this.lines().slice(-30)].join('\n'));
    }
  }

  async stop(signal) {
    this.#process.kill(signal);
    await until(() => this.end !== null, `${this.name} exits after ${signal}`);
  }
}

module.exports = { BOOT, destinations, Instance, LIMIT_MS, linesOf, logFolder, until };
