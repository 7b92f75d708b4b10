'use strict';
// A project as `nest new` generates it with its default answers, with the locked packages and our packed archives.
// It lies outside of the checkout, where Nest would find optional packages that a user does not have.

const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { promisify } = require('node:util');

const LOCKED = path.join(__dirname, '..');
const ROOT = path.join(LOCKED, '../..');

/** Resolves with the output of a shell command, in which `args` are $1 and so on. */
async function shell(cwd, command, ...args) {
  const options = { cwd, env: { ...process.env, npm_config_offline: 'true' } };
  try {
    return (await promisify(execFile)('bash', ['-ec', command, 'bash', ...args], options)).stdout;
  } catch (error) {
    throw new Error(`${command}\n${error.stdout}${error.stderr}`, { cause: error });
  }
}

class Project {
  #home = fs.mkdtempSync(path.join(os.tmpdir(), 'interrex-application-'));
  folder = path.join(this.#home, 'shop');

  async generate() {
    const nest = path.join(LOCKED, 'node_modules/.bin/nest');
    await shell(this.#home, '"$1" new shop --no-interactive --skip-install --skip-git', nest);
    await this.#copyPackages();
    await this.#unpack('interrex', 'interrex-[0-9]*.tgz');
    await this.#unpack('@interrex/nestjs', 'interrex-nestjs-*.tgz');
    await this.run('npm rebuild --ignore-scripts interrex'); // links the command
  }

  // Hard links where possible: deleting a full copy can take a minute on a busy disk.
  async #copyPackages() {
    const copy = 'cp -al "$1" . 2>/dev/null || cp -a "$1" .';
    await this.run(copy, path.join(LOCKED, 'node_modules'));
    await this.run('rm -f node_modules/.package-lock.json'); // npm would write through its link
  }

  // `npm install` would also resolve the generated version ranges. tests/package/readme.sh covers that.
  #unpack(name, archive) {
    const command = `mkdir -p "$1"; tar -C "$1" --strip-components=1 -xf "$2"/${archive}`;
    return this.run(command, `node_modules/${name}`, path.join(ROOT, 'build/application/archives'));
  }

  run(command, ...args) {
    return shell(this.folder, command, ...args);
  }

  write(file, text) {
    fs.writeFileSync(path.join(this.folder, file), text);
  }

  replace(file, old, replacement) {
    const parts = fs.readFileSync(path.join(this.folder, file), 'utf8').split(old);
    assert.equal(parts.length, 2, `${file} must contain this once:\n${old}`);
    this.write(file, parts.join(replacement));
  }

  beforeListen(statement) {
    this.replace('src/main.ts', 'await app.listen', `${statement}\n  await app.listen`);
  }

  remove() {
    fs.rmSync(this.#home, { recursive: true, force: true });
  }
}

module.exports = { Project, ROOT };
