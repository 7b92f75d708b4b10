'use strict';
// A project whose @interrex/nestjs is a link to this checkout, which has a Nest of its own: it says what is the matter,
// and what it says to do works. linked.js HOME VERSION, as page.js. Prints one line.

const assert = require('node:assert/strict');
const { spawnSync } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');

const [home, version] = process.argv.slice(2);

const directory = fs.mkdtempSync(path.join(home, 'linked-'));
try {
  fs.mkdirSync(path.join(directory, 'node_modules', '@interrex'), { recursive: true });
  fs.symlinkSync(
    path.join(__dirname, '..'),
    path.join(directory, 'node_modules', '@interrex', 'nestjs'),
  );
  for (const program of ['application.test.cjs', 'application.test.mjs']) {
    const file = path.join(directory, program);
    fs.copyFileSync(path.join(__dirname, 'runners', program), file);
    const run = (...flags) => spawnSync(process.execPath, [...flags, file], { encoding: 'utf8' });
    const linked = run();
    assert.equal(linked.status, 1, linked.stdout);
    assert.match(linked.stdout, /a different copy of @nestjs\/core than this application/);
    const kept = run('--preserve-symlinks', '--preserve-symlinks-main');
    assert.equal(kept.status, 0, kept.stdout + kept.stderr);
  }
} finally {
  fs.rmSync(directory, { recursive: true });
}
console.log(`  ✔ a linked checkout on Nest ${version}`);
