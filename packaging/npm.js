'use strict';
// Packs the built Nest module, and `interrex` with the binaries in PREBUILDS/<platform>:
//   npm.js [--split] [--without-nest] PREBUILDS DESTINATION
// Without --split they go inside it, so that the one archive installs without a registry. With it, each platform becomes
// the package @interrex/<platform>, an optional dependency that package managers install on that platform only.

const { execFile, spawnSync } = require('node:child_process');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { parseArgs, promisify } = require('node:util');

/** @typedef {Record<string, unknown>} Manifest */

const root = path.dirname(__dirname);
const repository = findRepository();
const checkout = readManifest(root);

/** npm accepts a provenance only if the manifest names the repository that built the package. */
function findRepository() {
  const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: name } = process.env;
  const remote = server && name ? `${server}/${name}` : git('remote', 'get-url', 'origin');
  const address = (remote ?? '')
    .replace(/^((?:[^/:@]+@)?(?:\[[^\]]+\]|[^/:@]+)):(?!:|\/\/)\/?/, 'ssh://$1/') // git@host:path
    .replace(/^git\+ssh:/, 'ssh:');
  // No remote, a folder, or a remote helper.
  if (!/^(https?|ssh|git):\/\//.test(address) || !URL.canParse(address)) return undefined;
  const { protocol, username, host, pathname, search, hash } = new URL(address);
  // Credentials with an unescaped /, ? or # would be taken for the host and the path.
  if (`${pathname}${search}${hash}`.includes('@')) return undefined;
  const ssh = `git+ssh://${username && `${username}@`}`;
  const scheme = { 'git:': 'git://', 'ssh:': ssh }[protocol] ?? `git+${protocol}//`;
  return { type: 'git', url: `${scheme}${host}${pathname.replace(/(\.git)?\/?$/, '.git')}` };
}

/** The commit that is being packed, unless its files have been changed. */
function findCommit() {
  return git('diff', '--quiet', 'HEAD') === undefined ? undefined : git('rev-parse', 'HEAD');
}

/**
 * @param {string[]} words
 * @returns {string | undefined} the output, unless it fails
 */
function git(...words) {
  const { status, stdout } = spawnSync('git', ['--git-dir', '.git', ...words], { cwd: root });
  return status === 0 ? String(stdout).trim() : undefined;
}

/**
 * @param {string} folder
 * @returns {Manifest} without what only a checkout uses
 */
function readManifest(folder) {
  const manifest = JSON.parse(fs.readFileSync(path.join(folder, 'package.json'), 'utf8'));
  for (const key of ['devDependencies', 'scripts', 'workspaces']) delete manifest[key];
  return manifest;
}

/**
 * A release's README is the registry's page, whose readers have no checkout.
 * @param {string} readme
 */
function describeRegistry(readme) {
  const text = fs.readFileSync(readme, 'utf8');
  const passage = /<!-- from a checkout -->[^]*<!-- \/from a checkout -->/;
  if (!passage.test(text)) throw new Error('README.md lacks the markers <!-- from a checkout -->');
  const installation = [
    'Install the packages. Only NestJS needs the second, and Python has `pip install interrex`.',
    '```sh\nnpm install interrex @interrex/nestjs\n```',
  ];
  fs.writeFileSync(readme, text.replace(passage, installation.join('\n\n')));
}

/**
 * The packages are packed side by side, and a rejection ends the process.
 * @param {Manifest} manifest
 * @param {[string, string][]} contents files or folders, each with its path in the package
 * @param {string} destination
 */
async function pack(manifest, contents, destination) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'interrex-'));
  try {
    for (const [from, to] of contents) {
      fs.cpSync(from, path.join(folder, to), {
        recursive: true,
        dereference: true,
        filter: (file) => path.basename(file) !== 'node_modules',
      });
    }
    if (values.split && manifest.name === 'interrex')
      describeRegistry(path.join(folder, 'README.md'));
    // Yarn's Plug'n'Play would keep the package in a zip file, from which no program can be run.
    const preferUnplugged = manifest.name !== '@interrex/nestjs';
    const text = JSON.stringify({ ...manifest, repository, preferUnplugged }, null, 2);
    fs.writeFileSync(path.join(folder, 'package.json'), `${text}\n`);
    const into = `--pack-destination=${path.resolve(destination)}`;
    await promisify(execFile)('npm', ['pack', '--ignore-scripts', '--loglevel=error', into], {
      cwd: folder,
    });
  } finally {
    fs.rmSync(folder, { recursive: true, force: true });
  }
}

/** @param {string} platform such as linux-x64-musl */
function platformManifest(platform) {
  const [system, cpu, libc = 'glibc'] = platform.split('-');
  return {
    name: `@interrex/${platform}`,
    version: checkout.version,
    description: `The native addon and the command of interrex for ${platform}`,
    license: checkout.license,
    os: [system],
    cpu: [cpu],
    ...(system === 'linux' && { libc: [libc] }),
    // The command of `interrex` is a shell script, so that it runs without Node.js, and Windows cannot start one. This one
    // needs another name: on other systems, npm 10 deletes the links of the package that it skips.
    ...(system === 'win32' && { bin: { 'interrex-win': 'interrex.exe' } }),
  };
}

/**
 * @param {string} folder
 * @returns {[string, string][]} the folders and files from which package.json's `files` selects, without binaries of an earlier build
 */
function sources(folder) {
  const patterns = /** @type {string[]} */ (readManifest(folder).files);
  return ['LICENSE', 'README.md', ...patterns.map((pattern) => pattern.replace(/\/\*.*/, ''))]
    .filter((name) => name !== 'prebuilds' && fs.existsSync(path.join(folder, name)))
    .map((name) => [path.join(folder, name), name]);
}

const { values, positionals } = parseArgs({
  options: { split: { type: 'boolean' }, 'without-nest': { type: 'boolean' } },
  allowPositionals: true,
});
const [prebuilds, destination] = positionals;
if (!prebuilds || !destination) throw new Error('usage: npm.js [--split] PREBUILDS DESTINATION');
const platforms = fs.readdirSync(prebuilds).sort();

/** @type {Manifest} */
const manifest = { ...checkout, gitHead: findCommit() };
const contents = sources(root);
if (values.split) {
  /** @type {[string, string][]} */
  const licences = ['LICENSE', 'THIRD_PARTY.md'].map((file) => [path.join(root, file), file]);
  for (const platform of platforms) {
    const binaries = path.join(prebuilds, platform);
    pack(platformManifest(platform), [[binaries, '.'], ...licences], destination);
  }
  manifest.optionalDependencies = Object.fromEntries(
    platforms.map((platform) => [`@interrex/${platform}`, checkout.version]),
  );
} else {
  contents.push([prebuilds, 'prebuilds']);
  if (platforms.join() === 'win32-x64') {
    const command = 'prebuilds/win32-x64/interrex.exe';
    manifest.bin = { ...Object(checkout.bin), interrex: command, 'interrex-win': command };
  }
}
pack(manifest, contents, destination);
const nest = path.join(root, 'nestjs-module');
if (!values['without-nest']) pack(readManifest(nest), sources(nest), destination);
