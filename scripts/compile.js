#!/usr/bin/env node
'use strict';
// Compiles the addon and the command into prebuilds/, where the loader looks for them. An installation from git runs
// this through packaging/from-git; where scripts were disabled, the loader's error names it.
//   --unless-built: leave a checkout alone that `make build` looks after
//   --if-missing: do nothing if an addon loads; for the install script of an application

const { spawnSync } = require('node:child_process');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { platform } = require('../bindings/node/native/platform.js');

const root = path.dirname(__dirname);

/**
 * @param {string} cwd
 * @param {string} program
 * @param {string[]} args
 */
function run(cwd, program, args) {
  const { status, error } = spawnSync(program, args, { cwd, stdio: ['ignore', 2, 2] });
  if (status !== 0) throw error ?? new Error(`${program} ${args.join(' ')} failed`);
}

/** @param {string} word */
const quoted = (word) => `'${word.replaceAll("'", "'\\''")}'`;

/** @param {string} cwd */
function runNodeGyp(cwd) {
  const args = [
    'rebuild',
    '--interrex_command=1',
    `--jobs=${process.env.JOBS || os.availableParallelism()}`,
  ];
  // Headers that came with Node.js spare node-gyp a download.
  const nodedir = path.resolve(process.execPath, '../..');
  if (fs.existsSync(path.join(nodedir, 'include/node/node_api.h')))
    args.push(`--nodedir=${nodedir}`);

  // npm puts the node-gyp that it comes with on the PATH of a command, so nothing is downloaded.
  const locked = path.join(root, 'node_modules/node-gyp/bin/node-gyp.js');
  if (fs.existsSync(locked)) run(cwd, process.execPath, [locked, ...args]);
  else run(cwd, 'npm', ['exec', '--call', ['node-gyp', ...args.map(quoted)].join(' ')]);
}

function compile() {
  console.error(`interrex: compiling for ${platform()}, which takes a few minutes`);
  run(root, 'python3', ['scripts/third_party.py']);
  // In a copy, because node-gyp empties build/ and fails in a path that contains a space.
  const temporary = /\s/.test(os.tmpdir()) ? '/tmp' : os.tmpdir();
  const work = fs.mkdtempSync(path.join(temporary, 'interrex-'));
  try {
    for (const part of ['bindings/node', 'core', 'third_party', 'scripts/embed.py']) {
      fs.cpSync(path.join(root, part), path.join(work, part), { recursive: true });
    }
    fs.copyFileSync(path.join(root, 'bindings/node/binding.gyp'), path.join(work, 'binding.gyp'));
    runNodeGyp(work);

    const into = path.join(root, 'prebuilds', platform());
    fs.rmSync(into, { recursive: true, force: true }); // a running process may have the old files mapped
    fs.mkdirSync(into, { recursive: true });
    fs.copyFileSync(
      path.join(work, 'build/Release/interrex.node'),
      path.join(into, 'interrex.node'),
    );
    fs.copyFileSync(path.join(work, 'build/Release/interrex_command'), path.join(into, 'interrex'));
  } finally {
    fs.rmSync(work, { recursive: true, force: true });
  }
}

/** @param {unknown} error */
function fail(error) {
  console.error(`interrex: ${error instanceof Error ? error.message : error}`);
  console.error(
    'interrex: compiling needs GCC 14, Clang 19 or a newer compiler, make, npm, and Python 3.9 or newer with pip',
  );
  process.exitCode = 1;
}

const isBuilt = fs.existsSync(path.join(root, 'build/Release/interrex.node'));
// An installation of the Nest module from git has a clone of its own, of which only that folder is kept.
const isForNest = process.env.INIT_CWD === path.join(root, 'nestjs-module');
if ((isBuilt || isForNest) && process.argv.includes('--unless-built')) process.exit();
if (process.argv.includes('--if-missing') && require(root).versions.addon) process.exit();
if (!['linux', 'darwin'].includes(process.platform)) {
  // Not a failure: an application still compiles and imports without an addon.
  console.error(
    'interrex: nothing was compiled, because source builds need Linux or macOS. ' +
      'For Windows, install the package that `make packages TARGETS=win32-x64` builds on Linux',
  );
} else {
  // Ctrl-C also ends the compiler. With a listener, this process lives until it has removed its copy.
  process.once('SIGINT', () => process.kill(process.pid, 'SIGINT'));
  try {
    compile();
  } catch (error) {
    setImmediate(fail, error); // after the listener, because an interruption needs no advice
  }
}
