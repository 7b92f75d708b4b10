'use strict';
// Finds the compiled addon and loads it: where INTERREX_ADDON says, what was built here, in this package, or in that of the
// platform. It never throws: where none loads, absent.js takes its place, and reports why when an election is made.

const fs = require('node:fs');
const { createRequire } = require('node:module');
const path = require('node:path');
const { InterrexError } = require('../common/error.js');
const { platform } = require('./platform.js');

const ELF_MACHINES = { x64: 62, arm64: 183 };
const ELF_64_BIT_LITTLE_ENDIAN = 0x0201;

const unsupported = (message) => new InterrexError(message, 'UNSUPPORTED');

// Where this package is; null where a bundler has put this file into one of its own, away from the addon.
function findPackage() {
  try {
    // Turbopack would copy the whole folder, with the sources and the manual.
    const root = path.join(/* turbopackIgnore: true */ __dirname, '..', '..', '..');
    const manifest = JSON.parse(fs.readFileSync(path.join(root, 'package.json'), 'utf8'));
    const { name, version, optionalDependencies = {} } = manifest;
    return name === 'interrex' ? { root, version, optionalDependencies } : null;
  } catch {
    return null; // no such file, or a bundle of ES modules, which has no __dirname
  }
}

/** Under Node's permission model even the question may be refused. */
function isThere(file) {
  try {
    return fs.existsSync(file);
  } catch {
    return false;
  }
}

/** The addon in the package of this platform, found as Node.js would find the package; null if that is not installed. */
function resolveAddon(name) {
  try {
    const table = './platform-packages.js'; // file tracers evaluate a variable, and bundlers do not
    return require(table)[name]();
  } catch {
    return null;
  }
}

/** A file tracer leaves the sources behind, so its copy cannot be compiled. */
function isTracedCopy(root) {
  return !isThere(path.join(root, 'bindings', 'node', 'binding.gyp'));
}

/** As a shell takes it for one word. */
function word(text) {
  return /^[\w./@+-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

/** The one command that compiles the addon: a checkout fetches what it is compiled with, a package has it. */
function command(root) {
  const isCheckout = isThere(path.join(root, 'Makefile'));
  if (isCheckout && process.platform === 'linux') return `make -C ${word(root)} build`;
  // The script writes to prebuilds/, so it cannot replace what node-gyp has left in build/.
  const script = path.join(root, 'scripts', 'compile.js');
  const shadowed = isThere(path.join(root, 'build', 'Release', 'interrex.node'));
  if ((isCheckout || !shadowed) && isThere(script)) return `node ${word(script)}`;
  // A binding.gyp at the root of a package would be built unasked, or refused, by its installers.
  const nodedir = path.dirname(path.dirname(process.execPath));
  const headers = isThere(path.join(nodedir, 'include', 'node', 'node_api.h'));
  const build = `npx node-gyp rebuild${headers ? ` --nodedir=${word(nodedir)}` : ''}`;
  return `cd ${word(root)} && cp bindings/node/binding.gyp . && ${build}`;
}

/** The platforms that this package has an addon for, inside it or as optional dependencies. */
function builtFor({ root, optionalDependencies }) {
  const prebuilds = path.join(root, 'prebuilds');
  const inside = isThere(prebuilds) ? fs.readdirSync(prebuilds) : [];
  return [
    ...inside.filter((name) => isThere(path.join(prebuilds, name, 'interrex.node'))),
    ...Object.keys(optionalDependencies).map((name) => path.basename(name)),
  ];
}

/** What is wrong with a file, if anything. The system's loader looks less closely: a library that is cut off ends the process. */
function flaw(file) {
  if (path.extname(file) !== '.node') return "an addon's file name must end in .node";
  const head = Buffer.alloc(64);
  const descriptor = fs.openSync(file, 'r');
  try {
    const read = fs.readSync(descriptor, head, 0, head.length, 0);
    if (process.platform !== 'linux') return null;
    if (head.readUInt32BE(0) !== 0x7f454c46) return 'not an ELF shared library';
    if (read < head.length) return `it is truncated to ${read} bytes`;
    const machine = ELF_MACHINES[process.arch];
    if (machine && head.readUInt16LE(18) !== machine) {
      return `it was built for an architecture other than ${process.arch}`;
    }
    if (head.readUInt16BE(4) !== ELF_64_BIT_LITTLE_ENDIAN) return null; // built here: its header has another layout
    const entry = head.readUInt16LE(58);
    const whole = Number(head.readBigUInt64LE(40)) + entry * head.readUInt16LE(60);
    const { size } = fs.fstatSync(descriptor);
    if (size < whole) return `it is truncated to ${size} of ${whole} bytes`;
    // A machine that lost its power while it wrote the file can leave zeros in it, up to the file's end.
    const last = Buffer.alloc(entry);
    fs.readSync(descriptor, last, 0, entry, whole - entry);
    return whole > 0 && last.every((byte) => byte === 0)
      ? 'the end of the file was never written'
      : null;
  } finally {
    fs.closeSync(descriptor);
  }
}

/** The addon of this file, or an error that ends in `advice`. */
function open(file, version, advice) {
  let addon;
  let wrong;
  try {
    wrong = flaw(file);
    if (!wrong) addon = createRequire(file)(file); // in a bundle `require` is the bundler's
  } catch (error) {
    if (error.code === 'ERR_DLOPEN_DISABLED') {
      throw unsupported(
        `interrex cannot load its addon ${file}: addons are disabled. Start Node.js without --no-addons, and if it ` +
          'has --permission, with --allow-addons too',
      );
    }
    wrong = error.message;
  }
  if (addon && version && addon.version !== version) {
    wrong = `the addon is version ${addon.version}, but this package is version ${version}`;
  }
  if (wrong) throw unsupported(`interrex cannot load its addon ${file}: ${wrong}. ${advice}`);
  addon.file = file;
  return addon;
}

function load(found) {
  const given = process.env.INTERREX_ADDON;
  if (given) {
    return open(
      path.resolve(given),
      found?.version,
      'INTERREX_ADDON names this file: correct it, or unset it',
    );
  }
  if (found === null) {
    const where = typeof __filename === 'string' ? __filename : process.argv[1];
    throw unsupported(
      `interrex was bundled into ${where}, but its native addon cannot be bundled. Mark it as external, and install ` +
        'it where the bundle runs. Do the same for prom-client and node-cron, whose registries it shares with the ' +
        'application: --external:interrex --external:prom-client --external:node-cron (esbuild), or the pattern ' +
        '/^(interrex|prom-client|node-cron)(\\/|$)/ in externals, with externalsType: "commonjs" (webpack), or in ' +
        'external (Rollup, Vite, tsup). A single executable cannot load a package: copy the file that ' +
        "require('interrex').versions.addon names, and set INTERREX_ADDON to the copy's path",
    );
  }
  const { root, version, optionalDependencies } = found;
  const name = platform();
  const compiles = process.platform !== 'win32'; // the addon for Windows is cross-compiled
  // File tracers can evaluate a path only if it begins with __dirname.
  const built = path.join(__dirname, '../../../build/Release/interrex.node');
  if (compiles && isThere(built)) {
    return open(built, version, `Rebuild it for ${name}:\n    ${command(root)}`);
  }
  const prebuilt = path.join(__dirname, '../../../prebuilds', name, 'interrex.node');
  if (isThere(prebuilt)) {
    const orBuild = compiles
      ? `, or if it was built on another system, compile it here:\n    ${command(root)}`
      : '';
    return open(prebuilt, version, `Reinstall interrex${orBuild}`);
  }
  const dependency = `@interrex/${name}`;
  // As a saved dependency, it would fail the installation on every other platform.
  const install = `npm install --no-save ${dependency}@${version}`;
  const file = optionalDependencies[dependency] && resolveAddon(name);
  if (file) return open(file, version, `Reinstall interrex, or its addon alone:\n    ${install}`);
  if (isTracedCopy(root)) {
    throw unsupported(
      `interrex has no native addon for ${name}: ${root} is a partial copy, as a file tracer makes for Next.js's ` +
        `standalone output. Install and build the application on ${name}, where require('interrex').versions.addon ` +
        'must name a file. If the output still lacks that file, add it to outputFileTracingIncludes, or copy it and ' +
        'set INTERREX_ADDON to its path',
    );
  }
  if (optionalDependencies[dependency]) {
    throw unsupported(
      `interrex needs its optional dependency ${dependency}, which is not installed: it was left out by --omit=optional ` +
        'or --no-optional, or node_modules or the lock file comes from another platform. Install again on this machine ' +
        `with optional dependencies, or add the package:\n    ${install}`,
    );
  }
  const others = builtFor(found).join(', ');
  const cause = others ? `was built for ${others} only` : 'has not been compiled';
  const advice = compiles
    ? `Compile it here, with a compiler for C23 and C++23, make and Python 3:\n    ${command(root)}`
    : 'Install a package from `make packages TARGETS=win32-x64` and use an x64 Node.js, or start this program in WSL or in a Linux container';
  throw unsupported(
    `interrex has no native addon for ${name}: the package in ${root} ${cause}. ${advice}`,
  );
}

const found = findPackage();
try {
  module.exports = load(found);
} catch (error) {
  module.exports = require('./absent.js').absentAddon(error.message, found?.version);
}
