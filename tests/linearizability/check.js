'use strict';
// Hands a history to check-history, and leaves it in build/histories.

const { spawnSync } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');

const FOLDER = path.join(__dirname, '../../build/histories');

/** Returns the checker's exit status and what it said. */
function check(name, history) {
  const file = path.join(FOLDER, `${name.replace(/\W+/g, '-')}.json`);
  fs.mkdirSync(FOLDER, { recursive: true });
  fs.rmSync(`${file}.html`, { force: true });
  fs.writeFileSync(file, `[\n${history.map((entry) => JSON.stringify(entry)).join(',\n')}\n]\n`);
  const { error, status, stdout, stderr } = spawnSync('check-history', [file], {
    encoding: 'utf8',
  });
  if (error) throw error;
  return { status, verdict: (stdout + stderr).trim() };
}

module.exports = { check };
